"""The columns of the kill matrix: ways to test, from the lab's own checks to all of raftkit's."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from threading import Lock

from raftkit.commands.zoo.mutants import Mutant, ZooError
from raftkit.model import MEMBERS, READS, USUAL_MODE, OracleSet, RunMode
from raftkit.sessions.chaos import ChaosOptions, draw_suite
from raftkit.suite import Test, find_tests, load_suite, suites_dir
from raftkit.support.files import AtomicFile

LAB_PARTS = ("2A", "2B", "2C", "2D")
LIBRARY = "library"
DRAWN = Path(".raftkit/zoo/drawn")
"""The folder for the scenarios that are generated from seeds."""
_WRITING = Lock()


@dataclass(frozen=True, slots=True, kw_only=True)
class Column:
    """One way to test.

    Attributes:
        name: The column's name in headers and on the command line.
        draws: Whether each seed also draws a scenario of its own.
        follows: A column that makes the same runs and judges them more strictly: what passed there passes here.
        control: The correct Raft in ``impls/`` that must pass its tests.
    """

    name: str
    title: str
    suites: tuple[str, ...]
    mode: RunMode
    draws: bool = False
    follows: str = ""
    control: str = "reference"

    def fits(self, mutant: Mutant) -> bool:
        """Whether it tries a mutant. A bug in an optional method can only be found by the column that calls it."""
        if mutant.is_control:
            return True
        return mutant.has_parts if self.name == LIBRARY else not mutant.caught.get(LIBRARY)

    def tests(self, seed: int) -> Sequence[Test]:
        """The tests of a seed, in the order of their suites.

        Raises:
            SuiteError: A suite is missing, or not well formed.
            OSError: A scenario that was drawn cannot be written down.
        """
        return (*_tests(self.suites), *(_drawn(seed) if self.draws else ()))


@cache
def _tests(suites: tuple[str, ...]) -> tuple[Test, ...]:
    return tuple(find_tests(suites, suites_dir=suites_dir())) if suites else ()


@cache
def _drawn(seed: int) -> tuple[Test, ...]:
    """The scenario of a seed, as a suite of its own."""
    DRAWN.mkdir(parents=True, exist_ok=True)
    path = (DRAWN / f"chaos-{seed}.yaml").absolute()  # independent of the current folder
    with _WRITING:  # all threads of a process share the temporary file
        AtomicFile(path).write(draw_suite(ChaosOptions(), seed).encode())
    return load_suite(path).tests


def _named_scenarios() -> tuple[str, ...]:
    """The suites in ``suites/chaos``."""
    folder = suites_dir() / "chaos"
    return tuple(f"{folder.name}/{path.stem}" for path in sorted(folder.glob("*.yaml")))


COLUMNS = {
    column.name: column
    for column in (
        Column(
            name="lab",
            title="2A–2D, with only the lab's own checks",
            suites=LAB_PARTS,
            mode=replace(USUAL_MODE, oracles=OracleSet.LAB),
            follows="oracles",
        ),
        Column(name="oracles", title="2A–2D, with all checks", suites=LAB_PARTS, mode=USUAL_MODE),
        Column(
            name="storm",
            title="short tests with many faults, which run after 2A–2D",
            suites=("storm",),
            mode=USUAL_MODE,
        ),
        Column(
            name="chaos",
            title="all scenarios of suites/chaos, and one random scenario for each seed",
            suites=_named_scenarios(),
            mode=replace(USUAL_MODE, fail_on_remarks=True),
            draws=True,
        ),
        Column(
            name="race",
            title="2A–2D with --race: raftkit looks for data races, and interrupts threads between any two lines",
            suites=LAB_PARTS,
            mode=replace(USUAL_MODE, race=True),
        ),
        Column(
            name=LIBRARY,
            title="the suites reads and members, for the mutants of the complete Raft, which is this column's control",
            suites=(READS, MEMBERS),
            mode=USUAL_MODE,
            control="complete",
        ),
    )
}
"""All columns, from left to right."""
SERVICE_COLUMN = Column(
    name="kv", title="the tests of a key/value service", suites=("kv",), mode=USUAL_MODE, control="kv"
)
"""The only column for mutants of a service."""
USUAL = ("lab", "oracles", "chaos", LIBRARY)
"""The default columns; the others cost several times as much."""


def columns_named(names: Sequence[str]) -> tuple[Column, ...]:
    """Return the named columns in the matrix's order; the default columns if no name is given.

    Raises:
        ZooError: There is no such column.
    """
    if unknown := [name for name in names if name not in COLUMNS]:
        raise ZooError(f"there is no column {unknown[0]!r}: choose from {', '.join(COLUMNS)}")
    return tuple(column for column in COLUMNS.values() if column.name in (names or USUAL))
