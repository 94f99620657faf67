"""Grades the files of a `CourseModel` in the current folder, with fake runs and without pages."""

import csv
from functools import cache
from pathlib import Path

from course_model import COPIES, SECOND_TEST
from grade_fakes import FakePool

from raftkit.commands.grade import grading, session
from raftkit.commands.grade.execution.worker import GradingOutcome
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.output import session_output
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.same_code import SameCode

OUT = Path("grades")
_fingerprint = grading.resume_fingerprint
_fingerprints = {}


class WordPool(FakePool):
    """The first word of a submission says how its runs end."""

    def end_of(self, task):
        if Path(task.implementation).read_text().startswith("dead"):
            return "fails"
        kind = Path(task.implementation).read_text().split()[0] if task.test.id == SECOND_TEST else "good"
        return {"flaky": "fails" if task.seed == 1 else "passes", "vacuous": "does nothing"}.get(
            kind, "passes"
        )

    def outcome(self, task):
        if Path(task.implementation).read_text().startswith("broken"):
            return GradingOutcome(task=task, refused="it does not compile")
        return super().outcome(task)


@cache
def _rubric(text):
    return load_rubric(Path("rubric.yaml"))


def _cached_fingerprint(rubric, terms):
    key = tuple(test.test.id for test in rubric.tests)
    if key not in _fingerprints:
        _fingerprints[key] = _fingerprint(rubric, terms)
    return _fingerprints[key]


def _copies(prepared, _):
    for one in prepared:
        if one.implementation and (one.folder / one.implementation).read_text().startswith(COPIES):
            yield SameCode("a known solution", (one.submission,), is_shipped=True)


class Desk:
    def __init__(self, monkeypatch):
        self.pool = WordPool()
        monkeypatch.setattr(session, "open_pool", lambda *_: self.pool)
        # Reading the suites and making the pages would take most of the time.
        monkeypatch.setattr(session, "load_rubric", lambda path: _rubric(path.read_text()))
        monkeypatch.setattr(grading, "resume_fingerprint", _cached_fingerprint)
        monkeypatch.setattr(session_output, "write_student", lambda *_: None)
        monkeypatch.setattr(session_output, "write_feedback", lambda *_: {})
        monkeypatch.setattr("raftkit.commands.grade.output.class_page", lambda _: b"")
        monkeypatch.setattr(grading.Grading, "rerun_instrumented", lambda *_: None)
        monkeypatch.setattr(grading, "same_code", _copies)

    def grade(self, out=OUT, pool=None, **more):
        self.pool = pool or WordPool()
        options = session.GradeOptions(
            submissions=Path("download.zip"),
            rubric=Path("rubric.yaml"),
            out=out,
            jobs=1,
            dask="",
            resume=(out / "asked.json").exists(),
            again=False,
            trust=True,
            fail_on_warnings=False,
            quiet=True,
            **more,
        )
        session.run_grade(options)
        return read_gradebook(out)


def upload(file=OUT / "import.csv"):
    """Return the points in an import file, by the students' numbers."""
    head, *rows = csv.reader(file.read_text(encoding="utf-8").splitlines())
    who = 1 if head[0] == "Student" else 0
    points = next((head.index(name) for name in ("Grade", "Note") if name in head), -1)
    return {row[who].split()[-1]: float(row[points]) for row in rows if row[who]}
