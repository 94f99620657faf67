"""Python's functions for files do in a server's folder what they do in a real one, and reach nothing else."""

import os
import sqlite3
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from textwrap import dedent
from typing import Any

import pytest

from raftkit.worlds.messages import FolderChanged, LogLine, ServerRaised

pytestmark = pytest.mark.filterwarnings("ignore::ResourceWarning")  # a server ends with open connections
Run = Callable[[str], list[Any]]
SCRIPTS = {
    "files": """
        with open("a", "w") as f: f.write("one\\ntwo\\n")
        with open("a", "r+b") as f: f.seek(2); f.write(b"XYZ"); f.seek(12); f.write(b"!"); f.truncate(14)
        with open("a", "a") as f: print(f.tell(), f.name, f.mode); f.write("end")
        fd = os.open("a", os.O_RDWR); os.pwrite(fd, b"p", 0); os.writev(fd, [b"v", b"w"]); os.fdatasync(fd)
        os.unlink("a"); print(os.pread(fd, 99, 0), os.fstat(fd).st_nlink, os.path.exists("a")); os.close(fd)
    """,
    "errors": """
        os.makedirs("d/e"); open("f", "x").close()
        for call in (lambda: open("no"), lambda: open("f", "x"), lambda: open("d"), lambda: open("f/g", "w"),
                     lambda: os.rmdir("d"), lambda: os.rename("d", "d/e/g"), lambda: os.rename("f", "d"),
                     lambda: os.mkdir("no/g"), lambda: os.write(os.open("f", os.O_RDONLY), b"x")):
            try: call()
            except OSError as error: print(error.errno)
    """,
    "libraries": """
        p = pathlib.Path("d/e"); p.mkdir(parents=True); (p / "a").write_text("text"); (p / "b").touch()
        shutil.copytree("d", "c"); shutil.move("c/e/a", "c/z"); os.link("c/z", "h"); shutil.rmtree("d")
        with tempfile.NamedTemporaryFile("w", dir=".", delete=False) as f: f.write("new")
        os.replace(f.name, "t")
        import dbm.dumb
        with dbm.dumb.open("k") as db: db["a"] = "b"; print(db["a"])
        with tempfile.NamedTemporaryFile(dir="."), tempfile.TemporaryDirectory(dir="."), tempfile.TemporaryFile(): pass
        print(sorted(map(str, pathlib.Path().rglob("*"))), pathlib.Path("h").resolve().read_text(), open("t").read())
    """,
    "rare calls": """
        import fcntl
        with open("a", "w+b", 0) as f, open("a") as g, open("b", "w+b", 0) as h:
            f.write(b"x" * 4096); print(f.seek(5, os.SEEK_DATA), f.seek(5, os.SEEK_HOLE))
            for access in (mmap.ACCESS_WRITE, mmap.ACCESS_COPY):
                with mmap.mmap(f.fileno(), 0, access=access) as m:
                    m[0] += 1; m.madvise(mmap.MADV_DONTNEED); print(m[:2])
            print(os.sendfile(h.fileno(), f.fileno(), 0, 3), open("b").read())
            if hasattr(os, "readinto"): print(os.readinto(g.fileno(), bytearray(3)), pathlib.Path("a").copy("c").stat().st_size)
            fcntl.flock(f, fcntl.LOCK_EX); import threading
            threading.Timer(0.05, lambda: (print("frees"), f.close())).start(); fcntl.flock(g, fcntl.LOCK_EX); print("has")
    """,
    "mmap": """
        with open("m", "w+b") as f:
            f.truncate(16); m = mmap.mmap(f.fileno(), 0); m[:2] = b"ab"; struct.pack_into("<H", m, 4, 7)
            os.pwrite(f.fileno(), b"z", 9); m.resize(20); m.seek(17); m.write(b"e"); m.flush()
            print(m[:], m.size(), isinstance(m, mmap.mmap)); m.close()
        print(open("m", "rb").read())
    """,
    "sqlite": """
        for mode in ("DELETE", "WAL"):
            one, two = (sqlite3.connect(mode, timeout=0) for _ in "12")
            one.execute(f"PRAGMA journal_mode={mode}"); one.execute("CREATE TABLE t (v)")
            one.executemany("INSERT INTO t VALUES (?)", [("x" * 999,)] * 20)
            try: two.execute("DELETE FROM t")
            except sqlite3.OperationalError as error: print(error)
            two.rollback(); one.commit(); one.execute("VACUUM"); print(two.execute("SELECT count(*) FROM t").fetchall())
            one.close(); two.close(); print(sorted(os.listdir()))
    """,
}


@pytest.mark.parametrize("name", SCRIPTS)
def test_calls_do_what_they_do_on_real_files(outputs_of: Run, tmp_path: Path, name: str) -> None:
    (real := tmp_path / "real").mkdir()
    code = "import mmap, os, pathlib, shutil, sqlite3, struct, tempfile" + dedent(SCRIPTS[name])
    wanted = subprocess.run(
        [sys.executable, "-c", code], cwd=real, capture_output=True, text=True, check=True
    )
    outputs = outputs_of(SCRIPTS[name])
    assert [each for each in outputs if type(each) is ServerRaised] == []
    assert [each.text for each in outputs if type(each) is LogLine] == wanted.stdout.splitlines()
    assert all(each.change.is_valid for each in outputs if type(each) is FolderChanged)


def test_each_operation_is_reported_with_the_line_that_wrote(outputs_of: Run) -> None:
    outputs = outputs_of("f = open('a', 'wb')\nf.write(b'abc')\nf.flush()\nos.fsync(f)\nos.rename('a', 'b')")
    changes = [each.change for each in outputs if type(each) is FolderChanged]
    assert [(each.operation, each.path, each.site.text.strip()[:7]) for each in changes] == [
        ("create", "a", "f = ope"),
        ("append", "a", "f.write"),
        ("sync", "a", "os.fsyn"),
        ("rename", "b", "os.rena"),
    ]


def test_sqlite_waits_for_a_lock_in_virtual_time(outputs_of: Run) -> None:
    outputs = outputs_of("""
        one = sqlite3.connect("db", check_same_thread=False)
        one.execute("CREATE TABLE t (v)"); one.execute("INSERT INTO t VALUES (1)")
        threading.Timer(0.3, one.commit).start()
        print(sqlite3.connect("db").execute("DELETE FROM t").rowcount)
    """)
    assert [each.text for each in outputs if type(each) is LogLine] == ["1"]


@pytest.mark.parametrize(
    ("code", "what"),
    [
        ("open('OUT/x', 'w')", "a file to write to"),
        ("open('../../..OUT/x', 'w')", "a file to write to"),
        ("open(self.folder + '/../../..OUT/x', 'w')", "a file to write to"),
        ("os.open('x', os.O_CREAT, dir_fd=os.open('OUT', os.O_RDONLY))", "a file to write to"),
        ("open('x', 'w'); os.rename('x', 'OUT/x')", "a change to a folder"),
        ("os.symlink('OUT', 'x')", "a symbolic link"),
        ("sqlite3.connect('OUT/x')", "a file to write to"),
        ("sqlite3.connect(':memory:').execute('ATTACH ? AS x', ['OUT/x'])", "a file to write to"),
        ("open('x', 'w').truncate(32 * 2**20 + 1)", "more than 32 MiB"),
        ("[os.mkdir(str(n)) for n in range(10_001)]", "more than 10,000 files"),
        ("import shelve; shelve.open('x')", "raftkit cannot see"),
        ("os.dup2(os.open('x', os.O_CREAT), 99)", "a chosen descriptor"),
        ("open('x', 'w'); os.setxattr('x', 'user.a', b'')", "an extended attribute"),
        ("os.rmdir(self.folder); open(self.folder, 'w')", "the folder above"),
        ("io.FileIO(self.folder + '/x')", "raftkit cannot follow"),
    ],
)
def test_what_leaves_the_folder_is_refused_by_name(
    outputs_of: Run, tmp_path: Path, code: str, what: str
) -> None:
    (out := tmp_path / "out").mkdir()
    refusal = next(each for each in outputs_of(code.replace("OUT", str(out))) if type(each) is ServerRaised)
    assert refusal.kind == "OutsideWorld"
    assert what in refusal.summary
    assert "self.folder" in refusal.advice
    assert os.listdir(out) == []


def test_a_folder_can_be_removed_and_made_again(outputs_of: Run) -> None:
    outputs = outputs_of("""
        open("a", "w").close(); shutil.rmtree(self.folder); print(os.path.exists(self.folder))
        os.makedirs(self.folder); open(self.folder + "/b", "w").close(); print(os.listdir(self.folder))
    """)
    assert [each.text for each in outputs if type(each) is LogLine] == ["False", "['b']"]


@pytest.mark.slow
def test_a_folder_may_be_full_and_locked(outputs_of: Run) -> None:
    code = "import fcntl\nfor _ in 'ab':\n f = open('x', 'w'); fcntl.flock(f, 2); f.truncate(32 * 2**20)"
    assert [each for each in outputs_of(code) if type(each) is ServerRaised] == []


def test_sqlite_has_real_files_only_outside_a_server(outputs_of: Run, tmp_path: Path) -> None:
    outputs = outputs_of(f"sqlite3.connect('file:{tmp_path}/db?vfs=unix', uri=True)")
    assert "no such vfs" in next(each for each in outputs if type(each) is ServerRaised).summary
    assert not (tmp_path / "db").exists()
    sqlite3.connect(tmp_path / "db").execute("CREATE TABLE t (v)").connection.close()
    assert (tmp_path / "db").stat().st_size


def test_sqlite_is_refused_if_python_hides_its_functions(
    outputs_of: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftkit.worlds.python.folder._sqlite._LIBRARY", None)
    assert [each for each in outputs_of("sqlite3.connect(':memory:')") if type(each) is ServerRaised] == []
    refusal = next(each for each in outputs_of("sqlite3.connect('db')") if type(each) is ServerRaised)
    assert (refusal.kind, "sqlite3.connect" in refusal.summary) == ("OutsideWorld", True)


@pytest.mark.parametrize(("saves_by", "is_seen"), [("self.folder", "False"), ("self.persister", "True")])
def test_only_an_adapter_without_files_reads_the_current_folder(
    outputs_of: Run, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, saves_by: str, is_seen: str
) -> None:
    monkeypatch.chdir(tmp_path)
    outputs = outputs_of(f"{saves_by}; print(os.path.exists('raft.py'))")
    assert [each.text for each in outputs if type(each) is LogLine] == [is_seen]


def test_an_adapter_may_have_a_method_named_folder(outputs_of: Run) -> None:
    outputs = outputs_of("print(self.folder())", methods="def folder(self): return 'its own'")
    assert [each.text for each in outputs if type(each) is LogLine] == ["its own"]


@pytest.mark.slow
def test_python_can_exit_with_a_connection_of_a_crashed_server(outputs_of: Run, tmp_path: Path) -> None:
    outputs_of("self.db = sqlite3.connect('db'); self.db.execute('CREATE TABLE t (v)')")
    code = f"""
        from raftkit.contract import locate
        from raftkit.worlds.messages import CreateServer
        from raftkit.worlds.python import PythonWorld
        world = PythonWorld(locate({str(tmp_path / "raft.py")!r}), "1")
        world.send(CreateServer(1, 0, 1, 1, b"", b""))
        while world.run_until(10**9).outputs: pass
        world.close()
    """
    assert subprocess.run([sys.executable, "-c", dedent(code)], check=False).returncode == 0


@pytest.mark.parametrize(
    ("code", "fails"),
    [
        ("connect(); in_thread(use)", True),
        ("connect(); in_thread(self.db.execute('SELECT 1').fetchall)", True),
        ("in_thread(connect); in_thread(use)", True),
        ("connect(check_same_thread=False); in_thread(use)", False),
        ("in_thread(lambda: (connect(), use()))", False),
        ("connect(); type(self).tick = use", False),
        ("in_thread(connect); type(self).tick = use", False),
        ("type(self).tick = lambda _: (connect(), in_thread(use))", False),
    ],
)
def test_sqlite_checks_only_the_threads_of_the_implementation(
    outputs_of: Run, code: str, fails: bool
) -> None:
    outputs = outputs_of(f"""
        def connect(**options): self.db = sqlite3.connect('db', **options)
        def use(*_): print(*self.db.execute('SELECT 1'))
        def in_thread(work): thread = threading.Thread(target=work); thread.start(); thread.join()
        {code}
    """)
    assert ["same thread" in each.summary for each in outputs if type(each) is ServerRaised] == [True] * fails
    assert any(type(each) is LogLine and each.text == "(1,)" for each in outputs) != fails


def test_the_full_sync_of_macos_is_an_fsync(outputs_of: Run, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("fcntl.F_FULLFSYNC", 51, raising=False)

    def operations(call: str) -> list[Any]:
        outputs = outputs_of(f"import fcntl; f = open('x', 'wb', 0); f.write(b'a'); {call}")
        return [each.change.operation for each in outputs if type(each) is FolderChanged]

    assert operations("fcntl.fcntl(f, fcntl.F_FULLFSYNC)") == operations("os.fsync(f)")
    assert operations("fcntl.fcntl(f, fcntl.F_GETFL)") != operations("os.fsync(f)")
