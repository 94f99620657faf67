"""With ``--oracles lab``, ``raftkit test`` gives a Go lab the verdicts of the lab's own tester, which ``gotest`` runs.

Each case also states its verdicts, so that the two commands cannot be wrong together.
"""

import json
import random
from dataclasses import dataclass
from pathlib import Path

import pytest
from lab_edits import EDITS, YEARS
from packages import needs_go
from raftkit_command import run_raftkit
from tester_shapes import TESTS, make_lab

from raftkit.course.editions import edition_of_lab

SEEDS_OF_COMBINATIONS = range(1, 7)
MOST_HARMLESS_EDITS = 8
OUTCOMES = {"passed": "passes"} | dict.fromkeys(
    ("failed", "crashed", "timed_out", "deadlocked", "busy"), "fails"
)
"""A hang or a panic counts as a failure, as under ``go test``. Any other verdict matches nothing."""


@dataclass(frozen=True)
class Case:
    """Some edits in a lab of one edition, and the seed of its runs."""

    year: int
    names: tuple[str, ...]
    seed: int = 1

    def __str__(self) -> str:
        label = self.names[0] if len(self.names) == 1 else f"combination_{self.seed}"
        return f"{self.year}-{label}"

    def expected(self) -> dict[str, str]:
        """Return the outcome of each test that does not depend on chance."""
        edits = [EDITS[name] for name in self.names]
        failing = {test for edit in edits for test in edit.fails.get(self.year, ())}
        undecided = {test for edit in edits for test in edit.by_chance}
        return {
            test: "fails" if test in failing else "passes"
            for test in TESTS[self.year]
            if test not in undecided
        }

    def is_fatal(self) -> bool:
        """Whether the lab fails a test."""
        return "fails" in self.expected().values()


def combination(year: int, seed: int) -> Case:
    """Pick harmless edits at random. With an even seed, one fatal edit joins them."""
    names = [name for name, edit in EDITS.items() if year in edit.years]
    random.Random(f"{year} {seed}").shuffle(names)
    fatal = [name for name in names if Case(year, (name,)).is_fatal()]
    harmless = [name for name in names if name not in fatal]
    chosen = fatal[:1] if seed % 2 == 0 else []
    for name in harmless[:MOST_HARMLESS_EDITS]:
        topic = EDITS[name].topic
        if not topic or all(EDITS[other].topic != topic for other in chosen):
            chosen.append(name)
    return Case(year, tuple(chosen), seed)


def single_cases(name: str) -> list[Case]:
    """Return an edit in the first and the last of its editions, and on both sides of each change of its verdicts."""
    edit = EDITS[name]
    years = {edit.years[0], edit.years[-1]}
    for earlier, later in zip(edit.years, edit.years[1:], strict=False):
        if edit.fails.get(earlier) != edit.fails.get(later):
            years |= {earlier, later}
    return [Case(year, (name,)) for year in sorted(years)]


# The combinations come first, so that the gate's sample has many edits in few builds.
CASES = [combination(year, seed) for seed in SEEDS_OF_COMBINATIONS for year in YEARS]
CASES += [case for name in EDITS for case in single_cases(name)]


def write_lab(folder: Path, case: Case) -> Path:
    return make_lab(folder, case.year, (change for name in case.names for change in EDITS[name].changes))


def outcomes(command: str, package: Path, case: Case) -> dict[str, str]:
    report = package.parents[1] / f"{command}.json"
    options = ["--oracles", "lab", "--seed", str(case.seed), "-j", "1", "--json", str(report)]
    if command == "test":
        options += ["--maxfail", "0"]
    done = run_raftkit(command, *case.expected(), *options, cwd=package)
    assert report.is_file(), done.stdout + done.stderr
    print(done.stdout, done.stderr)
    tests = json.loads(report.read_text())["tests"]
    return {test["id"]: OUTCOMES.get(test["verdict"], test["verdict"]) for test in tests}


@needs_go
@pytest.mark.same_path
@pytest.mark.sweep(by=[lambda case: case.year, lambda case: case.is_fatal()])
@pytest.mark.parametrize("case", CASES, ids=str)
def test_both_commands_give_the_verdicts_of_the_course(case: Case, tmp_path: Path) -> None:
    package = write_lab(tmp_path, case)
    expected = case.expected()
    found = {command: outcomes(command, package, case) for command in ("gotest", "test")}
    assert found == {"gotest": expected, "test": expected}, case.names


@pytest.mark.parametrize("year", YEARS)
def test_each_shape_is_recognized_as_its_edition(year: int, tmp_path: Path) -> None:
    assert edition_of_lab(make_lab(tmp_path, year)).year == year
