"""A decision knows what it was about, lines add up, and what the course system says is not overruled in silence."""

from datetime import timedelta
from io import BytesIO
from itertools import permutations
from pathlib import Path
from random import Random

import pytest
from course_desk import OUT, Desk, upload
from course_model import DAY, DUE, CourseModel, Work
from older_grading import STORED, write_older_class
from small_course import write

from raftkit.commands.grade.execution.fingerprint import GradeError
from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.commands.grade.people.decision_record import files_stamp
from raftkit.commands.grade.submissions.archives import PackedFile
from raftkit.commands.grade.submissions.submission import Attempt, Submission, submission_at
from raftkit.errors import SuiteError
from raftkit.suite import suites_dir


class Teacher:
    def __init__(self, desk):
        self.desk, self.lines, self.questions = desk, [], ()
        self.course = CourseModel(system="Moodle", students=("11", "12"), work={"11": Work(), "12": Work()})

    def topics(self, *edits, **options):
        """Grade, with these replacements in the roster, and return the topics of the list."""
        self.course.write(Random(1))
        for old, new in edits:
            Path("roster.csv").write_bytes(
                Path("roster.csv").read_bytes().replace(old.encode(), new.encode())
            )
        Path("decisions.yaml").write_text("\n".join(self.lines))
        self.questions = self.desk.grade(**options).to_decide
        return [question.topic for question in self.questions]

    def paste(self, choice):
        self.lines += self.questions[0].choices[choice].lines


@pytest.fixture
def teacher(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Teacher(Desk(monkeypatch))


@pytest.mark.parametrize(("choice", "points"), [(0, 0), (-1, 40)])
def test_a_pasted_zero_is_about_one_submission_even_in_another_folder(teacher, choice, points):
    teacher.course.work["11"] = Work("broken")
    assert teacher.topics(out=Path("first")) == ["no-grade"]
    teacher.paste(0)
    teacher.course.work["11"] = Work()
    assert (teacher.topics(), upload()["11"]) == (["changed"], 40)
    teacher.paste(choice)
    assert (teacher.topics(), upload()["11"]) == ([], points)


def test_a_line_without_a_stamp_still_counts_but_is_asked_about_after_each_change(teacher):
    teacher.lines = ["11: {minus: 25%}"]
    assert teacher.topics() == []
    for version in (1, 2):
        teacher.course.work["11"] = Work(version=version)
        assert teacher.topics() == teacher.topics() == ["changed"]
        assert (
            "`minus: 25%` no longer applies, delete it in decisions.yaml, line 1" in teacher.questions[0].text
        )
        teacher.paste(-1)
        assert (teacher.topics(), upload()["11"]) == ([], 30)


def test_what_tools_leave_in_a_submission_changes_no_stamp(tmp_path):
    def stamp(*names):
        write(tmp_path, dict.fromkeys(names, "text"))
        return files_stamp(submission_at(tmp_path, "ada"))

    first = stamp("raft.py")
    assert stamp(".git/FETCH_HEAD", "__pycache__/raft.pyc", ".raftkit/runs", "env/pyvenv.cfg") == first
    assert stamp("report.txt") != first


def test_a_stamp_opens_no_link_and_nothing_beyond_the_limit(monkeypatch):
    monkeypatch.setattr("raftkit.commands.grade.people.decision_record.MOST_BYTES", 4)
    files = (
        PackedFile("a.py", pytest.fail, is_link=True),
        PackedFile("raft.py", lambda: BytesIO(b"code"), 4),
        PackedFile("video.mp4", pytest.fail, 1),
    )
    assert files_stamp(Submission(people=(), attempts=(Attempt(name="", files=files),)))


def test_a_join_remembers_what_the_others_have_decided_about(teacher):
    teacher.lines = ["11: {points: 3}"]
    teacher.topics(out=Path("theirs"))
    teacher.course.work["11"] = Work(version=1)
    assert teacher.topics(join=(Path("theirs"),)) == ["changed"]


@pytest.mark.parametrize("who", ["11", "whole class"])
def test_a_checked_question_comes_back_with_a_new_submission(teacher, who):
    teacher.course.work["11"], teacher.lines = Work("broken"), [f"{who}: {{checked: no-grade}}"]
    assert teacher.topics() == []
    teacher.course.work["11"] = Work("broken", version=1)
    assert teacher.topics() == ["no-grade"]


def test_new_work_of_a_member_is_not_set_aside_in_silence(teacher):
    teacher.lines = ["11: {group: [12]}"]
    assert teacher.topics() == []
    teacher.course.work["12"] = Work(version=1)
    assert teacher.topics() == ["changed"]
    del teacher.course.work["12"]
    assert teacher.topics() == []


def test_a_zero_for_no_submission_is_asked_about_when_the_student_joins_a_group(teacher):
    del teacher.course.work["12"]
    assert teacher.topics() == ["no-grade"]
    teacher.lines = ["12: {points: 0}", "11: {group: [12]}"]
    assert teacher.topics() == ["changed"]


def test_a_damaged_record_is_refused(teacher):
    teacher.topics()
    (OUT / "decided.json").write_text("[")
    with pytest.raises(GradeError, match="is damaged"):
        teacher.topics()


@pytest.mark.parametrize(
    ("lines", "points"),
    [
        (["12: {points: 0}", "11: {group: [12]}"], (40, 0)),
        (["11: {group: [12], late: 3}", "12: {checked: copy}"], (28, 28)),
        (["11: {group: [12]}", "Ann One: {minus: 2}", "12: {minus: 50%}"], (38, 18)),
        (["11:\n  late: 1", "11:\n  minus: 2"], (34, 40)),
    ],
)
def test_lines_add_up_in_any_order(teacher, lines, points):
    for order in permutations(lines):
        teacher.lines = order
        assert (teacher.topics(), upload()["11"], upload()["12"]) == ([], *points)


def test_rows_of_a_table_add_up_or_contradict_each_other(teacher):
    Path("decisions.csv").write_text("who,late,minus\n11,1,\n11,,2\n")
    assert (teacher.topics(), upload()["11"]) == ([], 34)
    Path("decisions.csv").write_text("who,points\n11,5\n\n11,6\n")
    with pytest.raises(SuiteError, match=r"also in decisions\.csv, line 2"):
        teacher.topics()


def test_groups_may_form_a_chain_and_partners_may_name_each_other(teacher):
    teacher.course.students += ("13",)
    teacher.course.work["12"] = Work("flaky")
    teacher.lines = ["11: {group: [13]}", "12: {group: [11]}"]
    assert (teacher.topics(), upload()) == ([], {"11": 25, "12": 25, "13": 25})
    teacher.lines = ["13: {group: [11]}", "11: {group: [13]}"]
    assert (teacher.topics(), upload()) == ([], {"11": 40, "12": 25, "13": 40})


@pytest.mark.parametrize(
    "lines",
    [
        ["11: {group: [12], late: 3}", "12: {late: 0}"],
        ["11: {group: [12]}", "12: {group: [11]}"],
        ["11: {group: [12], run: a.py}", "12: {run: b.py}"],
        ["11: {tests: {TestReElection2A: 1}}", "Ann One: {tests: {TestReElection3A: 2}}"],
    ],
)
def test_a_contradiction_is_refused_with_both_places(teacher, lines):
    for order in permutations(lines):
        teacher.lines = order
        with pytest.raises(SuiteError) as refused:
            teacher.topics()
        assert f"also in decisions.yaml, line {3 - refused.value.line}" in str(refused.value)


@pytest.mark.parametrize(
    ("fields", "topics"),
    [
        ("points: 9, minus: 1", ["unused"]),
        ("points: 40, late: 0", []),
        ("points: 0, late: 1", []),
        ("points: 41", ["bonus"]),
    ],
)
def test_points_by_hand_that_may_be_a_slip(teacher, fields, topics):
    teacher.lines = [f"11: {{{fields}}}"]
    assert teacher.topics() == topics


def test_an_excuse_in_canvas_stays_until_the_teacher_says_otherwise(teacher):
    teacher.course.system, teacher.course.marks = "Canvas", {"11": "EX"}
    teacher.lines = ["whole class: {checked: dates}"]
    assert teacher.topics() == ["mark"]
    assert upload() == upload(OUT / "canvas.csv") == {"12": 40}
    teacher.paste(0)
    assert (teacher.topics(), upload()) == ([], {"11": 40, "12": 40})


def test_a_grade_in_the_course_system_is_asked_about_unless_it_came_from_here(teacher):
    teacher.course.marks = {"11": "40,00", "12": "35.00"}
    assert (teacher.topics(), upload()) == (["mark"], {"11": 40})
    teacher.paste(0)
    teacher.lines.append("11: {minus: 1}")
    assert (teacher.topics(), upload()) == ([], {"11": 39})


@pytest.mark.parametrize(("word", "topics"), [("No", ["mark", "mark"]), ("Yes", [])])
def test_a_grade_that_moodle_has_locked(teacher, word, topics):
    column = "Maximum Grade", "Maximum Grade,Grade can be changed"
    assert teacher.topics(column, ("40.00", f"40.00,{word}")) == topics


@pytest.mark.parametrize("maximum", ['"100,00"', '"Fail\nPass"', '"1 000,00"', ""])
def test_another_maximum_or_an_unknown_one_is_asked_about_for_each_rubric(teacher, maximum):
    teacher.course.language, edit = "fr", ("40.00", maximum)
    assert teacher.topics(edit) == ["total"]
    teacher.paste(-1)
    assert teacher.topics(edit) == []
    teacher.course.second_points = 50
    assert teacher.topics(edit) == ["total"]


def test_no_import_file_of_an_earlier_session_is_left(teacher):
    teacher.topics()
    assert teacher.topics(("Grade", "Other")) == ["import"]
    assert not (OUT / "import.csv").exists()


@pytest.mark.parametrize("language", ["en", "fr", "unknown"])
@pytest.mark.parametrize(("hours", "offered"), [(-2, "late: 1"), (20, "late: 2")])
def test_late_days_that_moodle_does_not_confirm_cost_nothing_yet(teacher, language, hours, offered):
    teacher.course.language, teacher.course.deadline = language, "2026-09-24 11:59 -1200"
    teacher.course.work["11"] = Work(at=DUE + timedelta(hours=hours))
    assert (teacher.topics(), upload()["11"]) == (["late"], 40)
    assert offered in teacher.questions[0].choices[0].lines[0]


@pytest.mark.parametrize("language", ["en", "fr"])
def test_an_extension_is_that_of_one_member(teacher, language):
    course = teacher.course
    course.language, course.moodle_group, course.owner = language, ("11", "12"), {"12": "11"}
    course.work, course.extensions = {"11": Work(at=DUE + 1.5 * DAY)}, {"12": DUE + 3 * DAY}
    assert (teacher.topics(), upload()) == (["late"], {"11": 32, "12": 40})


@pytest.mark.parametrize(("hours", "topics"), [(-2, ["deadline"]), (-20, [])])
def test_a_time_zone_that_nothing_confirms(teacher, hours, topics):
    teacher.course.deadline += " +0200"
    teacher.course.work["11"] = Work(at=DUE + timedelta(hours=hours))
    assert teacher.topics(("Submitted for grading", "")) == topics
    assert teacher.topics() == []


@pytest.mark.parametrize(("due", "topics", "points"), [(3, ["late"], 40), (0, [], 32)])
def test_a_due_date_is_that_of_one_member(teacher, due, topics, points):
    teacher.course.work, teacher.course.due_dates = {"11": Work(at=DUE + 1.5 * DAY)}, {"12": DUE + due * DAY}
    teacher.lines = ["11: {group: [12]}"]
    assert (teacher.topics(), upload()) == (topics, {"11": 32, "12": points})


def test_the_choices_about_a_grade_in_the_course_system_say_which_one_stays(teacher):
    teacher.course.marks = {"12": "35.00"}
    teacher.topics()
    comments = [choice.comment for choice in teacher.questions[0].choices]
    assert comments == ["keep that grade: still 35", "replace that grade: 35 → 40 points"]


def test_the_effect_of_late_days_includes_the_other_deductions(teacher):
    teacher.course.system, teacher.lines = "Canvas", ["11: {minus: 5}"]
    teacher.course.work["11"] = Work(at=DUE + DAY)
    teacher.topics()
    assert [choice.effect for choice in teacher.questions[0].choices] == ["35 → 31 points", "still 35 points"]


def test_further_columns_of_a_table_are_named_and_decide_nothing(teacher):
    Path("decisions.csv").write_text("Section,who,minus,Test group,Notes\nA,11,2,x,seen\nB,12,,y,\n")
    assert (teacher.topics(), upload()) == (["unused"], {"11": 38, "12": 40})
    assert teacher.questions[0].text.endswith("Notes, Section, Test group")
    teacher.paste(0)
    assert teacher.topics() == []


def test_a_grading_of_1_3_0_keeps_its_points_apart_from_the_corrected_ones(teacher):
    OUT.mkdir()
    for file in STORED.iterdir():
        (OUT / file.name).write_text(file.read_text().replace("@SUITES@", str(suites_dir())))
    before = read_gradebook(OUT)
    assert ([one.points for one in before.students], before.to_decide) == ([0, 36, 24, 24], ())
    write_older_class(Work())
    for _ in range(2):
        book = teacher.desk.grade()
        assert [one.points for one in book.students] == [0, 40, 24, 11.5]
        assert [(each.topic, each.who) for each in book.to_decide] == [
            ("changed", "Ann One 11"),
            ("late", "Bo Two 12"),
        ]
