"""Keeps built programs in the user's cache, for as long as what they were built from is unchanged.

What is known before a build gives a *key*. The record ``KEY.inputs`` has all inputs that the build then had, and the
hashes of what it made. So a cached run need not ask Go, and a damaged program is not used.
"""

import json
import os
from collections.abc import Callable
from contextlib import suppress
from functools import cache as once
from pathlib import Path

from raftkit.model import RunMode
from raftkit.worlds.go._cache_size import size_limit, trim_cache
from raftkit.worlds.go._go_command import build_folder, cache, locked, object_cache
from raftkit.worlds.go._inputs import BuildInputs, name_for, states_of
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._tinykv import ADAPTER_FILE
from raftkit.worlds.go._toolchain import Toolchain


def cached(kind: str, settings: object, inputs: BuildInputs, make: Callable[[Path, Path], bytes]) -> Path:
    """Return a program in the cache, which is built if it is missing, damaged or out of date.

    Args:
        kind: The end of its name, such as ``-tests``.
        settings: All that it follows from besides the inputs.
        inputs: Those that are known so far. The build adds the others.
        make: Gets an empty folder and a path in it. It builds the program at that path, and returns its notes.
    """
    size_limit()  # a wrong setting is refused before the build, and also if there is none
    key = name_for(kind, settings, inputs.states)
    record = cache() / f"{key}.inputs"
    if program := _recorded_program(record):
        return program
    with locked(record.with_suffix(".lock")):
        if program := _recorded_program(record):
            return program
        with build_folder() as folder:
            built = folder / "world"
            notes_file(built).write_bytes(make(folder, built))
            inputs.check()
            # Other inputs give another name, so no program changes under a command that is using it.
            program = record.with_name(f"{name_for(key, inputs.states)}{kind}.world")
            os.replace(notes_file(built), notes_file(program))
            os.replace(built, program)
        states = inputs.states | states_of([program, notes_file(program)])
        record.write_text(json.dumps([str(program), states]), encoding="ascii")
    trim_cache(record.parent)
    return program


def _recorded_program(record: Path) -> Path | None:
    with suppress(OSError, ValueError, TypeError):  # the record may be damaged, too, or half written
        name, states = json.loads(record.read_bytes())
        os.utime(record)
        if keep_in_cache(Path(name)) and states == states_of(states):
            return Path(name)
    return None


def keep_in_cache(program: Path) -> bool:
    """Mark a program as being in use, so that it stays in the cache; return whether it is still there."""
    try:
        os.utime(program)
        os.utime(notes_file(program))
    except OSError:
        return False
    return os.access(program, os.X_OK)


def library_mark(toolchain: Toolchain, mode: RunMode) -> Path:
    """A file that is there once Go's library has been compiled for a mode. It decides only what the user is told."""
    settings = (toolchain.version, str(object_cache()), mode.clock.value, mode.race, own_source())
    return cache() / f"{name_for(settings)}.compiled"


def build_notes(program: Path) -> tuple[str, ...]:
    """What a user should know about how a program was built, such as files that were left out."""
    try:
        return tuple(notes_file(program).read_text(encoding="utf-8").splitlines())
    except OSError:
        return ()


def notes_file(program: Path) -> Path:
    """Where a program's notes lie."""
    return program.with_suffix(".notes")


@once
def own_source() -> str:
    """The hash of all files of ours that a world or a helper follows from."""
    files = [*sorted(Path(__file__).parent.glob("*.py")), *sorted(SOURCE.rglob("*.go")), ADAPTER_FILE]
    return name_for(*states_of(files).values())
