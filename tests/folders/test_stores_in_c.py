"""Code in C reaches no file by a server's paths, and its error is reported under its name."""

import os
import sys
from importlib.machinery import EXTENSION_SUFFIXES
from types import ModuleType

import pytest

from raftkit.worlds.messages import LogLine, ServerRaised


def raised(outputs):
    return next(each for each in outputs if type(each) is ServerRaised)


@pytest.mark.parametrize("path", ["'x'", "self.folder + '/x'"])
def test_code_in_c_creates_no_file(outputs_of, tmp_path, monkeypatch, path):
    (work := tmp_path / "work").mkdir()
    monkeypatch.chdir(work)
    outputs = outputs_of(f"import ctypes; print(ctypes.pythonapi.creat(({path}).encode(), 0o600))")
    assert [each.text for each in outputs if type(each) is LogLine] == ["-1"]
    assert (os.getcwd(), os.listdir()) == (str(work), [])


def test_a_traceback_has_paths_from_the_users_folder(outputs_of, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    details = raised(outputs_of("1 / 0")).details
    assert "raft.py" in details
    assert str(tmp_path) not in details


@pytest.mark.parametrize(
    "code",
    [
        "size = posix.stat('x').st_size",
        "posix.stat(self.folder + '/x')",
        "try: posix.stat('x')\nexcept OSError as error: raise ValueError('no store') from error",
    ],
)
def test_a_call_in_c_that_finds_no_file_is_named(outputs_of, code):
    refusal = raised(outputs_of(f"import posix; open('x', 'w').close()\n{code}"))
    assert refusal.kind == "OutsideWorld"
    assert "uses posix.stat(" in refusal.summary


@pytest.mark.parametrize(
    ("code", "kind"),
    [
        ("open('x')", "FileNotFoundError"),
        ("raise FileNotFoundError(2, os.strerror(2), self.folder)", "FileNotFoundError"),
        ("import posix; posix.stat('/no/such/file')", "FileNotFoundError"),
        ("self.persister; import posix; posix.stat('no-such-file')", "FileNotFoundError"),
        ("{}[self.folder]", "KeyError"),
        ("import msgspec; msgspec.json.decode(b'{')", "DecodeError"),
    ],
)
def test_other_errors_keep_their_kind(outputs_of, code, kind):
    assert raised(outputs_of(code)).kind == kind


@pytest.mark.parametrize(
    ("symbols", "text", "kind"),
    [
        (b"\0fdatasync\0", "Unknown error", "OutsideWorld"),
        (b"", "db/LOCK: No such file or directory", "OutsideWorld"),
        (b"", "Unknown error", "Error"),
    ],
)
def test_an_extension_is_named_if_it_syncs_or_misses_a_file(
    outputs_of, tmp_path, monkeypatch, symbols, text, kind
):
    (file := tmp_path / f"_core{EXTENSION_SUFFIXES[0]}").write_bytes(symbols)
    store = ModuleType("store")
    store.__file__, store.Error = str(file), type("Error", (Exception,), {"__module__": "store"})
    monkeypatch.setitem(sys.modules, "store", store)
    error = raised(outputs_of(f"import store; raise store.Error({text!r})"))
    assert (error.kind, "uses store," in error.summary) == (kind, kind == "OutsideWorld")


@pytest.mark.parametrize("base", [bool, int, object], ids=["final", "made-in-c", "ordinary"])
def test_a_known_store_can_be_imported_but_not_opened(outputs_of, monkeypatch, base):
    lmdb = ModuleType("lmdb")
    lmdb.Environment = base
    monkeypatch.setitem(sys.modules, "lmdb", lmdb)
    outputs = outputs_of("import lmdb; print('imported'); lmdb.Environment('db')")
    assert [each.text for each in outputs if type(each) is LogLine] == ["imported"]
    assert "lmdb.Environment" in raised(outputs).summary
