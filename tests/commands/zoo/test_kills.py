"""Every mutant is caught as its header says, by the cheapest of the columns that catch it; the reference never is.

Whatever makes raftkit overlook one of them, be it an oracle that looks away or a suite that no longer gets
there, shows here. ``raftkit zoo`` measures all columns; that takes an hour.
"""

import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from raftkit.commands.zoo.columns import COLUMNS, Column
from raftkit.commands.zoo.mutant_run import MutantRun
from raftkit.commands.zoo.mutants import Detection, Mutant, read_mutants
from raftkit.explain.failure import from_trace
from raftkit.model import Failure, Limits, Result
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.report.defects import defect_key
from raftkit.report.reported_result import ReportedResult
from raftkit.runner import RunRequest
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.failure_signature import failure_signature
from raftkit.suite import Test
from raftkit.support.paths import impls_dir
from raftkit.trace import read_trace

pytestmark = pytest.mark.slow

MUTANTS = read_mutants(impls_dir() / "mutants")
CONTROL = Mutant(path=impls_dir() / "reference", caught={}, is_control=True)
LIMITS = Limits()


@pytest.fixture(scope="module")
def child() -> Iterator[RunnerClient]:
    runner = RunnerClient()
    yield runner
    runner.close()


class TracingClient:
    """Lets each run write its trace, and keeps the last result."""

    def __init__(self, child: RunnerClient, trace: Path) -> None:
        self._child = child
        self.trace = trace

    def run(self, request: RunRequest, *more: Any) -> Result:
        self.trace.unlink(missing_ok=True)
        self.last = self._child.run(replace(request, trace_file=str(self.trace)), *more)
        return self.last


def without_words(failure: Failure) -> Failure:
    """A failure whose texts are all "x", except for the traceback of an exception."""
    details = failure.details if has_trait(failure.kind, Trait.RAISED) else "x"
    return replace(failure, summary="x", expected="x", observed="x", details=details)


def groups_of(result: Result, mutant: Mutant) -> tuple[tuple[str, ...], ...]:
    """The keys by which `stress` and `test` group a failure."""
    return failure_signature(result, str(mutant.path)).key, defect_key(
        ReportedResult(result=result, repeat="")
    )


def test_named(column: Column, caught: Detection, seed: int) -> Test:
    """The test of a header."""
    return next(test for test in column.tests(seed) if test.id == caught.test)


test_named.__test__ = False  # type: ignore[attr-defined]


def cheapest(mutant: Mutant) -> tuple[Column, Detection] | None:
    """The header to try: fewest seeds, then the shortest test."""
    found = [
        (caught.seeds, test_named(COLUMNS[name], caught, caught.seeds).cost, place, COLUMNS[name], caught)
        for place, (name, caught) in enumerate(mutant.caught.items())
        if caught is not None
    ]
    return min(found)[-2:] if found else None


KILLS = [(mutant, *kill) for mutant in MUTANTS if (kill := cheapest(mutant))]
CONVICTING = {(column.name, caught.test, caught.seeds) for _, column, caught in KILLS}


def is_acquitted_elsewhere(column: str, test: str, seed: int) -> bool:
    """test_named_scenarios.py and test_members_suite.py make these very runs of the control."""
    is_named_scenario = column == "chaos" and test != "TestChaos"
    return seed == 1 and (is_named_scenario or test.endswith("Members"))


SAME_FOR_ALL = sorted(run for run in CONVICTING if not is_acquitted_elsewhere(*run))


@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant.name)
def test_a_mutant_says_what_is_wrong_and_which_rule_that_breaks(mutant: Mutant) -> None:
    """A sentence, who writes it, harm and rule, and what each column makes of it."""
    assert mutant.wrong.endswith(".")
    assert mutant.story.startswith("Written by ")
    assert mutant.rule
    assert ({"library"} if mutant.has_parts else {"lab", "oracles"}) <= set(mutant.caught) <= set(COLUMNS)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("mutant", "column", "caught"), [pytest.param(*kill, id=kill[0].name) for kill in KILLS]
)
@pytest.mark.sweep(
    by=[
        lambda mutant: mutant.harm,
        lambda mutant: re.split("[,:]", mutant.rule)[0],
        lambda column: column.name,
    ]
)
def test_it_is_caught_within_the_seeds_that_its_header_says(
    child: RunnerClient, mutant: Mutant, column: Column, caught: Detection, tmp_path: Path
) -> None:
    """The last of these seeds is the one that did it when the header was written, and is tried first.

    The same run shows that cause and groups do not depend on the words of the failure.
    """
    tracing = TracingClient(child, tmp_path / "trace.jsonl")
    hunt = MutantRun(mutant=mutant, column=column, seeds=caught.seeds, limits=LIMITS)
    seeds = range(caught.seeds, 0, -1)
    runs = (hunt.judge(tracing, seed, test_named(column, caught, seed)) for seed in seeds)
    assert any(run.convicts for run in runs), f"{mutant.path}: {column.name} {caught} is not true any more"
    result, failure = tracing.last, tracing.last.failure
    wordless = replace(result, reason="x", failure=replace(without_words(failure), details=failure.details))
    assert groups_of(wordless, mutant) == groups_of(result, mutant)
    if failure.explanation is not None:  # a process that was ended has no explanation
        events = list(read_trace(tracing.trace))
        assert (
            from_trace(without_words(failure), events).explanation == from_trace(failure, events).explanation
        )


@pytest.mark.parametrize(("column", "test", "seed"), SAME_FOR_ALL)
@pytest.mark.sweep(by=["column", "seed"])
def test_what_convicts_a_mutant_acquits_the_reference(
    child: RunnerClient, column: str, test: str, seed: int
) -> None:
    """With the same seed: a verdict on a mutant is about what is wrong with it."""
    hunt = MutantRun(mutant=CONTROL, column=COLUMNS[column], seeds=seed, limits=LIMITS)
    run = hunt.judge(child, seed, test_named(COLUMNS[column], Detection(seed, test), seed))
    assert not run.convicts, f"{run.kind}: {run.summary}"
