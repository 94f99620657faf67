"""The folder of one finished grading: which of today's submissions it has graded, and what their runs have earned."""

import hashlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from pathlib import Path, PurePath

import msgspec

from raftkit.commands.grade.execution.fingerprint import (
    ResumeFingerprint,
    read_fingerprint,
    resume_fingerprint,
)
from raftkit.commands.grade.execution.journal import JournalEntry, KnownRuns, key_of, read_journal
from raftkit.commands.grade.execution.run_conditions import RunConditions, run_conditions
from raftkit.commands.grade.gradebook import (
    Gradebook,
    RunGrade,
    StudentGrade,
    gradebook_if_readable,
    sum_points,
)
from raftkit.commands.grade.grading import TRUSTED, VERSIONS
from raftkit.commands.grade.people.decision_record import record_keys
from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.scoring import Grader, refusal
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.runner.repeating.one_version import with_one_version
from raftkit.support.paths import relative_path

_AGAIN = "--again asks for new runs"
_SCHEDULE_LINE = re.compile(rb"(?m)^schedule:.*\n?")

ByApart = dict[bool | None, StudentGrade]
"""What a submission has earned before any deduction, by the decision's ``apart``."""


class RunsNeeded(Exception):
    """The stored results are not enough. The text says why."""


@dataclass(frozen=True, slots=True)
class StoredResults:
    """A finished grading."""

    folder: Path
    fingerprint: ResumeFingerprint
    book: Gradebook

    @property
    def run_folders(self) -> list[Path]:
        """Those with a journal: its own, and one for each further Raft of the submissions."""
        return [self.folder, *sorted((self.folder / VERSIONS).glob("*"))]


def stored_results_in(folders: Sequence[Path]) -> list[StoredResults]:
    """Read gradings that are to count together.

    Raises:
        GradeError: A folder has no grading.
        RunsNeeded: One is not finished, or their simulator versions differ.
    """
    fingerprints = [read_fingerprint(folder) for folder in folders]
    if len({fingerprint.schedule for fingerprint in fingerprints}) > 1:
        raise RunsNeeded("the joined results have different simulator versions")
    found = []
    for folder, fingerprint in zip(folders, fingerprints, strict=True):
        name = relative_path(str(folder))
        book = gradebook_if_readable(folder)
        if book is None:
            raise RunsNeeded(f"the grades in {name} cannot be read")
        if not book.is_complete or book.schedule != fingerprint.schedule:
            raise RunsNeeded(f"the grading run in {name} is not finished")
        found.append(StoredResults(folder, fingerprint, book))
    return found


def rubric_for(results: Sequence[StoredResults], rubric: Rubric, file: Path) -> Rubric:
    """Return the rubric as it was for these results, if it has only gained ``schedule``, or tests of raftkit's suites.

    Raises:
        RunsNeeded: It asks for another simulator version.
    """
    book = results[0].book
    if rubric.schedule not in (None, book.schedule):
        raise RunsNeeded(f"the rubric asks for version {rubric.schedule}")
    unpinned = hashlib.sha256(_SCHEDULE_LINE.sub(b"", file.read_bytes())).hexdigest()
    if book.rubric_digest not in (rubric.digest, unpinned):
        return rubric
    graded = {test.name for each in results for grade in each.book.students for test in grade.tests}
    known = [test.test.id for test in rubric.tests if test.test.name in graded]
    if 0 < len(known) < len(rubric.tests):
        rubric = load_rubric(file, known)
    return replace(rubric, digest=book.rubric_digest)


@dataclass(frozen=True, slots=True, kw_only=True)
class RunOptions:
    """The options that can ask for other runs than the stored ones."""

    fail_on_warnings: bool
    again: bool
    audit: Fraction


@dataclass(frozen=True, slots=True, kw_only=True)
class GradedWork:
    """A submission that a finished grading knows.

    Attributes:
        prepared: With the digest, the implementation and the refusal that it had there.
        stored: The grade of one of its authors; None if only a journal has it, as with a further Raft.
        run_folder: Where its journal and its evidence are.
    """

    prepared: UnpackedSubmission
    stored: StudentGrade | None
    run_folder: Path


class StoredGrader:
    """Grades by today's rubric what one finished grading has stored.

    Raises:
        RunsNeeded: One of the teacher's tests has changed since.
    """

    def __init__(self, results: StoredResults, rubric: Rubric, options: RunOptions) -> None:
        self.results = results
        self._rubric = rubric
        self._options = options
        book = results.book
        self._has_same_rubric = book.rubric_digest == rubric.digest
        self._mode = replace(
            rubric.usual_mode(),
            schedule=book.schedule,
            isolate=book.isolation != TRUSTED,
            apart=rubric.apart,
            fail_on_remarks=options.fail_on_warnings,
        )
        self._terms = run_conditions(rubric.limits, self._mode)
        self._require_same_tests()
        self._grades = {key: grade for grade in book.students for key in record_keys(grade)}
        self._runs = {folder: self._read_runs(folder) for folder in results.run_folders}

    def _require_same_tests(self) -> None:
        """raftkit's own suites are not compared: they belong to the release, like the simulator."""
        today = with_one_version(lambda: resume_fingerprint(self._rubric, self._terms))
        before = self.results.fingerprint
        for test in (each.test for each in self._rubric.tests if not each.is_raftkits):
            has_same_text = today.suites[test.lab or test.suite] in before.suites.values()
            if not (has_same_text or today.tests[key_of(test)] in before.tests.values()):
                raise RunsNeeded(f"{test.name} is new, or has changed")

    def _read_runs(self, folder: Path) -> KnownRuns:
        book = self.results.book
        runs = KnownRuns(max(float(self._options.audit), book.audit.share if book.audit else 0.0))
        # The suites may have moved: raftkit's with its installation, and the teacher's to another machine.
        keys = [key_of(test.test) for test in self._rubric.tests]
        todays_key = {PurePath(key).name: key for key in keys} | {key: key for key in keys} | {"": ""}
        lines = [line for line in read_journal(folder) if line.schedule == book.schedule]
        # Of several lines for one run, the last that was made under today's terms counts.
        for line in sorted(lines, key=lambda line: not line.changed_terms(self._terms_for(line))):
            key = todays_key.get(line.test, todays_key.get(PurePath(line.test).name))
            if key is not None:
                runs.add(msgspec.structs.replace(line, test=key))
        return runs

    def _terms_for(self, line: JournalEntry) -> RunConditions:
        """Today's Python and isolation do not matter, because nothing runs."""
        return msgspec.structs.replace(self._terms, python=line.terms.python, isolate=line.terms.isolate)

    # --- which submissions it knows ---

    def find(self, one: UnpackedSubmission) -> GradedWork | None:
        """Return a submission as it was graded; None if it is new, or has changed."""
        keys = (key for person in one.submission.people for key in record_keys(person))
        grades = [self._grades[key] for key in keys if key in self._grades]
        digests = one.older_digests(self.results.book.schedule)
        same = [grade for grade in grades if grade.digest in digests]
        if not same:
            return self.find_runs(one, digests)
        stored = min(same, key=lambda grade: grade.tests_by_hand)
        if one.digest:
            one = replace(
                one,
                digest=stored.digest,
                implementation=stored.implementation or one.implementation,
                refused=stored.refused,
                found=stored.found,
                unreadable=stored.unreadable,
                candidates=one.candidates if stored.refused else (),
            )
        in_journal = self.find_runs(one, [one.digest])
        run_folder = in_journal.run_folder if in_journal else self.results.folder
        return GradedWork(prepared=one, stored=stored, run_folder=run_folder)

    def find_runs(self, one: UnpackedSubmission, digests: Sequence[str]) -> GradedWork | None:
        """Return a submission under the first of these digests that a journal knows."""
        for folder, runs in self._runs.items():
            for digest in digests:
                if runs.knows(one.submission.key, digest):
                    return GradedWork(prepared=replace(one, digest=digest), stored=None, run_folder=folder)
        return None

    # --- what they have earned ---

    def earned(self, work: GradedWork, decisions: Decisions, total_ns: int | None) -> ByApart:
        """Return the stored grade if it still holds, and otherwise count the stored runs, with this total limit.

        Raises:
            RunsNeeded: Runs are missing, or must be repeated.
        """
        prepared, stored = work.prepared, work.stored
        rubric = replace(self._rubric, total_ns=total_ns)
        runs = self._runs[work.run_folder]
        grader = Grader(rubric, runs, work.run_folder, self._mode, decisions)
        for line in self._counted_lines(grader, runs, prepared):
            self._require_no_repeat(line, runs)
        if (
            self._options.again
            and stored
            and stored.digest
            and (stored.unreadable or stored.messages_not_checked)
        ):
            raise RunsNeeded(_AGAIN)  # no line of the journal shows these

        counted = grader.by_apart(prepared)
        has_same_rules = self._has_same_rubric and total_ns == self._rubric.total_ns
        if (
            stored
            and has_same_rules
            and _is_free_of_old_decisions(stored, counted[None], prepared, decisions)
        ):
            points = sum_points([part.points for part in stored.parts])
            return {None: _as_today(msgspec.structs.replace(stored, points=points), prepared)}

        for test in () if refusal(prepared, runs) or prepared.unreadable else rubric.tests:
            if grader.counted(prepared, test).missing:
                raise RunsNeeded(f"{prepared.submission.student} lacks runs of {test.test.name}")
        return {apart: self._with_stored_evidence(grade, work) for apart, grade in counted.items()}

    def _counted_lines(
        self, grader: Grader, runs: KnownRuns, one: UnpackedSubmission
    ) -> Iterator[JournalEntry]:
        if look := runs.find(one.submission.key, one.digest):
            yield look
        for test in self._rubric.tests:
            yield from grader.counted(one, test).lines

    def _require_no_repeat(self, line: JournalEntry, runs: KnownRuns) -> None:
        terms = self._terms_for(line)
        if self._has_same_rubric:  # then its limits differ at most by raftkit's defaults
            terms = msgspec.structs.replace(line.terms, fail_on_warnings=terms.fail_on_warnings)
        if line.test and (change := line.changed_terms(terms)):
            raise RunsNeeded(f"some runs were made {change}")
        if self._options.again and line.is_repeated(again=True):
            raise RunsNeeded(_AGAIN)
        if runs.awaits_sample(line):
            raise RunsNeeded("--audit asks for a larger sample")

    def _with_stored_evidence(self, grade: StudentGrade, work: GradedWork) -> StudentGrade:
        """Return a grade that was counted again, with all that the stored one says about the same runs."""
        stored_runs: dict[tuple[str, int], RunGrade] = {}
        for test in work.stored.tests if work.stored and not work.stored.apart_only else ():
            stored_runs |= {(test.name, run.seed): run for run in test.runs}

        def with_evidence(test_name: str, run: RunGrade) -> RunGrade:
            stored = stored_runs.get((test_name, run.seed))
            if stored and stored.verdict is run.verdict and not run.is_over_total_limit:
                return msgspec.structs.replace(
                    stored, instead_of=run.instead_of, is_unwritten=run.is_unwritten
                )
            below = work.run_folder.relative_to(self.results.folder)
            return msgspec.structs.replace(run, trace=run.trace and str(below / run.trace))

        tests = tuple(
            msgspec.structs.replace(test, runs=tuple(with_evidence(test.name, run) for run in test.runs))
            for test in grade.tests
        )
        return msgspec.structs.replace(
            _as_today(work.stored, work.prepared) if work.stored else grade,
            points=grade.points,
            max_points=grade.max_points,
            parts=grade.parts,
            tests=tests,
            over_total_limit=grade.over_total_limit,
            apart_only=grade.apart_only,
        )


def _as_today(stored: StudentGrade, one: UnpackedSubmission) -> StudentGrade:
    """Work that could not be unpacked has no digest, so the reason may be another one by now."""
    return msgspec.structs.replace(stored, refused=one.refused, found=one.found, unreadable=one.unreadable)


def _is_free_of_old_decisions(
    stored: StudentGrade, counted: StudentGrade, one: UnpackedSubmission, decisions: Decisions
) -> bool:
    """Whether no withdrawn decision can have left points in the tests of a stored grade."""
    if stored.apart_only:
        return False  # it has the runs of only one value of `apart`
    # The grade says only how many tests have points by hand. They are among those whose runs earn something else.
    earned = {test.name: test.points for test in counted.tests}
    differing = {test.name for test in stored.tests if test.points != earned.get(test.name)}
    for person in one.submission.people:
        decision = decisions.of(person.key)
        # A total by hand sets no test's points, and the next gradebook would no longer say that some are by hand.
        set_again = decision.tests.keys() if decision.points is None else set()
        if len(differing & set_again) < stored.tests_by_hand:
            return False
    return True
