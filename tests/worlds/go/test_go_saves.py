"""A save costs the compilation of the lab, and one link."""

import os
from pathlib import Path
from uuid import uuid4

import pytest
from variants import LAB, NEWER_LAB, copy_lab, needs_go

from raftkit.contract import locate
from raftkit.model import Clock
from raftkit.worlds.go import Replacements, _build, _survey, build
from raftkit.worlds.go._modules import has_plain_requirements
from raftkit.worlds.sandbox import isolation_here

ISOLATED = pytest.mark.skipif(not isolation_here().files, reason="no isolation")


@needs_go
@pytest.mark.nightly
@pytest.mark.parametrize(
    ("lab", "package", "isolate"),
    [(LAB, "raft", False), (NEWER_LAB, "kvraft1", False), pytest.param(LAB, "raft", True, marks=ISOLATED)],
)
def test_the_driver_is_compiled_once_for_all_labs(lab, package, isolate, tmp_path, monkeypatch):
    """With -v, Go names the packages that it compiles."""
    build(locate(str(LAB)), Clock.VIRTUAL)
    _build.compile_library()
    run_build, compiled = _build.run_build, []

    def verbose(command, *arguments):
        code, said = run_build([*command[:2], "-v", *command[2:]], *arguments)
        compiled.extend(said.split())
        return code, said

    monkeypatch.setattr(_build, "run_build", verbose)
    folder = copy_lab(tmp_path / uuid4().hex, lab) / "src" / package  # a path that no cache knows
    build(locate(str(folder)), Clock.VIRTUAL, isolate=isolate)
    assert any(name.endswith(f"/{package}") for name in compiled)
    assert [name for name in compiled if name.endswith("/driver")] == []


@needs_go
@pytest.mark.nightly
def test_go_lists_the_packages_again_only_if_an_import_has_changed(tmp_path, monkeypatch):
    ask_go, asked = _survey.ask_go, []
    monkeypatch.setattr(_survey, "ask_go", lambda *given: asked.append(given) or ask_go(*given))
    package = copy_lab(tmp_path / uuid4().hex, LAB) / "src/raft"
    for text, count in (("var A = 1", 1), ("var A = 2", 1), ('import _ "os"\nvar A = 2', 2)):
        (package / "more.go").write_text(f"package raft\n{text}\n")
        build(locate(str(package)), Clock.VIRTUAL)
        assert sum(command[-1] == "./raftkit_world" for command, *_ in asked) == count


@pytest.mark.parametrize(
    ("lines", "more_files", "is_plain"),
    [
        ("", {}, True),
        ("require a.org/b v1.0.0", {}, True),
        ("require (\n\ta.org/b v1.0.0 // indirect\n)", {}, True),
        ("require a.org/b v1.0.1", {}, False),
        ("require a.org/b v1.0.0\nrequire a.org/c master", {}, False),
        ("require a.org/b v1.0.0\nreplace a.org/b => ../b", {}, False),
        ("require a.org/b v1.0.0", {"lab/vendor/modules.txt": ""}, False),
        ("require a.org/b v1.0.0", {"cache/a.org/b@v1.0.0/go.mod": "require a.org/c v1.0.0"}, False),
    ],
)
def test_go_is_asked_about_modules_unless_the_answer_is_clear(lines, more_files, is_plain, tmp_path):
    files = {"lab/go.mod": f"module 6.5840\n{lines}\n", "cache/a.org/b@v1.0.0/go.mod": "module a.org/b\n"}
    for name, text in (files | more_files).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    assert has_plain_requirements(tmp_path / "lab", tmp_path / "cache") is is_plain


def test_the_time_of_a_replacement_follows_from_its_text(tmp_path):
    """Go trusts its index of a package as long as the sizes and times of the files are the same."""
    seen = Replacements(tmp_path)
    for text in ('import "os"', 'import "os"', 'import "io"'):
        seen.put(Path("a.go"), text)
    first, same, other = (os.stat(file).st_mtime for file in sorted(tmp_path.iterdir()))
    assert first == same != other
