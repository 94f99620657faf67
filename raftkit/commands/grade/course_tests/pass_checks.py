"""What a grading has found against its passes: in the code at once, and in the messages after all runs."""

from pathlib import Path

import msgspec

from raftkit.commands.grade.course_tests.graded_copy import GradedCopy
from raftkit.commands.grade.course_tests.handout import digest_of
from raftkit.commands.grade.course_tests.message_check import MessageCheck, PassedRun, runs_to_repeat
from raftkit.commands.grade.execution.evidence import MESSAGE_CHECK_FILE, evidence_folder
from raftkit.commands.grade.gradebook import StudentGrade, Suspicion
from raftkit.commands.grade.rubric import Rubric
from raftkit.support.files import AtomicFile

NOT_YET = "grading stopped before this check"


class _SavedCheck(msgspec.Struct, frozen=True):
    """``basis`` is the digest of what the check follows from: the graded copy, and the runs that have passed."""

    basis: str
    check: MessageCheck


class PassChecks:
    """The checks of one grading. A submission is known by its graded copy, and the grade of its first author."""

    def __init__(self, rubric: Rubric, folder: Path) -> None:
        self._labs = [test.test.lab for test in rubric.tests]
        self._folder = folder
        self._made: dict[str, _SavedCheck] = {}

    def missing(self, copy: GradedCopy, grade: StudentGrade) -> tuple[str, list[PassedRun]] | None:
        """Return the lab and the runs whose messages are still to be checked."""
        lab, runs = self._to_repeat(grade)
        return (lab, runs) if runs and self._known(copy, grade) is None else None

    def note(self, copy: GradedCopy, grade: StudentGrade, check: MessageCheck) -> None:
        """Keep a check. After an obstacle, ``--resume`` tries again.

        Raises:
            OSError: It cannot be written.
        """
        self._made[copy.key] = saved = _SavedCheck(self._basis(copy, grade), check)
        if not check.obstacle:
            AtomicFile(self._file(copy)).write_value(msgspec.to_builtins(saved))

    def added_to(self, copy: GradedCopy, grades: tuple[StudentGrade, ...]) -> tuple[StudentGrade, ...]:
        """Return the grades of a submission's authors with what the checks have found."""
        check = self._known(copy, grades[0]) or MessageCheck(
            obstacle=NOT_YET * bool(self.missing(copy, grades[0]))
        )
        suspicions = (_seen_in_run(check, copy), *copy.suspicions) if check.found else copy.suspicions
        return tuple(
            msgspec.structs.replace(grade, suspicions=suspicions, messages_not_checked=check.obstacle)
            for grade in grades
        )

    def _to_repeat(self, grade: StudentGrade) -> tuple[str, list[PassedRun]]:
        return runs_to_repeat(zip(self._labs, grade.tests, strict=True))

    def _basis(self, copy: GradedCopy, grade: StudentGrade) -> str:
        runs = sorted((run.test, run.seed) for run in self._to_repeat(grade)[1])
        return digest_of({copy.digest: ascii(runs).encode()})

    def _known(self, copy: GradedCopy, grade: StudentGrade) -> MessageCheck | None:
        try:
            saved = self._made.get(copy.key) or msgspec.json.decode(
                self._file(copy).read_bytes(), type=_SavedCheck
            )
        except (OSError, msgspec.DecodeError):
            return None
        return saved.check if saved.basis == self._basis(copy, grade) else None

    def _file(self, copy: GradedCopy) -> Path:
        return evidence_folder(self._folder, copy.key) / MESSAGE_CHECK_FILE


def _seen_in_run(check: MessageCheck, copy: GradedCopy) -> Suspicion:
    """A run has no lines. But the staff can trace the command back from the one that applies it."""
    if copy.apply_line is None:
        return Suspicion(what=check.found)
    return msgspec.structs.replace(copy.apply_line, what=f"{check.found}; {copy.apply_line.what}")
