"""What raftkit can do with a Python Raft, a Go lab and a program, and which files each is made of.

Other code asks a ``Language`` for a fact, and not which language it is. ``runner/setup/make_world.py`` has the worlds.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from enum import Flag, auto
from pathlib import Path

from raftkit.contract._go_lab import BUILT, go_files
from raftkit.contract._optional_parts import go_parts
from raftkit.contract._raft_class import program_files
from raftkit.model import OptionalParts

MOST_FILES = 500
"""Of one implementation. Each run hashes them, and a Raft may lie among thousands of other files, as in ``~``."""


class Ability(Flag):
    """What raftkit can do in some languages only."""

    INLINE = (
        auto()
    )  # run it on raftkit's own kernel: for a debugger, --preempt, `timeouts` and --when-decided
    DELVE = auto()  # debug it with Go's debugger
    RACES = auto()
    RECORDING = auto()
    REAL_CLOCK = auto()
    INJECTED_PAUSES = auto()
    SHARED_PROCESS = auto()  # run all servers of a test in one process
    MEMORY_CHECK = auto()  # fail a test if discarded entries stay in memory; otherwise that is a warning


@dataclass(frozen=True, slots=True, kw_only=True)
class Language:
    """One kind of implementation.

    Attributes:
        name: What results call it.
        title: What messages call an implementation in it.
        sources: All code below the root folder that it might use, given the main file, which comes first.
        suffixes: Any file below the root with one of these may be a source. Empty: only ``sources`` are.
        is_package: Whether it is the whole folder of the main file, as the course hands it out.
        faults_apart: The steps of suites that strike a whole process, so that each server needs its own.
        read_parts: Reads the optional parts in its text. None: only a running server can tell.
        caveat: What a user must know before the first test runs.
    """

    name: str
    title: str
    can: Ability
    sources: Callable[[Path, Path], list[Path]]
    suffixes: tuple[str, ...] = ()
    is_package: bool = False
    faults_apart: frozenset[str] = frozenset()
    read_parts: Callable[[Path], OptionalParts] | None = None
    caveat: str = ""


def python_files(folder: Path) -> Iterator[Path]:
    """Yield what an import statement may mean there: Python files, and those of packages.

    Raises:
        OSError: A folder cannot be read.
    """
    for entry in sorted(folder.iterdir()):
        if entry.suffix == ".py" and entry.is_file():
            yield entry
        elif entry.is_dir() and (entry / "__init__.py").is_file():
            yield from python_files(entry)


PYTHON = Language(
    name="Python",
    title="an implementation in Python",
    can=Ability.INLINE
    | Ability.RACES
    | Ability.RECORDING
    | Ability.SHARED_PROCESS
    | Ability.INJECTED_PAUSES
    | Ability.MEMORY_CHECK,
    sources=lambda file, root: list(dict.fromkeys([file, *python_files(root)]))[:MOST_FILES],
    suffixes=(".py",),
)
GO = Language(
    name="Go",
    title="a Go lab",
    can=Ability.DELVE
    | Ability.RACES
    | Ability.RECORDING
    | Ability.REAL_CLOCK
    | Ability.SHARED_PROCESS
    | Ability.INJECTED_PAUSES,
    sources=go_files,
    suffixes=(*BUILT, "go.mod"),
    is_package=True,
    faults_apart=frozenset({"clock", "freeze"}),
    read_parts=go_parts,
    caveat="a Go lab: the same seed repeats the run; `raftkit docs go` lists exceptions",
)
PROGRAM = Language(
    name="program",
    title="a program",
    can=Ability(0),
    sources=lambda file, _: program_files(file)[:MOST_FILES],
)
