"""A class that is graded from stored results alone."""

import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.commands.grade.execution.evidence import evidence_folder
from raftkit.commands.grade.gradebook import Gradebook, StudentGrade
from raftkit.commands.grade.grading import TRUSTED, gradebook_of
from raftkit.commands.grade.older._stored_results import (
    ByApart,
    GradedWork,
    RunOptions,
    RunsNeeded,
    StoredGrader,
    StoredResults,
)
from raftkit.commands.grade.people.decision_record import record_keys
from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.questions import ClassFacts
from raftkit.commands.grade.rubric import Rubric
from raftkit.commands.grade.scoring import identity_of
from raftkit.commands.grade.submissions.delivery import Delivery
from raftkit.commands.grade.submissions.other_rafts import other_rafts
from raftkit.commands.grade.submissions.same_code import same_code, unchanged_handouts
from raftkit.commands.grade.submissions.submission import UnpackedSubmission, prepare
from raftkit.commands.grade.suite_trial import TRIALS_FILE, SuiteTrials
from raftkit.runner.repeating.one_version import with_one_version
from raftkit.sessions.batch.record.journal import JOURNAL_FILE
from raftkit.sessions.batch.record.result_writer import remove_run_folder
from raftkit.support.files import AtomicFile
from raftkit.support.submission_folder import SUBMISSION


class FinishedGrading:
    """One class, one rubric, and finished gradings of one simulator version.

    Args:
        results: The first that has graded a submission counts.
        scratch: Where the submissions are unpacked. The stored evidence must stay as it was run.

    Raises:
        RunsNeeded: The results do not cover the class.
    """

    def __init__(
        self,
        rubric: Rubric,
        delivery: Delivery,
        decisions: Decisions,
        *,
        results: Sequence[StoredResults],
        options: RunOptions,
        scratch: Path,
    ) -> None:
        self.rubric = rubric
        self.simulator = results[0].book.schedule
        self._delivery = delivery
        self._decisions = decisions
        self._graders = [StoredGrader(each, rubric, options) for each in results]
        # The rest is by the keys of the submissions.
        self._work: dict[str, tuple[StoredGrader, GradedWork]] = {}
        self._earned: dict[str, ByApart] = {}
        self._others: dict[str, dict[str, StudentGrade]] = {}

        unpacked = []
        for submission in delivery.submissions:
            folder = evidence_folder(scratch, submission.key) / SUBMISSION
            unpacked.append(prepare(submission, folder, prefers_go=not rubric.suite_tests))
            self._add(unpacked[-1])
        self._copies = with_one_version(lambda: tuple(same_code(unpacked, rubric)))
        self._unchanged = unchanged_handouts(unpacked, rubric)

    def _add(self, one: UnpackedSubmission) -> None:
        key = one.submission.key
        grader, work = self._find(one)
        self._others[key] = others = dict(self._other_rafts(grader, one))
        if one.candidates and len({grade.points for grade in others.values()}) > 1:
            # The choice matters. If the stored grade is that of one Raft, the staff has withdrawn its decision.
            work = GradedWork(prepared=one, stored=None, run_folder=work.run_folder)
        self._work[key] = grader, work
        self._earned[key] = grader.earned(work, self._decisions, self.rubric.total_ns)

    def _other_rafts(
        self, grader: StoredGrader, one: UnpackedSubmission
    ) -> Iterator[tuple[str, StudentGrade]]:
        """Yield each Raft that the staff could choose instead, with its grade, if all its runs are stored."""
        for file in one.candidates or other_rafts(one):
            submission = replace(one.submission, run=file)
            chosen = replace(one, submission=submission, implementation=file, refused="")
            if work := grader.find_runs(chosen, chosen.older_digests(self.simulator)):
                with suppress(RunsNeeded):
                    yield file, grader.earned(work, self._decisions, self.rubric.total_ns)[None]

    def _find(self, one: UnpackedSubmission) -> tuple[StoredGrader, GradedWork]:
        for grader in self._graders:
            if work := grader.find(one):
                return grader, work
        if one.candidates or not (one.refused or one.unreadable):
            raise RunsNeeded(f"the submission of {one.submission.student} is new, or has changed")
        first = self._graders[0]
        return first, GradedWork(prepared=one, stored=None, run_folder=first.results.folder)

    @property
    def prepared(self) -> list[UnpackedSubmission]:
        """All submissions as they were graded."""
        return [work.prepared for _, work in self._work.values()]

    def gradebook(self, decisions: Decisions, roster: Roster | None) -> Gradebook:
        """Return the grades with the decisions applied. The book keeps the versions that have made its runs."""
        students = []
        for one in self.prepared:
            earned = self._earned[one.submission.key]
            for person in one.submission.people:
                grade = earned.get(decisions.of(person.key).apart, earned[None])
                grade = msgspec.structs.replace(grade, **identity_of(person))
                students.append(decisions.graded(grade, self.rubric.late, one.submission, roster))

        first = self._graders[0].results
        trials = SuiteTrials(self.rubric, first.folder, self.simulator, first.book.checks)
        trials.forget_missing()
        facts = ClassFacts(
            rubric=self.rubric,
            delivery=self._delivery,
            roster=roster,
            decisions=decisions,
            prepared=self.prepared,
            unchanged=self._unchanged,
            other_rafts=self._others,
            earned=self._earned_if,
            copies=self._copies,
            trials=trials,
            suspicions={key: earned[None].suspicions for key, earned in self._earned.items()},
            grades={grade.key: grade for grade in students},
            is_complete=True,
            is_older=True,
        )
        books = [grader.results.book for grader in self._graders]
        isolation = TRUSTED if any(book.isolation == TRUSTED for book in books) else first.book.isolation
        audits = [book.audit for book in books if book.audit]
        weakest_audit = min(audits, key=lambda audit: audit.share, default=None)
        return msgspec.structs.replace(
            gradebook_of(facts, tuple(students), isolation, audit=weakest_audit),
            raftkit=first.book.raftkit,
            python=first.book.python,
            schedule=self.simulator,
            checks=first.book.checks,
        )

    def _earned_if(self, key: str, run: str, rubric: Rubric) -> Mapping[bool | None, StudentGrade]:
        """See ``earned`` of :class:`ClassFacts`."""
        grader, work = self._work[key]
        if run and run != work.prepared.implementation:
            return {None: self._others[key][run]} if run in self._others[key] else {}
        if rubric.total_ns == self.rubric.total_ns:
            return self._earned[key]
        try:
            return grader.earned(work, self._decisions, rubric.total_ns)
        except RunsNeeded:
            return {}

    def changed_grades(self, book: Gradebook) -> Iterator[tuple[StudentGrade, float | None]]:
        """Yield each grade of this book whose points differ from the stored ones, with those."""
        stored: dict[str, float | None] = {}
        for grader in reversed(self._graders):
            students = grader.results.book.students
            stored |= {key: grade.points for grade in students for key in record_keys(grade)}
        for grade in book.students:
            # The key comes last: it is that of a submission, which may have counted for nobody.
            points = next(
                (stored[key] for key in reversed(record_keys(grade)) if key in stored), grade.points
            )
            if points != grade.points:
                yield grade, points

    def join_into(self, folder: Path) -> None:
        """Copy the journals and the evidence of the other gradings, so that this folder has the whole class.

        Raises:
            OSError: They cannot be copied.
        """
        for grader in self._graders:
            if grader.results.folder != folder:
                keys = [key for key, (its_grader, _) in self._work.items() if its_grader is grader]
                for source in grader.results.run_folders:
                    _copy_runs(source, folder / source.relative_to(grader.results.folder), keys)
        first = self._graders[0].results
        if first.folder != folder and (first.folder / TRIALS_FILE).exists():
            shutil.copyfile(first.folder / TRIALS_FILE, folder / TRIALS_FILE)

    def save_fingerprint(self, folder: Path, *, counts_moodle_dates: bool) -> None:
        """Make the folder a grading of the same simulator version, unless it is one already; or raise OSError."""
        first = self._graders[0].results
        if first.folder != folder or first.fingerprint.counts_moodle_dates != counts_moodle_dates:
            msgspec.structs.replace(first.fingerprint, counts_moodle_dates=counts_moodle_dates).save(folder)


def _copy_runs(source: Path, target: Path, keys: Sequence[str]) -> None:
    """Add the lines of a journal as they are, and replace the evidence of these submissions."""
    target.mkdir(parents=True, exist_ok=True)
    lines: dict[bytes, None] = {}
    for journal in filter(Path.exists, (target / JOURNAL_FILE, source / JOURNAL_FILE)):
        lines |= dict.fromkeys(filter(None, journal.read_bytes().splitlines()))
    AtomicFile(target / JOURNAL_FILE).write(b"\n".join(lines))
    for key in keys:
        if evidence_folder(source, key).is_dir():
            remove_run_folder(evidence_folder(target, key))
            shutil.copytree(evidence_folder(source, key), evidence_folder(target, key), symlinks=True)
