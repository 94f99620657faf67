"""The gradebook: the one record of a grading, from which every table, page and import file is made.

::

    DIR/grades.json                                     this record
    DIR/grades.csv  canvas.csv  moodle.csv              points, for people and for the course's system
    DIR/import.csv                                      the roster that the system exported, with the points in it
    DIR/feedback.zip                                    the students' reports, for Canvas and Moodle to hand out
    DIR/decisions.yaml                                  what the staff decides; raftkit adds only comments to it
    DIR/decided.json                                    which submission each of those lines was about
    DIR/students/NAME/junit.xml  results.json           for one student: what the rubric lets it see
    DIR/evidence/KEY/submission/                        what that student handed in, as it was run
    DIR/evidence/KEY/traces/TEST-SEED/                  one failure of a test: trace.jsonl and result.json
    DIR/evidence/KEY/message_check.json                 whether its servers got their commands by messages
    DIR/versions/N/                                     a grading of the further Rafts in the submissions
    DIR/joined/NAME/                                    a copy of the decisions of a joined grading
    DIR/simulator-N/                                    a copy of the results of an earlier simulator version
    DIR/trials.json                                     how correct Rafts have done in the teacher's own tests
    DIR/asked.json  journal.jsonl                       by which a grading goes on after a kill

Whatever an implementation or a student has chosen (names, reasons, evidence) is untrusted text here: it
must be cleaned before it is printed, and escaped before it is put on a page. What a student may see of
it is decided by :func:`raftkit.commands.grade.output._visibility.redact_for_student` and nowhere else.
"""

from enum import StrEnum
from pathlib import Path

import msgspec

from raftkit.commands.grade.question import GradeQuestion
from raftkit.model import (
    CHECKS,
    MACHINE_FAULT,
    MISSING_PARTS,
    SIMULATOR_VERSION,
    TOTAL_LIMIT,
    Failure,
    NotJudged,
    Result,
    Verdict,
)
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.stored.grading import upgrade_gradebook
from raftkit.support.files import encode_json
from raftkit.support.text import pluralize, sanitize_line, shorten

BOOK_FILE = "grades.json"
STARVED = "Starved"
"""The kind of an end that only the host can bring about."""
NEEDS_PACKAGE = "it needs a package that this machine lacks"
SCHEMA_VERSION = 1
MOST_NOT_USED = 10


class Visibility(StrEnum):
    """What a student sees of a test."""

    ALL = "all"
    VERDICT = "verdict"  # its name, its points and how many runs passed
    POINTS = "points"  # its points alone, under a number instead of its name
    NOTHING = "nothing"  # its points are in the course's files only

    @property
    def hides_name(self) -> bool:
        return self in (Visibility.POINTS, Visibility.NOTHING)


def is_untested(verdict: Verdict, broke: FailureSignature | None) -> bool:
    """Whether a run is vacuous or not applicable, and so says nothing about the submission."""
    if broke is not None and broke.kind in MISSING_PARTS:
        return False  # missing work, not a design: it gets no points
    return verdict in (Verdict.VACUOUS, Verdict.NOT_APPLICABLE)


class RunGrade(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One run of one test.

    Attributes:
        unjudged: Why this run says nothing about the submission, a sentence; empty when it does.
        broke: What broke, and its ``key``, equal for failures that belong together; None for a pass.
        repeat: The command that runs it again, in the folder that was handed in; empty for a pass.
        failure: The evidence; kept of the first failure of each test, by its seed.
        trace: That run's folder below ``DIR``: ``trace.jsonl``, ``result.json``; empty when none was kept.
        tries: How many times it was run: twice where the host may have been at fault.
        instead_of: The rubric's seed in whose place it counts, since what the test is about never happened there.
        not_judged: What checks could not see in this run, since they did not understand the messages.
        not_read: The same for the second run that explains the failure of a course's test. It changes no verdict.
        warnings: Those of the kept failure, such as why it has no cause.
        is_claim: Whether it passed only by the submission's own claim, which the audit did not repeat.
        is_unwritten: Whether it is vacuous because the part that it tests is not written. Then it counts as failed.
    """

    seed: int
    verdict: Verdict
    unjudged: str = ""
    broke: FailureSignature | None = None
    repeat: str = ""
    failure: Failure | None = None
    trace: str = ""
    lab_seconds: float = 0.0
    cpu_seconds: float = 0.0
    tries: int = 1
    instead_of: int | None = None
    not_judged: tuple[NotJudged, ...] = ()
    not_read: tuple[NotJudged, ...] = ()
    warnings: tuple[str, ...] = ()
    is_claim: bool = False
    is_unwritten: bool = False

    @property
    def has_passed(self) -> bool:
        return self.verdict is Verdict.PASSED and not self.unjudged

    @property
    def detail(self) -> int:
        """How much is known of its failure: 2 with the line of code, 1 with other evidence, else 0."""
        return 0 if self.failure is None else 1 if self.failure.code is None else 2

    @property
    def is_over_total_limit(self) -> bool:
        """Whether it has failed only because the tests of its seed took too long together."""
        return self.broke is not None and self.broke.kind == TOTAL_LIMIT

    @property
    def is_vacuous(self) -> bool:
        """Whether nothing broke, and what the test is about never happened, or cannot happen."""
        return is_untested(self.verdict, self.broke) and not self.is_unwritten

    @property
    def is_disputed(self) -> bool:
        """Whether raftkit failed on it: its own fault, or brought about by the submission."""
        starved = self.broke is not None and self.broke.kind == STARVED
        return bool(self.unjudged) and self.verdict is Verdict.ERROR and not starved

    @property
    def doubt(self) -> str:
        """Why the staff should check this run; empty if its result is clear."""
        if self.unjudged or not self.is_vacuous:
            return self.unjudged
        return self.broke.summary if self.broke else "the test is not applicable to this design"


class TestGrade(msgspec.Struct, frozen=True, kw_only=True):
    """One test of one student.

    Attributes:
        name: ``TestFigure82C``; for a student who may not see it, ``hidden test 2``.
        title: The test's title; empty where it is hidden.
        points: What it earned; None when too few of its runs could be judged.
        points_for: How runs become points, in words.
        judged: Runs that count, vacuous ones as not passed.
        runs: All of them, by the rubric's seeds; empty when the submission was refused, or hidden.
    """

    __test__ = False

    name: str
    part: str
    title: str
    points: float | None
    max_points: float
    points_for: str
    sees: Visibility
    passed: int
    judged: int
    runs: tuple[RunGrade, ...]

    @property
    def unjudged(self) -> int:
        """Runs that say nothing."""
        return sum(bool(run.unjudged) for run in self.runs)

    @property
    def failed_runs(self) -> list[RunGrade]:
        """The runs that count, and have not passed."""
        return [run for run in self.runs if not run.has_passed and not run.unjudged]

    def reported(self, run: RunGrade) -> ReportedResult:
        """Return one of its runs as the reports of ``raftkit test`` and ``gotest`` take it."""
        result = Result(
            id=self.name,
            part=self.part,
            title=self.title,
            verdict=run.verdict,
            seed=run.seed,
            failure=run.failure,
            warnings=run.warnings,
        )
        return ReportedResult(result=result, repeat=run.repeat)

    @property
    def first_failure(self) -> RunGrade | None:
        """The failing run to show: one whose line of code is known, else one with evidence, else the first.

        The test's own failures come before the total limit.
        """
        return max(self.failed_runs, key=lambda run: (not run.is_over_total_limit, run.detail), default=None)


class PartGrade(msgspec.Struct, frozen=True, kw_only=True):
    """One part of one student: ``points`` is None when a test of it could not be judged."""

    name: str
    points: float | None
    max_points: float


class Suspicion(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """Something by which a submission could pass the course's tests without earning it. Only the staff sees it.

    Attributes:
        what: In words, such as ``a method Fatalf on the course's type Test``.
        file: Its path in ``evidence/KEY/graded``; empty if there is none.
        line: 0 if there is none.
        code: The text of that line.
    """

    what: str
    file: str = ""
    line: int = 0
    code: str = ""

    @property
    def place(self) -> str:
        """The file with the line, if there is one."""
        return f"{self.file}:{self.line}" if self.line else self.file

    def __str__(self) -> str:
        return f"{self.what} in {self.place}" if self.file else self.what


class OverTotalLimit(msgspec.Struct, frozen=True, kw_only=True):
    """A seed with which the tests that count together took longer than their limit. Only the staff sees it.

    Attributes:
        test: The one in which the sum has crossed the limit.
        lab_seconds: The sum of all of them, also of those after it.
    """

    seed: int
    test: str
    lab_seconds: float
    limit_seconds: float


class ApartTest(msgspec.Struct, frozen=True, kw_only=True):
    """Both results of a test: with a process for each server, and with one for all."""

    name: str
    runs: int
    passed_apart: int
    passed_together: int


class ApartOnly(msgspec.Struct, frozen=True, kw_only=True):
    """Failures that vanish when the servers share one process. Only the staff sees this.

    Attributes:
        is_systematic: Whether so many seeds show it that chance is no likely reason. Then the tests have no points
            until the staff decides.
        variables: The package variables that the code changes, each with its place.
    """

    tests: tuple[ApartTest, ...]
    points_apart: float | None
    points_together: float | None
    is_systematic: bool
    variables: tuple[str, ...]


class StudentGrade(msgspec.Struct, frozen=True, kw_only=True):
    """One student.

    Attributes:
        student: The submission's name without its ending, which names the student. Untrusted.
        key: The name of the student's evidence: letters, digits, ``-`` and ``_``, unlike all others.
        points: The sum of the parts; None when one of them is.
        parts: By the rubric's order.
        tests: By the rubric's order.
        implementation: The implementation's path in what was handed in; empty when none was found.
        refused: Why nothing of it could be run, some lines; empty when it was run. The staff decides what it earns.
        found: The first line of what that refusal has found.
        unreadable: Why the host could not even look at it; empty when it could. No point is lost.
        notes: What the grader should know: files that were left out.
        not_used: Its files that the course's tests have left out, or replaced by their own; without its tests.
        digest: SHA-256 over the names and contents of what was run.
        id: The number by which the course's system knows the student; empty where the delivery tells none.
        login: As above.
        email: As above.
        number: The student's number in the roster.
        report_name: What the roster calls the student, as a folder's name; empty without a row there.
        handed_in: SHA-256 of each file as it was handed in, by its name.
        feedback_name: What the system calls a file that goes back to this student.
        decision: What the staff has decided, which ``points`` follow; empty where nothing was.
        is_by_hand: Whether ``points`` are the staff's, whatever the tests say.
        tests_by_hand: How many of its tests have points that the staff has set.
        ran_without_isolation: Whether it was run with the grader's rights, so that it could have faked its results.
        audit_difference: The first run that differed from its claim; if there is one, no claim counts.
        suspicions: Why the staff should read it before it trusts the course's tests. They change no points.
        messages_not_checked: Why raftkit could not check that its servers get their commands by messages.
        over_total_limit: Where its tests took too long together, whether or not that has cost points.
        apart_only: None if its failures do not depend on the rubric's ``apart``.
        late_days: By its date or by a decision; None if that is not known.
        kept_mark: What the course system has and keeps, such as ``EX``. The import files then leave the student out.
    """

    student: str
    key: str
    points: float | None
    max_points: float
    parts: tuple[PartGrade, ...]
    tests: tuple[TestGrade, ...]
    implementation: str = ""
    refused: str = ""
    found: str = ""
    unreadable: str = ""
    notes: tuple[str, ...] = ()
    not_used: tuple[str, ...] = ()
    digest: str = ""
    id: str = ""
    login: str = ""
    email: str = ""
    number: str = ""
    report_name: str = ""
    handed_in: dict[str, str] = {}
    feedback_name: str = ""
    decision: str = ""
    is_by_hand: bool = False
    tests_by_hand: int = 0
    ran_without_isolation: bool = False
    audit_difference: str = ""
    suspicions: tuple[Suspicion, ...] = ()
    messages_not_checked: str = ""
    over_total_limit: tuple[OverTotalLimit, ...] = ()
    apart_only: ApartOnly | None = None
    late_days: int | None = None
    kept_mark: str = ""

    @property
    def report_folder(self) -> str:
        """The student's folder in ``students/``."""
        return self.report_name or self.key

    @property
    def hides_points(self) -> bool:
        """Whether the student sees only a part of the points. A total by hand says nothing about hidden tests."""
        return not self.is_by_hand and any(test.sees is Visibility.NOTHING for test in self.tests)

    @property
    def total_limit_note(self) -> str:
        """By how much its tests have crossed the total limit, in one line; empty if they have not."""
        if not self.over_total_limit:
            return ""
        worst = max(self.over_total_limit, key=lambda each: each.lab_seconds - each.limit_seconds)
        note = (
            f"{worst.lab_seconds:.1f} s of {worst.limit_seconds:g} s with seed {worst.seed}, "
            f"limit exceeded in {worst.test}"
        )
        others = len({each.seed for each in self.over_total_limit}) - 1
        return f"{note}; {pluralize(others, 'more seed')}" if others else note

    @property
    def staff_warning(self) -> str:
        """Its suspicions in one line; empty if there are none."""
        found = "; ".join(map(str, self.suspicions))
        advice = f"read the code of {self.student}, which may cheat on the course's tests"
        return found and sanitize_line(f"{advice}: {found}")

    @property
    def blind_checks(self) -> list[str]:
        """The checks that skipped data in its runs."""
        unseen = (one for test in self.tests for run in test.runs for one in run.not_judged)
        return sorted({oracle for one in unseen for oracle in one.oracles})

    @property
    def why_refused(self) -> str:
        """Why nothing of it could be run, in one line, with what was found; empty when it was run."""
        return refusal_line(self.refused, self.found)

    @property
    def not_used_note(self) -> str:
        """A sentence for a submission that does not compile: it may need a file that the grading has dropped."""
        files = ", ".join(self.not_used[:MOST_NOT_USED])
        if len(self.not_used) > MOST_NOT_USED:
            files += f" and {len(self.not_used) - MOST_NOT_USED} more"
        return (
            files
            and f"These submitted files were not used, because grading uses the course's own tester: {files}"
        )

    @property
    def inconclusive(self) -> int:
        """How many of its tests could not be judged, each worth a grader's look."""
        return sum(test.points is None for test in self.tests)

    @property
    def unjudged(self) -> int:
        """How many of its runs say nothing about it."""
        return sum(test.unjudged for test in self.tests)

    @property
    def has_machine_fault(self) -> bool:
        """Whether a fault of the machine has ended one of its runs."""
        return any(run.broke and run.broke.kind == MACHINE_FAULT for test in self.tests for run in test.runs)

    @property
    def has_doubtful_runs(self) -> bool:
        """Whether the staff should check one of the student's runs."""
        return any(run.doubt for test in self.tests for run in test.runs)


def refusal_in_words(refused: str) -> str:
    """Return a refusal without the name of the exception, with which journals and gradebooks store it."""
    return refused.removeprefix("ContractError: ")


def refusal_line(refused: str, found: str) -> str:
    """Return the first line of a refusal, with what was found."""
    return "".join(refusal_in_words(refused).splitlines()[:1]) + (f" ({shorten(found, 60)})" if found else "")


def scale_points(points: float | None, max_points: float, scale_to: float | None) -> float | None:
    """Return points out of ``scale_to`` instead of ``max_points``."""
    if points is None or scale_to is None or not max_points:
        return points
    return round(points * scale_to / max_points, 2)


def sum_points(points: list[float | None]) -> float | None:
    """The sum, to cents of a point; None when one of them is not known."""
    known = [one for one in points if one is not None]
    return round(sum(known), 2) if len(known) == len(points) else None


class CheatOdds(msgspec.Struct, frozen=True):
    """A submission that forges so many runs gains at most these points, and is caught with at least this chance."""

    forged_runs: int
    most_points: float
    least_chance: float


class AuditSummary(msgspec.Struct, frozen=True, kw_only=True):
    """What ``--audit`` means with a rubric.

    Attributes:
        share: Of each submission's claims, how many are repeated; from 0 to 1.
        claimable_runs: How many runs of one submission may be claims.
    """

    share: float
    claimable_runs: int
    odds: tuple[CheatOdds, ...]


class Gradebook(msgspec.Struct, frozen=True, kw_only=True):
    """A class.

    Attributes:
        parts: The rubric's parts by name, with what each can earn.
        students: By their names.
        is_complete: Whether every run has been made; a grading that was interrupted can go on.
        not_run: How many runs are missing.
        isolation: How submissions were locked in: ``sealed``, ``filtered``; ``trusted`` when they were not.
        rubric_digest: SHA-256 of the rubric's text.
        raftkit: Version.
        python: Version.
        warnings: Copies and suspicions in sentences, whether or not the staff has decided them.
        schedule: The simulator version of all its runs.
        checks: By which checks runs were judged.
        system: The course system that delivered the class; empty for a folder or a file a person.
        audit: None if all runs were made in the usual way.
        enforces_total_limit: Whether the rubric has a total limit, so that crossing it costs points.
        scale_to: What all points are worth in the import files; None if these have the rubric's points.
        to_decide: What can make a grade wrong, and is not decided yet.
    """

    title: str
    max_points: float
    parts: dict[str, float]
    students: tuple[StudentGrade, ...]
    is_complete: bool
    not_run: int = 0
    isolation: str
    rubric_digest: str
    raftkit: str
    python: str
    warnings: tuple[str, ...] = ()
    schedule: int = SIMULATOR_VERSION
    checks: int = CHECKS
    system: str = ""
    audit: AuditSummary | None = None
    enforces_total_limit: bool = False
    scale_to: float | None = None
    to_decide: tuple[GradeQuestion, ...] = ()
    schema_version: int = SCHEMA_VERSION

    def scaled(self, points: float | None) -> float | None:
        """Return points as the course system gets them."""
        return scale_points(points, self.max_points, self.scale_to)

    def as_json(self) -> bytes:
        """Return the content of ``grades.json``."""
        return encode_json(msgspec.to_builtins(self)) + b"\n"


def read_gradebook(folder: Path) -> Gradebook:
    """Read the ``grades.json`` of a grading's folder.

    Raises:
        OSError: There is none, or it cannot be read.
        msgspec.DecodeError: It is damaged.
    """
    stored = msgspec.json.decode((folder / BOOK_FILE).read_bytes())
    return msgspec.convert(upgrade_gradebook(stored), Gradebook)


def gradebook_if_readable(folder: Path) -> Gradebook | None:
    """Like :func:`read_gradebook`, but return None if the file is missing or damaged."""
    try:
        return read_gradebook(folder)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError):
        return None
