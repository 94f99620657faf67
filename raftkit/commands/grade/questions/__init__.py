"""The one list of what the teacher should decide: all that can make a grade wrong.

The preview, the last screen, the class page and ``grades.json`` show what :func:`list_questions` returns. It makes no
run and stores nothing, so a question is gone as soon as the decisions or the rubric answer it.

To ask a new question, add a topic to ``question.py``, and a function to one of the two tables below.
"""

from raftkit.commands.grade.question import GradeQuestion, Topic
from raftkit.commands.grade.questions import _code, _decided, _facts, _lateness, _points, _tests, _upload
from raftkit.commands.grade.questions._facts import ClassFacts

__all__ = ["ClassFacts", "list_questions"]

_ABOUT_THE_CLASS = (
    _upload.totals,
    _upload.unknown_total,
    _tests.unfair_tests,
    _tests.failed_by_all,
    _upload.import_files,
    _upload.unclear_files,
    _lateness.rule,
    _lateness.zone,
    _lateness.dates,
    _decided.ignored_columns,
    _decided.doubted_copies,
    _tests.zeros,
    _code.copies,
    _code.lenient_editions,
)
_ABOUT_A_SUBMISSION = (
    _upload.strangers,
    _upload.canvas_groups,
    _upload.marks,
    _lateness.late_work,
    _points.no_grade,
    _points.better_rafts,
    _points.misplaced_rafts,
    _points.apart_only,
    _points.total_limit,
    _points.doubtful_runs,
    _decided.outdated,
    _decided.new_work_of_members,
    _decided.unused,
    _decided.bonus,
    _code.suspicions,
    _code.audit,
    _code.skipped_checks,
)


def list_questions(facts: ClassFacts) -> tuple[GradeQuestion, ...]:
    """Return the open questions, in the order of their topics."""
    found = [question for ask in _ABOUT_THE_CLASS for question in ask(facts)]
    found += [
        question for one in facts.prepared for ask in _ABOUT_A_SUBMISSION for question in ask(facts, one)
    ]
    found = [_facts.with_effects(facts, question) for question in found]
    return tuple(sorted(found, key=lambda question: list(Topic).index(question.topic)))
