"""One item of the list of what the teacher should decide, as ``grades.json`` has it under ``to_decide``."""

from collections.abc import Iterable
from enum import StrEnum

import msgspec


class Topic(StrEnum):
    """What a question is about, in the order of the list. A decision names it after ``checked:``."""

    TOTAL = "total"
    UNFAIR_TEST = "unfair-test"
    FAILED_TEST = "failed-test"
    IMPORT = "import"
    ROSTER = "roster"
    OWNER = "owner"
    MARK = "mark"
    CHANGED = "changed"
    JOINED = "joined"
    DEADLINE = "deadline"
    DATES = "dates"
    LATE = "late"
    NO_GRADE = "no-grade"
    WHICH = "which"
    ZERO = "zero"
    APART = "apart"
    COPY = "copy"
    CODE = "code"
    AUDIT = "audit"
    TIME = "time"
    RUNS = "runs"
    CHECKS = "checks"
    BONUS = "bonus"
    UNUSED = "unused"


TITLES = {
    Topic.TOTAL: "Maximum points",
    Topic.UNFAIR_TEST: "Tests that may be unfair",
    Topic.FAILED_TEST: "Tests that everybody fails",
    Topic.IMPORT: "Import problems",
    Topic.ROSTER: "Not in the roster",
    Topic.OWNER: "Unclear authors",
    Topic.MARK: "Grades in the course system",
    Topic.CHANGED: "Changed since your decision",
    Topic.JOINED: "Possibly withdrawn decisions",
    Topic.DEADLINE: "Late policy",
    Topic.DATES: "Unknown dates",
    Topic.LATE: "Late work",
    Topic.NO_GRADE: "No grade",
    Topic.WHICH: "Several Rafts",
    Topic.ZERO: "No test passed",
    Topic.APART: "Failures only with separate processes",
    Topic.COPY: "Possible plagiarism",
    Topic.CODE: "Suspicious code",
    Topic.AUDIT: "Differences in the audit",
    Topic.TIME: "Over the total time limit",
    Topic.RUNS: "Runs without a verdict",
    Topic.CHECKS: "Skipped checks",
    Topic.BONUS: "More than the maximum points",
    Topic.UNUSED: "Decisions without effect",
}


class PasteChoice(msgspec.Struct, frozen=True):
    """One way to decide a question.

    Attributes:
        meaning: What it does, in a few words.
        lines: YAML. Whatever a submission has chosen is escaped.
        file: Where the lines go: ``decisions`` or ``rubric``. In the rubric, they replace a line with the same key.
        effect: What it does to the grades, such as ``10 → 0 points``; empty if that is not known, as in a preview.
    """

    meaning: str
    lines: tuple[str, ...]
    file: str = "decisions"
    effect: str = ""

    @property
    def comment(self) -> str:
        """Its meaning with its effect."""
        return ": ".join(filter(None, (self.meaning, self.effect)))


class GradeQuestion(msgspec.Struct, frozen=True, kw_only=True):
    """Something that can make a grade wrong, and that only the teacher can decide.

    Attributes:
        students: The keys of those whom it is about; empty if it is about the whole class.
        who: Their names and numbers. Untrusted, like ``text`` and ``details``.
        if_undecided: Completes the sentence "If you do nothing, ...".
        blocks_upload: Whether the upload files leave its students out until it is decided.
    """

    topic: Topic
    students: tuple[str, ...] = ()
    who: str = ""
    text: str
    details: tuple[str, ...] = ()
    if_undecided: str
    blocks_upload: bool = False
    choices: tuple[PasteChoice, ...]


def under_headings(questions: Iterable[GradeQuestion]) -> dict[tuple[str, str], list[GradeQuestion]]:
    """Group questions by their topic's title and by what happens without a decision, which is then said once."""
    groups: dict[tuple[str, str], list[GradeQuestion]] = {}
    for question in questions:
        heading = TITLES[question.topic], f"If you do nothing, {question.if_undecided}."
        groups.setdefault(heading, []).append(question)
    return groups
