"""What the second run of a course's test has found reaches the student, and so does the timeline."""

import zipfile
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import pytest
from grade_fakes import UNSEEN, FakePool
from msgspec import structs
from small_course import make_course, raft

from raftkit.commands.grade.execution.worker import GradingOutcome
from raftkit.commands.grade.grading import Grading
from raftkit.commands.grade.output import write_feedback, write_student
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.model import Code, Explanation, Failure, UnrelatedStep

pytestmark = pytest.mark.slow

pytest.importorskip("go", reason="no Go toolchain here")

RUBRIC = "tests_from: handout\nseeds: 1\nparts: {2A: 1, 2B: {points: 10, students_see: points}}\n"
COMPLAINT = Failure(kind="TestFailed", summary="no agreement")
TRACE = (
    Path(__file__).parents[2]
    / "end_to_end/stored/v3/lab/grades/evidence/ada/traces/TestBasicAgree2B-6/trace.jsonl"
)


class ExplainingPool(FakePool):
    """All of ada's runs fail, and a second run adds these fields to the result."""

    def __init__(self, **added):
        super().__init__({("ada", 1): "fails"})
        self.added = added

    def outcome(self, task):
        if task.passed_runs:
            return GradingOutcome(task=task)
        folder = Path(task.folder)
        if task.failed:
            folder.mkdir()
            if "trace_digest" in self.added:
                (folder / "trace.jsonl").write_bytes(TRACE.read_bytes())
            return GradingOutcome(task=task, result=replace(task.failed.result, **self.added))
        outcome = super().outcome(task)
        if outcome.result.failure is None:
            return outcome
        (folder / "trace.jsonl").rename(folder / "output.txt")
        return structs.replace(outcome, result=replace(outcome.result, failure=COMPLAINT))


def feedback(folder: Path, **added) -> dict[str, str]:
    rubric, out = (
        load_rubric(make_course(folder, {"ada": raft(), "bob-b": raft("return 42")}, RUBRIC)),
        folder / "out",
    )
    with ExitStack() as stack:
        grading = Grading(
            rubric, read_delivery(folder / "class", stack).submissions, out, isolation="trusted"
        )
        grading.open(resume=out.exists())
    for step in (grading.run, grading.check_messages, grading.rerun_instrumented):
        step(ExplainingPool(**added), lambda grade: write_student(grade, "Lab", out))
    book = grading.gradebook()
    students = tuple(structs.replace(each, feedback_name=f"{each.key}_") for each in book.students)
    write_feedback(structs.replace(book, students=students), out)
    with zipfile.ZipFile(out / "feedback.zip") as archive:
        return {name: archive.read(name).decode() for name in archive.namelist()}


def test_the_feedback_has_all_that_the_second_run_has_found_and_nothing_hidden(tmp_path):
    code = Code(file="raft/raft.go", line=9, function="Answer")
    step = UnrelatedStep(cause="other", text="S1 forgot its vote", code=code, advice="keep the vote")
    told = Explanation(source="Figure 2", rule="a rule", broken_by="S0 counted wrongly", findings=(step,))
    failure = replace(COMPLAINT, explanation=told, learned=("Epoch is the term",))
    files = feedback(
        tmp_path, failure=failure, trace_digest="1", not_judged=(UNSEEN,), warnings=("names are unknown",)
    )
    assert list(files) == ["ada_report.html", "ada_timeline.html", "bob-b_report.html"]
    report, timeline = files["ada_report.html"], files["ada_timeline.html"]
    wanted = [
        told.broken_by,
        step.text,
        "src/raft/raft.go:9",
        "Epoch is the term",
        "commit_safety",
        "names are unknown",
    ]
    for text in (report, (tmp_path / "out/students/ada/results.json").read_text()):
        assert [each for each in wanted if each not in " ".join(text.replace("\\n", " ").split())] == []
    assert "1 check skipped data" in timeline
    assert "<b>timeline.html</b>" in report
    assert 'href="timeline' not in report
    assert not [each for each in ("TestAnswer2B", "bob-b", str(tmp_path)) if each in report + timeline]


def test_a_report_says_why_it_has_no_cause_until_a_later_session_finds_one(tmp_path):
    noted = replace(COMPLAINT, watch_note="could not be recorded")
    files = feedback(tmp_path, failure=noted, warnings=("the disk was full",))
    assert "ada_timeline.html" not in files
    assert "the disk was full" in files["ada_report.html"]
    files = feedback(tmp_path, trace_digest="1")
    assert "ada_timeline.html" in files
    assert not [each for each in ("the disk was full", noted.watch_note) if each in files["ada_report.html"]]
