"""Keeps built programs in the user's cache, for as long as what they were built from is unchanged."""

import hashlib
import json
import os
import tempfile
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import cache as once
from functools import lru_cache
from pathlib import Path
from shutil import rmtree
from stat import S_ISDIR, S_ISREG

from raftkit.worlds.go._go_command import cache, locked
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._tinykv import ADAPTER_FILE

LEFT_SECONDS = 24 * 3600
"""No build uses a folder that is so old."""
MOST_PROGRAMS = 100
"""What is kept of what was built; each has some megabytes."""
ANSWERS, MOST_ANSWERS = "syntax", 1_000
"""The folder of what the reader has said of files, and for how many it is kept. A lab has about fifty."""
Made = tuple[bytes, dict[str, str]]
"""A program's notes, and the state of what it depends on besides the files in its name's hash."""


def cached(name: str, make: Callable[[Path, Path], Made]) -> Path:
    """Return a program in the cache. If it is missing or out of date, ``make`` builds it in a folder."""
    program = cache() / name
    if _is_fresh(program):
        return program
    with locked(program.with_suffix(".lock")):
        if not _is_fresh(program):
            folder = Path(tempfile.mkdtemp(prefix="build-", dir=cache()))
            try:
                notes, inputs = make(folder, folder / "world")
                notes_file(program).write_bytes(notes)
                (folder / "inputs").write_text(json.dumps(inputs), encoding="ascii")
                os.replace(folder / "world", program)
                os.replace(folder / "inputs", program.with_suffix(".inputs"))
            finally:
                rmtree(folder, ignore_errors=True)
            _clear_out(program.parent)
    return program


def _is_fresh(program: Path) -> bool:
    """Whether a program is there, and what Go named for its build is unchanged. So a cached run need not ask Go."""
    try:
        for file in (program, notes_file(program), program.with_suffix(".inputs")):
            os.utime(file)  # it is in use: others go first
        inputs = json.loads(program.with_suffix(".inputs").read_bytes())
    except (FileNotFoundError, ValueError):
        return False
    return bool(inputs == states_of(map(Path, inputs)))


def states_of(paths: Iterable[Path]) -> dict[str, str]:
    """Return the hash of each file, and of the names in each folder."""
    states = {}
    for path in paths:
        states[str(path)] = ""  # it is not there
        with suppress(OSError):
            state = path.stat()
            if S_ISDIR(state.st_mode):
                names = sorted(os.fsencode(name) for name in os.listdir(path) if not name.startswith("."))
                states[str(path)] = hashlib.sha256(b"/".join(names)).hexdigest()
            elif S_ISREG(state.st_mode):
                states[str(path)] = _digest(path, state.st_size, state.st_mtime_ns)
    return states


def build_notes(program: Path) -> tuple[str, ...]:
    """What a user should know about how a world was built: files that were left out, a persister that was replaced."""
    try:
        return tuple(notes_file(program).read_text(encoding="utf-8").splitlines())
    except OSError:
        return ()


def notes_file(program: Path) -> Path:
    """Where a program's notes lie."""
    return program.with_suffix(".notes")


def _clear_out(folder: Path) -> None:
    """Remove what has not been used for the longest time."""
    for suffix in (".world", ".notes", ".inputs", ".persister", ".lock"):
        _keep_newest(folder, suffix, MOST_PROGRAMS)
    _keep_newest(folder / ANSWERS, "", MOST_ANSWERS)
    for left in folder.glob("*build*"):  # ours or Go's, of a build that was killed, as --watch does at a save
        with suppress(OSError):
            if left.stat().st_mtime < folder.stat().st_mtime - LEFT_SECONDS:
                rmtree(left)


def _keep_newest(folder: Path, suffix: str, most: int) -> None:
    """This follows every save under ``--watch``. With ``pathlib``, a thousand files would take three times as long."""
    with suppress(FileNotFoundError), os.scandir(folder) as entries:  # another build may be doing the same
        if len(files := [entry for entry in entries if entry.name.endswith(suffix)]) > most:
            for file in sorted(files, key=lambda entry: entry.stat().st_mtime)[:-most]:
                Path(file).unlink(missing_ok=True)


@lru_cache(maxsize=10_000)
def _digest(file: Path, size: int, changed_ns: int) -> str:
    """The hash of a file, read again only when its size or time has changed: a library has thousands."""
    return hashlib.sha256(file.read_bytes()).hexdigest()


@once
def sources() -> list[Path]:
    """All files of ours that a world follows from."""
    return [*sorted(Path(__file__).parent.glob("*.py")), *sorted(SOURCE.rglob("*.go")), ADAPTER_FILE]
