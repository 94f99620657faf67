"""Finds the seeds with which a submission's tests together take longer than the total limit.

A grading makes each run on its own. So the limit is applied afterwards, to the times in the journal, and a rubric can
gain or lose it without a new run. The tests of a seed count together, in the rubric's order, if one ``raftkit test`` or
``raftkit gotest`` would count them together.

Failed runs count, but not those that ended with an error of raftkit or the machine. The student's report has a
command that crosses the limit again, unless the time of hidden tests is needed for that.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import msgspec

from raftkit.commands.grade.execution.journal import JournalEntry, key_of
from raftkit.commands.grade.gradebook import OverTotalLimit, RunGrade
from raftkit.commands.grade.rubric import GradedTest, Rubric
from raftkit.model import SECOND, TOTAL_LIMIT, Failure, Limits, Result, Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.judging.total_limit import TotalLimit, account_of


@dataclass(frozen=True, slots=True)
class Overrun:
    """The tests that count together with one seed, and have crossed their limit.

    Attributes:
        late: The one in which the sum has crossed the limit, and those after it.
    """

    summary: OverTotalLimit
    tests: tuple[GradedTest, ...]
    late: tuple[GradedTest, ...]

    def costs(self, test: GradedTest, run: RunGrade) -> bool:
        """Whether a run is lost to the limit. One that has failed by itself keeps that failure, which says more."""
        seed = run.seed if run.instead_of is None else run.instead_of
        is_late = seed == self.summary.seed and test in self.late
        return is_late and not run.verdict.is_failure and not run.unjudged

    def timed_out(self, run: RunGrade, repeat: str) -> RunGrade:
        """Return a run that is lost to the limit. Its text names no other test, because that may be hidden."""
        limit = f"{self.summary.limit_seconds:g} s"
        observed = f"{self.summary.lab_seconds:.1f} s with seed {self.summary.seed}"
        if any(test.sees.hides_name for test in self.tests):
            observed += ", including hidden tests, which the repeat command leaves out"
        failure = Failure(
            kind=TOTAL_LIMIT,
            summary=f"the tests reached their total limit of {limit} before this test ended",
            expected=f"all tests with one seed together take at most {limit} of virtual time",
            observed=observed,
            advice="find the slowest tests: does it take too long to elect a leader, or to commit a command?",
        )
        return msgspec.structs.replace(
            run,
            verdict=Verdict.TIMED_OUT,
            broke=FailureSignature.of(failure),
            failure=failure,
            repeat=repeat,
            trace="",
            is_claim=False,
        )


def find_overruns(rubric: Rubric, find: Callable[[str, int], JournalEntry | None]) -> Iterator[Overrun]:
    """Yield each overrun of a submission; ``find`` returns what the journal knows of a test and a seed."""
    accounts: dict[tuple[str, str], list[tuple[GradedTest, Result]]] = defaultdict(list)
    for test in rubric.tests:
        for seed in test.seeds:
            line = find(key_of(test.test), seed)
            if line and not line.unjudged:  # a fault of the machine costs no time
                accounts[test.test.lab, account_of(test.suite_part, seed)].append((test, _result(test, line)))
    for (lab, _), runs in accounts.items():
        if overrun := _find_overrun(runs, TotalLimit(_total_ns(rubric, lab))):
            yield overrun


def _find_overrun(runs: list[tuple[GradedTest, Result]], limit: TotalLimit) -> Overrun | None:
    tests = tuple(test for test, _ in runs)
    for position, (test, result) in enumerate(runs):
        limit.judge(result)
        if limit.crossed_in:
            summary = OverTotalLimit(
                seed=result.seed,
                test=test.test.name,
                lab_seconds=sum(each.lab_ns - each.slow_ns for _, each in runs) / SECOND,
                limit_seconds=limit.limit_ns(result.part) / SECOND,
            )
            return Overrun(summary, tests=tests, late=tests[position:])
    return None


def _total_ns(rubric: Rubric, lab: str) -> int:
    """The rubric's limit, or else the default of ``--total-limit``."""
    if rubric.total_ns is not None:
        return rubric.total_ns
    return rubric.handout.total_limits_ns[lab] if lab and rubric.handout else Limits().total_ns


def _result(test: GradedTest, line: JournalEntry) -> Result:
    return Result(
        id=test.test.name,
        part=test.suite_part,
        title=test.test.title,
        seed=line.seed,
        verdict=line.verdict,
        lab_ns=line.lab_ns,
        slow_ns=min(line.slow_ns, line.lab_ns),  # a forged claim must not win time for other tests
    )
