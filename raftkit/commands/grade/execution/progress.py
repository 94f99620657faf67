"""A grading as a live page shows it: how far it is, and what broke in how many submissions."""

from pathlib import Path

from raftkit.commands.grade.gradebook import Gradebook, RunGrade
from raftkit.sessions.batch.views.live_page import PageProblem, PageProgress
from raftkit.support.text import pluralize

MOST_NAMED = 4
"""Students who are named for one cause; the others are only counted."""


def progress_of(
    book: Gradebook, folder: Path, done: int, total: int, seconds_left: float | None, *, is_final: bool
) -> PageProgress:
    """Return the state for the page, from the current gradebook; ``folder`` is the grading's."""
    groups: dict[tuple[str, str, str], list[tuple[str, RunGrade]]] = {}
    for student in book.students:
        for test in student.tests:
            for run in test.runs:
                if run.broke is not None and not run.has_passed and not run.unjudged:
                    groups.setdefault(run.broke.key, []).append((student.student, run))
    by_number = sorted(groups.values(), key=lambda group: -len(group))
    return PageProgress(
        title=book.title,
        done=done,
        total=total,
        failed=sum(map(len, by_number)),
        seconds_left=seconds_left,
        problems=[_problem(group, folder) for group in by_number],
        folder=folder,
        is_final=is_final,
    )


def _problem(group: list[tuple[str, RunGrade]], folder: Path) -> PageProblem:
    names = list(dict.fromkeys(name for name, _ in group))
    example = next((run for _, run in group if run.trace), group[0][1])
    broke = example.broke
    others = f" and {pluralize(len(names) - MOST_NAMED, 'other')}" if len(names) > MOST_NAMED else ""
    return PageProblem(
        title=f"{broke.kind}: {broke.summary}" if broke else example.verdict.value,
        count=len(group),
        where=", ".join(names[:MOST_NAMED]) + others,
        folder=folder / example.trace if example.trace else None,
    )
