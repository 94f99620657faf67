"""Computes a submission's grade from the runs in the journal.

Invariants: this module makes no run, and reads nothing about other submissions. So the same journal, rubric and
decisions always give the same grade. A test's points are None, and never 0, if its runs do not settle them: because
runs are missing, or too many say nothing about the submission. A sum that contains None is None. Points are exact
fractions up to the sum of a part, which is rounded to hundredths.
"""

import shlex
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from functools import partial
from pathlib import Path
from typing import Any

import msgspec

from raftkit.commands.grade.course_tests.runs import course_mode
from raftkit.commands.grade.execution.apart_comparison import ApartComparison, compare_apart, has_passed
from raftkit.commands.grade.execution.counted_runs import CountedRuns, counted_runs
from raftkit.commands.grade.execution.evidence import (
    KeptRun,
    evidence_folder,
    kept_run,
    localize_signature,
    own_failure,
    own_paths,
    trace_folder,
)
from raftkit.commands.grade.execution.journal import JournalEntry, KnownRuns, key_of
from raftkit.commands.grade.execution.worker import Placement
from raftkit.commands.grade.gradebook import (
    NEEDS_PACKAGE,
    ApartOnly,
    ApartTest,
    OverTotalLimit,
    PartGrade,
    RunGrade,
    StudentGrade,
    TestGrade,
    sum_points,
)
from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.rubric import GradedTest, Rubric
from raftkit.commands.grade.submissions.shared_variables import shared_variables
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.commands.grade.unwritten_parts import with_unwritten
from raftkit.errors import Refusal
from raftkit.model import SECOND, TOTAL_LIMIT, Clock, Failure, Limits, Result, RunMode, Verdict
from raftkit.report.reported_result import repeat_command
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.judging.total_limit import TotalLimit, account_of
from raftkit.sessions.batch.record.result_writer import repeat_gotest
from raftkit.sessions.options import gotest_options, run_options
from raftkit.suite import suites_dir
from raftkit.support.option_values import duration_text

ENOUGH = Fraction(1, 2)
"""This share of a test's runs must pass or fail; with fewer, the test is inconclusive."""

# This part finds the seeds with which a submission's tests together take longer than the total limit.
#
# A grading makes each run on its own. So the limit is applied afterwards, to the times in the journal, and a rubric
# can gain or lose it without a new run. The tests of a seed count together, in the rubric's order, if one ``raftkit
# test`` or ``raftkit gotest`` would count them together.
#
# Failed runs count, but not those that ended with an error of raftkit or the machine. The student's report has a
# command that crosses the limit again, unless the time of hidden tests is needed for that.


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


def test_points(test: GradedTest, runs: Sequence[RunGrade]) -> Fraction | None:
    """What a test earns by these runs.

    None when too few of them were made, or passed or failed; and when it matters how those would have ended on which
    raftkit failed, or in which what the test is about never happened.
    """
    judged = [run for run in runs if not run.unjudged]
    vacuous = sum(run.is_vacuous for run in judged)
    if len(runs) < len(test.seeds) or len(judged) - vacuous < ENOUGH * len(test.seeds):
        return None
    passed = sum(run.has_passed for run in judged)
    disputed = sum(run.is_disputed for run in runs)
    # A guess must not decide a grade. So the points count only if three readings of the unclear runs agree.
    shares = {
        test.points_for.share(passed, len(judged)),
        test.points_for.share(passed, len(judged) + disputed),  # the disputed runs have failed
        test.points_for.share(passed + vacuous, len(judged)),  # the vacuous runs have passed
    }
    return test.points * shares.pop() if len(shares) == 1 else None


def test_grade(test: GradedTest, points: Fraction | None, runs: Sequence[RunGrade]) -> TestGrade:
    """A test's grade."""
    judged = [run for run in runs if not run.unjudged]
    return TestGrade(
        name=test.test.name,
        part=test.test.part,
        title=test.test.title,
        points=None if points is None else round_points(points),
        max_points=round_points(test.points),
        points_for=str(test.points_for),
        sees=test.sees,
        passed=sum(run.has_passed for run in judged),
        judged=len(judged),
        runs=tuple(runs),
    )


def part_grades(rubric: Rubric, points: Sequence[Fraction | None]) -> tuple[PartGrade, ...]:
    """The parts' grades; ``points`` are those of the rubric's tests."""
    return tuple(
        PartGrade(
            name=name,
            points=_sum([p for test, p in zip(rubric.tests, points, strict=True) if test.test.part == name]),
            max_points=round_points(most),
        )
        for name, most in rubric.parts.items()
    )


def round_points(points: Fraction) -> float:
    """Points as people see them, to two places."""
    return float(round(points, 2))


def _sum(points: Sequence[Fraction | None]) -> float | None:
    known = [one for one in points if one is not None]
    return round_points(sum(known, Fraction(0))) if len(known) == len(points) else None


class Grader:
    """Grades by a rubric what a journal knows; ``folder`` is the grading's, ``mode`` how its runs are made."""

    def __init__(
        self, rubric: Rubric, journal: KnownRuns, folder: Path, mode: RunMode, decisions: Decisions
    ) -> None:
        self._decisions = decisions
        self._variables: dict[str, tuple[str, ...]] = {}
        self._grades: dict[str, tuple[object, dict[bool | None, StudentGrade]]] = {}
        """By a submission's key: its last grades, and before them what they follow from."""
        self._rubric = rubric
        self._mode = mode
        self._journal = journal
        self._folder = folder

    def students(self, prepared: UnpackedSubmission) -> tuple[StudentGrade, ...]:
        """Return the grade of each author of a submission, as far as it is known.

        The authors share the runs, but the staff may decide for each of them whether the servers must run apart.
        """
        grade_by_decision = self.by_apart(prepared)
        undecided_grade = grade_by_decision[None]
        grades = []
        for person in prepared.submission.people:
            must_run_apart = self._decisions.of(person.key).apart
            grade = grade_by_decision.get(must_run_apart, undecided_grade)
            grades.append(msgspec.structs.replace(grade, **identity_of(person)))
        return tuple(grades)

    def by_apart(self, prepared: UnpackedSubmission) -> dict[bool | None, StudentGrade]:
        """Return a submission's grade for each value of ``apart`` in the staff's decisions; None means undecided.

        Some submissions fail only if each server has its own process, as when servers share a global variable. Only
        they have a grade under True (those failures count) and under False (the runs in one process count).
        """
        # The reports, the class's files and each question ask for it, and a grade may follow from thousands of runs.
        key = prepared.submission.key
        basis = prepared, self._journal.changes[key]
        if key not in self._grades or self._grades[key][0] != basis:
            self._grades[key] = basis, self._by_decision(prepared)
        return self._grades[key][1]

    def reread_evidence(self, key: str) -> None:
        """Take notice that a submission's evidence has changed without a new entry in the journal."""
        self._grades.pop(key, None)

    def comparison(self, prepared: UnpackedSubmission) -> ApartComparison:
        """Say whether a submission fails only with a process for each server, or which runs can tell."""
        if not self._mode.apart or prepared.unreadable or refusal(prepared, self._journal):
            return ApartComparison()
        find = partial(self._journal.find, prepared.submission.key, prepared.digest)
        return compare_apart(
            self._rubric.suite_tests,
            lambda test, seed, placement: find(key_of(test.test), seed, placement),
            lambda: bool(self._shared_variables(prepared)),
        )

    def _shared_variables(self, prepared: UnpackedSubmission) -> tuple[str, ...]:
        if (key := prepared.submission.key) not in self._variables:
            has_kv = any(test.test.has_clerks for test in self._rubric.suite_tests)
            self._variables[key] = shared_variables(
                prepared, with_service=has_kv, isolate=prepared.mode(self._mode).isolate
            )
        return self._variables[key]

    def _by_decision(self, prepared: UnpackedSubmission) -> dict[bool | None, StudentGrade]:
        apart, comparison = self._student(prepared), self.comparison(prepared)
        if not comparison.differs:
            return {None: apart}
        together = self._student(prepared, together=True)
        tests = tuple(
            ApartTest(
                name=one.name, runs=len(other.runs), passed_apart=one.passed, passed_together=other.passed
            )
            for one, other in zip(apart.tests, together.tests, strict=True)
            if one.points != other.points
        )
        if not tests:
            return {None: apart}
        found = ApartOnly(
            tests=tests,
            points_apart=apart.points,
            points_together=together.points,
            is_systematic=comparison.is_systematic,
            variables=self._shared_variables(prepared),
        )
        undecided = apart
        if found.is_systematic:
            # Chance is no likely reason, so these tests have no points until the staff decides.
            undecided = self._student(prepared, withheld={test.name for test in tests})
        grades = {None: undecided, True: apart, False: together}
        return {value: msgspec.structs.replace(grade, apart_only=found) for value, grade in grades.items()}

    def _find(
        self, prepared: UnpackedSubmission, test: str, seed: int, *, together: bool
    ) -> JournalEntry | None:
        """With ``together``, a pass in one process replaces a failure, and any such run one that was skipped."""
        find = partial(self._journal.find, prepared.submission.key, prepared.digest, test, seed)
        usual, other = find(), find(Placement.TOGETHER) if together else None
        return other if usual is None or (usual.verdict.is_failure and has_passed(other)) else usual

    def _student(
        self, prepared: UnpackedSubmission, *, together: bool = False, withheld: Collection[str] = ()
    ) -> StudentGrade:
        tests, refused = self._rubric.tests, refusal(prepared, self._journal)
        counted = [
            CountedRuns() if refused else self.counted(prepared, test, together=together) for test in tests
        ]
        if any(each.missing or any(map(self._journal.awaits_sample, each.lines)) for each in counted):
            # Claims earn nothing before their audit has ended.
            counted = [
                replace(each, lines=[line for line in each.lines if not line.claim]) for each in counted
            ]
        find = partial(self._find, prepared, together=together)
        overruns = [] if refused else list(find_overruns(self._rubric, find))
        # The staff is told of every overrun, but it costs points only if the rubric has a total limit.
        enforced = [] if self._rubric.total_ns is None else overruns
        runs_by_test = [
            tuple(self._runs(prepared, test, known, enforced))
            for test, known in zip(tests, counted, strict=True)
        ]
        # A run that is still missing could show the part to be written.
        if not any(known.missing for known in counted):
            runs_by_test = with_unwritten(list(zip(tests, runs_by_test, strict=True)))
        points: list[Fraction | None] = []
        for test, known, runs in zip(tests, counted, runs_by_test, strict=True):
            if test.test.name in withheld:
                points.append(None)
            elif known.is_lost:
                points.append(Fraction(0))  # its other runs were never made, and could have earned nothing
            else:
                points.append(test_points(test, runs))
        parts = part_grades(self._rubric, points)
        look = self._journal.find(prepared.submission.key, prepared.digest)
        found = look.found if look and look.refused and not prepared.refused else prepared.found
        notes = prepared.notes
        if look and look.refusal is Refusal.MISSING_MODULE:
            notes += (NEEDS_PACKAGE,)
        return StudentGrade(
            points=sum_points([part.points for part in parts]),
            max_points=round_points(self._rubric.max_points),
            parts=parts,
            tests=tuple(test_grade(*one) for one in zip(tests, points, runs_by_test, strict=True)),
            implementation=prepared.implementation,
            refused=own_paths(refused, prepared.folder),
            found=own_paths(found, prepared.folder),
            unreadable=prepared.unreadable,
            notes=notes,
            not_used=prepared.not_used,
            digest=prepared.digest,
            handed_in=prepared.handed_in,
            ran_without_isolation=any(runs_by_test) and not prepared.mode(self._mode).isolate,
            audit_difference=self._journal.difference(prepared.submission.key, prepared.digest),
            over_total_limit=tuple(overrun.summary for overrun in overruns),
            **identity_of(prepared.submission.people[0]),
        )

    def counted(
        self, prepared: UnpackedSubmission, test: GradedTest, *, together: bool = False
    ) -> CountedRuns:
        """What is known of a test, and what is still to be run."""
        find = partial(self._find, prepared, key_of(test.test), together=together)
        # A finished grading of an earlier simulator gets no new run, although its release has replaced fewer seeds.
        return counted_runs(test, find, can_run=not self._mode.is_of_other_simulator)

    def _runs(
        self,
        prepared: UnpackedSubmission,
        test: GradedTest,
        counted: CountedRuns,
        overruns: Sequence[Overrun],
    ) -> Iterator[RunGrade]:
        for line in counted.lines:
            run = self._run(prepared, test, line)
            run = msgspec.structs.replace(run, instead_of=counted.instead_of.get(line.seed))
            overrun = next((each for each in overruns if each.costs(test, run)), None)
            yield overrun.timed_out(run, self._repeat_overrun(prepared, overrun)) if overrun else run

    def _run(self, prepared: UnpackedSubmission, test: GradedTest, line: JournalEntry) -> RunGrade:
        folder = trace_folder(evidence_folder(self._folder, prepared.submission.key), test, line.seed)
        kept = KeptRun() if line.verdict is Verdict.PASSED or line.unjudged else kept_run(folder)
        failure = kept.failure
        return RunGrade(
            seed=line.seed,
            verdict=line.verdict,
            unjudged=line.unjudged,
            broke=line.broke and localize_signature(line.broke, prepared.folder),
            repeat="" if line.verdict is Verdict.PASSED else self._repeat(prepared, test, line, folder),
            failure=failure and own_failure(failure, prepared.folder, prepared.implementation),
            trace=str(folder.relative_to(self._folder)) if failure else "",
            lab_seconds=line.lab_seconds,
            cpu_seconds=line.cpu_seconds,
            tries=line.tries,
            not_judged=line.not_judged,
            not_read=kept.not_judged if test.test.lab else (),
            warnings=tuple(own_paths(text, prepared.folder) for text in kept.warnings),
            is_claim=line.claim is not None,
        )

    def _repeat(
        self, prepared: UnpackedSubmission, test: GradedTest, line: JournalEntry, folder: Path
    ) -> str:
        """Return the command for a student, who has the submission and perhaps the suite, and needs no isolation."""
        limits, seed = self._rubric.limits, line.seed
        mode = replace(
            prepared.mode(self._mode), isolate=False, apart=self._mode.apart and not line.comparison
        )
        repeat = repeat_command([command(test)], prepared.implementation, seed, run_options(limits, mode))
        recipe = kept_run(folder).recipe if test.test.lab or prepared.implementation.endswith(".go") else None
        if test.test.lab:
            repeat = repeat_gotest(
                test.test.id,
                _package(prepared, test.test.lab),
                seed,
                limits,
                course_mode(mode, recipe.mode.clock if recipe else Clock.VIRTUAL, calm=self._rubric.calm),
            )
        go = recipe.implementation.go if recipe and prepared.implementation.endswith(".go") else ""
        return f"env GOTOOLCHAIN={go} {repeat}" if go else repeat  # the student's Go may be another

    def _repeat_overrun(self, prepared: UnpackedSubmission, overrun: Overrun) -> str:
        """Return the command for the tests that cross the total limit together, without the hidden ones."""
        assert self._rubric.total_ns is not None
        tests = [test for test in overrun.tests if not test.sees.hides_name]
        if not tests:
            return ""
        names, seed = [command(test) for test in tests], overrun.summary.seed
        limits, mode = self._rubric.limits, replace(prepared.mode(self._mode), isolate=False)
        total = ["--total-limit", duration_text(self._rubric.total_ns / SECOND)]  # labs differ in its default
        if lab := tests[0].test.lab:
            options = gotest_options(limits, course_mode(mode, calm=self._rubric.calm))
            where = ["--impl", _package(prepared, lab), "--seed", str(seed)]
            return shlex.join(["raftkit", "gotest", *names, *where, *options, *total])
        return repeat_command(names, prepared.implementation, seed, [*run_options(limits, mode), *total])


def _package(prepared: UnpackedSubmission, lab: str) -> str:
    """The folder of a Go lab in what was handed in."""
    return str(Path(prepared.implementation).parent.parent / lab)


def refusal(prepared: UnpackedSubmission, journal: KnownRuns) -> str:
    """Why a submission cannot be run: by what lies there, or by a look at its code; empty when it can."""
    look = journal.find(prepared.submission.key, prepared.digest)
    return prepared.refused or (look.refused if look else "")


def identity_of(person: Person) -> dict[str, Any]:
    """Return the fields of a grade that say whose it is."""
    return {
        "student": person.name,
        "key": person.key,
        "id": person.id,
        "login": person.login,
        "email": person.email,
        "number": person.number,
        "report_name": person.report_name,
        "feedback_name": person.feedback_name,
    }


def command(test: GradedTest) -> str:
    """Return a test's name for a user who has the suite's file in any folder."""
    suite = Path(test.test.suite)
    if "::" not in test.test.command:
        return test.test.id
    if suite.is_relative_to(suites_dir()):
        return f"{suite.relative_to(suites_dir()).with_suffix('')}::{test.test.id}"
    return f"{suite.name}::{test.test.id}"
