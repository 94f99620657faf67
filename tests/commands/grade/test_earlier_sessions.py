"""What a session does with the reports and the evidence of earlier ones, and who has a row."""

import csv
import json
from pathlib import Path

import pytest
from changing_course import TESTS, CodePool, Course, grade

from raftkit.cli.commands import run
from raftkit.commands.grade.gradebook import read_gradebook

OUT = Path("grades")


@pytest.fixture
def regrade(tmp_path, monkeypatch):
    """A function that writes a course's files, grades them, and returns the runs that it has made."""
    monkeypatch.chdir(tmp_path)

    def grade_course(course, *decisions):
        course.write()
        if decisions:
            Path("decisions.yaml").write_text("\n".join(decisions))
        pool = CodePool()
        grade(monkeypatch, OUT, pool)
        return pool.made

    return grade_course


def rows():
    return list(csv.DictReader((OUT / "grades.csv").read_text().splitlines()))


def files_in(folder):
    return {str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("system", ["none", "Canvas", "Moodle"])
def test_a_report_has_the_same_folder_before_and_after_the_first_submission(regrade, system):
    course = Course(system, code={"11": "good"})
    for _ in range(2):
        regrade(course)
        folders = sorted(path.name for path in (OUT / "students").iterdir())
        assert (
            folders == [row["report_folder"] for row in rows()] == ["Ann-One_11", "Bo-Two_12", "Cy-Three_13"]
        )
        course.code["12"] = "good"


def test_the_last_columns_have_the_rosters_number_and_address(regrade):
    regrade(Course("Moodle", code={"11": "good"}))
    assert list(rows()[0].items())[-2:] == [("number", "11"), ("email", "s11@example.org")]


@pytest.mark.parametrize("system", ["none", "Canvas", "Moodle"])
def test_half_of_the_download_loses_no_run_and_no_evidence(regrade, system):
    whole = Course(system, code={"11": "good", "12": "flaky"})
    regrade(whole)
    evidence = files_in(OUT / "evidence")
    regrade(Course(system, code={"11": "good"}))
    assert files_in(OUT / "evidence") == evidence
    assert regrade(whole) == []


def test_a_student_who_goes_back_to_earlier_code_is_shown_its_failure(regrade):
    for code in ("flaky", "unsafe", "flaky"):
        regrade(Course("none", code={"11": code}, has_roster=False))
    assert {test.first_failure.failure.kind for test in read_gradebook(OUT).students[0].tests} == {"NoLeader"}


def test_a_test_that_was_edited_while_the_rubric_lacked_it_runs_again(regrade):
    for tests, pause in ((TESTS, "1s"), (TESTS[:1], "2s"), (TESTS, "2s")):
        made = regrade(Course("none", code={"11": "good"}, has_roster=False, tests=tests, pause=pause))
    assert [run[1:] for run in made if run[0] == "s11"] == [("TestSecond", 1), ("TestSecond", 2)]
    assert rows()[0]["points"] == "15"


def test_edited_and_added_files_among_the_reports_are_kept_elsewhere(regrade):
    course = Course("none", code={"11": "good", "12": "good"}, has_roster=False)
    regrade(course)
    written = files_in(OUT / "students")
    (OUT / "students/s11/report.html").write_text("with my remarks")
    (OUT / "students/s12/notes.txt").write_text("call her")
    (OUT / "students/.DS_Store").write_text("icons")
    regrade(course)
    assert files_in(OUT / "students") == written
    assert files_in(OUT / "edited-reports") >= {"s11/report.html", "s12/notes.txt"}
    assert (OUT / "edited-reports/s11/report.html").read_text() == "with my remarks"
    assert not (OUT / "edited-reports/s11/junit.xml").exists()


def test_the_import_file_goes_with_the_roster(regrade):
    regrade(Course("none", code={"11": "good"}))
    assert (OUT / "import.csv").exists()
    regrade(Course("none", code={"11": "good"}, has_roster=False))
    assert not (OUT / "import.csv").exists()


def test_a_claimed_submission_has_one_row_and_keeps_its_runs_and_its_decisions(regrade):
    course = Course("none", code={"11": "good"}, names={"11": "final"}, roster={"11": "Ann One"})
    regrade(course)
    claim = next(each for each in read_gradebook(OUT).to_decide if each.topic == "roster").choices[0]
    assert claim.effect == "no grade → 20 points for Ann One"
    assert regrade(course, *claim.lines, "final: {minus: 3}") == []
    assert [(row["student"], row["points"]) for row in rows()] == [("Ann One", "17")]
    assert [path.name for path in (OUT / "students").iterdir()] == ["Ann-One_11"]


@pytest.mark.parametrize(("line", "is_asked"), [("12: {late: 2}", False), ("12: {points: 0}", True)])
def test_only_points_can_have_been_decided_about_a_missing_submission(regrade, line, is_asked):
    regrade(Course("none", code={"11": "good"}))
    regrade(Course("none", code={"11": "good", "12": "flaky"}), line)
    assert any(each.topic == "changed" for each in read_gradebook(OUT).to_decide) is is_asked


def test_absent_students_are_not_counted_as_submissions(regrade, capsys, monkeypatch):
    Course("none", code={"11": "good"}).write()
    grade(monkeypatch, OUT, CodePool(), quiet=False)
    output = capsys.readouterr().out
    assert "1 submission, one folder or file for each student; 2 students submitted nothing" in output
    assert "3 submissions" not in output


def test_a_discarded_folder_passes_neither_its_lines_nor_its_name_on(regrade):
    course = Course(
        "none", code={"11": "good", "12": "flaky"}, names={"12": "stray"}, roster={"11": "Ann One"}
    )
    regrade(course, "11: {group: [stray]}", "stray: {points: 0}")
    assert [(row["student"], row["points"]) for row in rows()] == [("Ann One", "20")]
    assert "stray" not in (OUT / "students/Ann-One_11/report.html").read_text()


@pytest.mark.parametrize(("line", "points"), [("", ["20", ""]), ("s11_lab2: {group: [12]}", ["", "20"])])
def test_a_decision_overrules_the_row_that_a_files_name_suggests(regrade, line, points):
    roster = {"11": "Ann One", "12": "Bo Two"}
    regrade(Course("none", code={"11": "good"}, names={"11": "s11_lab2"}, roster=roster), line)
    assert [row["points"] for row in rows()] == points
    assert [each.notes for each in read_gradebook(OUT).students if each.points] == [
        ("submitted as s11_lab2",)
    ]


@pytest.mark.parametrize("line", ["s11_lab2: {points: 0}", "s11_lab2: {run: other.py}"])
@pytest.mark.parametrize("members", ["11", "11, s11_lab2"])
def test_a_claim_gives_a_second_folder_of_that_student_no_say(regrade, members, line):
    names = {"11": "s11_final", "12": "s11_lab2"}
    course = Course("none", code={"11": "good", "12": "flaky"}, names=names, roster={"11": "Ann One"})
    regrade(course, f"s11_final: {{group: [{members}]}}", line)
    assert rows()[0]["points"] == "20"


def test_a_chosen_attempt_of_an_absent_student_does_not_stop_the_grading(regrade):
    regrade(Course("none", code={"11": "good"}), "12: {attempt: s12.zip}")
    assert [row["points"] for row in rows()] == ["20", "", ""]


@pytest.mark.parametrize(
    ("line", "is_told"), [("", True), ("Lab_s11: {attempt: 2026-09-23-10-00-00}", False)]
)
def test_the_last_attempt_is_said_to_count_only_if_it_does(tmp_path, monkeypatch, line, is_told):
    monkeypatch.chdir(tmp_path)
    Course("none", has_roster=False).write()
    Path("decisions.yaml").write_text(line)
    Path("download").mkdir()
    for day in (23, 24):
        Path(f"download/Lab_s11_attempt_2026-09-{day}-10-00-00_raft.py").write_text("good")
    grade(monkeypatch, OUT, CodePool())
    assert any("the last of 2" in note for note in read_gradebook(OUT).students[0].notes) is is_told


def test_a_refused_autograder_leaves_no_old_results(tmp_path):
    results = tmp_path / "results.json"
    results.write_text(
        json.dumps({"score": 40, "output": "", "output_format": "text", "visibility": ""}, indent=2)
    )
    options = ["--rubric", str(tmp_path / "missing.yaml"), "--results", str(results)]
    assert run(["grade", "autograder", str(tmp_path), *options]) == 4
    assert not results.exists()
