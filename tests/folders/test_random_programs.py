"""Random programs of file operations have the same results and errors in a server's folder as in a real one."""

import os
import sys
from random import Random

import pytest

from raftkit.worlds.messages import FolderChanged, LogLine, ServerRaised

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the real folder must be one of Linux")
STEPS = 400
PRELUDE = """
import fcntl, os, pathlib, shutil, stat
os.umask(0o022)
fd, f = [os.open("first", os.O_RDWR | os.O_CREAT, 0o600) for _ in "012"], [open("first", "r+b", 0)]
folder = [os.open(".", os.O_RDONLY)]
def keep(table, place, new):
    old, table[place] = table[place], new
    os.close(old) if isinstance(old, int) else old.close()
def open_file(place, path, flags):
    new = os.open(path, flags, 0o640)
    os.close(new) if stat.S_ISDIR(os.fstat(new).st_mode) else keep(fd, place, new)
def shown(s):
    is_set = s.st_mtime < 99
    return oct(s.st_mode), stat.S_ISREG(s.st_mode) and (s.st_size, s.st_nlink, is_set and s.st_mtime_ns)
def written(path, mode, data):
    with open(path, mode) as file:
        return file.write(data), file.tell()
def tree():
    return sorted((str(p), shown(p.stat()), p.is_file() and p.read_bytes()) for p in pathlib.Path().rglob("*"))
def step(call):
    try:
        print(repr(call()))
    except OSError as error:
        has_paths = "utime" not in call.__code__.co_names  # its error has one only in newer Pythons
        print(type(error).__name__, error.errno, has_paths and (error.filename, error.filename2))
    except ValueError as error:
        print(type(error).__name__)
"""
CALLS = (  # which of two errors a rename to "a/" gives depends on the release of Linux
    *["os.mkdir({path}, {mode})", "open_file({n}, {path}, {flags})", "os.rename({path}, {other}.rstrip('/'))"]
    * 3,
    *["written({path}, {how}, {data})"] * 2,
    "os.makedirs({path}, exist_ok=True)",
    "os.rmdir({path})",
    "os.unlink({path})",
    "os.link({path}, {other})",
    "os.truncate({path}, {size})",
    "os.chmod({path}, {mode})",
    "os.utime({path}, ({size}, {size}.5))",
    "os.access({path}, os.X_OK)",
    "os.readlink({path})",
    "shown(os.stat({path}))",
    "sorted(os.listdir({path}))",
    "pathlib.Path({path}).read_bytes()",
    "shutil.copyfile({path}, {other})",
    "keep(folder, 0, os.open({path}, os.O_RDONLY | os.O_DIRECTORY))",
    "os.mkdir({name}, dir_fd=folder[0])",
    "os.rename({path}, {name}, dst_dir_fd=folder[0])",
    "os.unlink({name}, dir_fd=folder[0])",
    "keep(fd, {n}, os.dup(fd[{m}]))",
    "os.read(fd[{n}], {size})",
    "os.pread(fd[{n}], {size}, {m})",
    "os.write(fd[{n}], {data})",
    "os.pwrite(fd[{n}], {data}, {size})",
    "os.lseek(fd[{n}], {offset}, {m})",
    "os.ftruncate(fd[{n}], {size})",
    "os.posix_fallocate(fd[{n}], {offset}, {size})",
    "os.fsync(fd[{n}])",
    "shown(os.fstat(fd[{n}]))",
    "fcntl.flock(fd[{n}], fcntl.LOCK_{lock} | fcntl.LOCK_NB)",
    "fcntl.lockf(fd[{n}], fcntl.LOCK_{lock})",
    "keep(f, 0, open({path}, {how}, 0))",
    "f[0].write({data})",
    "f[0].read({size})",
    "f[0].seek({offset}, {m})",
    "f[0].truncate({size})",
)


def path_of(chance):
    """A path that stays in the folder."""
    names = [chance.choice("abc") for _ in range(chance.choice((1, 1, 1, 2, 2, 3)))]
    if chance.random() < 0.2:
        names.insert(chance.randint(1, len(names)), chance.choice((".", "..", "")))
    return "/".join(names) if chance.random() < 0.98 else chance.choice(("", "a\0"))


def program(seed):
    chance = Random(seed)
    more = (os.O_CREAT, os.O_CREAT, os.O_EXCL, os.O_TRUNC, os.O_APPEND, os.O_PATH, 0, 0, 0)
    calls = [
        chance.choice(CALLS).format(
            path=repr(path_of(chance)),
            other=repr(path_of(chance)),
            name=repr(chance.choice("abc")),
            n=chance.randrange(3),
            m=chance.randrange(3),
            flags=chance.randrange(3) | chance.choice(more) | chance.choice(more),
            how=repr(chance.choice(("wb", "ab", "xb", "r+b", "a+b", "rb"))),
            mode=chance.choice((0o700, 0o751, 0o777)),  # these forbid nothing to a user who is not root
            data=chance.randbytes(chance.randrange(5)),
            size=chance.randrange(9),
            offset=chance.randrange(-2, 12),
            lock=chance.choice(("SH", "EX", "UN")),
        )
        for _ in range(STEPS)
    ]
    return [*calls, "tree()", "[keep(t, n, None) for t in (fd, f, folder) for n in range(len(t))]"]


@pytest.mark.parametrize("seed", range(20))
@pytest.mark.sweep(by=[lambda seed: seed % 5])
def test_a_random_program_does_the_same_as_on_linux(outputs_of, tmp_path, monkeypatch, seed):
    calls, wanted = program(seed), []
    code = PRELUDE + "".join(f"step(lambda: {call})\n" for call in calls)
    (real := tmp_path / "real").mkdir()
    umask = os.umask(0o022)
    with monkeypatch.context() as patch:
        patch.chdir(real)
        try:
            exec(code, {"print": lambda *values: wanted.append(" ".join(map(str, values)))})
        finally:
            os.umask(umask)
    outputs = outputs_of(code)
    assert [each for each in outputs if type(each) is ServerRaised] == []
    found = [each.text for each in outputs if type(each) is LogLine]
    for call, mine, theirs in zip(calls, found, wanted, strict=True):
        assert mine == theirs, call
    assert all(each.change.is_valid for each in outputs if type(each) is FolderChanged)
