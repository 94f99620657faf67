"""Points and reports reach the people who did the work, in downloads as Moodle and Canvas write them."""

import csv
import json
import re
import zipfile
from pathlib import Path
from random import Random

import pytest
from grade_fakes import FakePool

from raftkit.cli.commands import run
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.submissions.submission import Person, Submission

RAFT = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
WORKSHEET = (
    "Identifier,Full name,Group,Grade,Maximum Grade,Last modified (grade),Feedback comments\n"
    "Participant 7,Ann Idle,Team Idle,,10.00,-,\n"
    "Participant 21,Bo Red,R&D_1,,10.00,-,old\n"
    "Participant 22,Cy Red,R&D_1,,10.00,-,\n"
    "Participant 23,Di Alone,Default group,,10.00,-,\n"
)
GROUPS = ("Ramp;D 1_7_assignsubmission_file/raft.py", "Default group_assignsubmission_file/raft.py")
GRADEBOOK = (
    "First name,Last name,ID number,Assignment: Lab 1 (Real),Assignment: Lab 2 (Real)\n"
    "Jane,Doe,12,3,-\nRick,Roe,11,4,-\nAnn,Idle,13,5,-\n"
)
CANVAS = (
    "Student,ID,SIS Login ID,Section,Notes,Lab 1 (1),Lab 2 (2)\n    Points Possible,,,,,5,10\n"
    '"Doe, Jane",11,jane,A,ill,3,\n"Roe, Rick",12,rick,A,,,\n'
)


class Course:
    """A folder in which `raftkit grade` runs; every run passes."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.out = folder, folder / "grades"
        (folder / "rubric.yaml").write_text("title: Lab 2\nseeds: 1\nparts: {TestInitialElection2A: 10}\n")

    def grade(self, files: tuple[str, ...], roster: str = "", decisions: str = "") -> int:
        with zipfile.ZipFile(self.folder / "download.zip", "w") as archive:
            for name in files:
                archive.writestr(name, RAFT)
        for name, text in (("roster.csv", roster), ("decisions.yaml", decisions)):
            if text:
                (self.folder / name).write_text(text)
        options = ["--rubric", str(self.folder / "rubric.yaml"), "--out", str(self.out), "--trust"]
        return run(["grade", str(self.folder / "download.zip"), *options, *["--resume"] * self.out.exists()])

    def cells(self, file: str, *columns: str) -> list[tuple[str, ...]]:
        rows = csv.DictReader((self.out / file).read_text().splitlines())
        return [tuple(row[column] for column in columns) for row in rows]

    def students(self) -> list[str]:
        return [one["student"] for one in json.loads((self.out / "grades.json").read_text())["students"]]


@pytest.fixture
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Course:
    monkeypatch.setattr(
        "raftkit.commands.grade.session.open_pool", lambda make_worker, jobs, dask: FakePool()
    )
    return Course(tmp_path)


def test_the_number_of_a_moodle_group_is_no_participant(course: Course) -> None:
    """The members get the points and the report. Moodle hands out reports by the number in a folder's name."""
    assert course.grade(GROUPS, WORKSHEET) == 3
    members = [(f"Participant {number}", "10") for number in (21, 22, 23)]
    assert course.cells("import.csv", "Identifier", "Grade") == members
    assert course.cells("moodle.csv", "Identifier", "Grade") == members
    assert "Feedback comments" not in (course.out / "import.csv").read_text()
    with zipfile.ZipFile(course.out / "feedback.zip") as reports:
        assert [name.split("_")[1] for name in reports.namelist()] == ["21", "22", "23"]


def test_a_decision_about_a_group_applies_to_its_members(course: Course) -> None:
    """A number means the participant who has it."""
    assert course.grade(GROUPS, WORKSHEET, "R&D_1: {minus: 2}\n7: {points: 0}\n") == 0
    assert course.cells("import.csv", "Grade") == [("0",), ("8",), ("8",), ("10",)]


def test_a_number_with_another_name_gives_no_grade_until_it_is_decided(
    course: Course, capsys: pytest.CaptureFixture[str]
) -> None:
    """Here the worksheet has no groups. The message has the decision to write."""
    files, roster = ("Red_7_assignsubmission_file/raft.py",), WORKSHEET.replace("Group", "Other")
    assert course.grade(files, roster) == 3
    said = capsys.readouterr().out
    assert "the number 7 belongs to Ann Idle in roster.csv" in said
    assert "\n# Red: {group: [21]}\n" in (course.out / "decisions.yaml").read_text()
    assert course.cells("import.csv", "Grade") == course.cells("moodle.csv", "Grade") == []
    assert not (course.out / "feedback.zip").exists()
    assert not [file for file in course.out.glob("students/Red*/*") if "Ann Idle" in file.read_text()]
    course.grade(files, roster, "Red-7: {group: [Bo Red]}\n")
    for file in ("import.csv", "moodle.csv"):
        assert course.cells(file, "Identifier", "Grade") == [("Participant 21", "10")]


@pytest.mark.parametrize("name", ["Bo Red", "Ramp;D 1-Bo Red", "Participant", "Red, Bo"])
def test_a_participant_is_found_under_the_names_that_moodle_writes(course: Course, name: str) -> None:
    """Older versions put the group before the name, and hidden names are a word."""
    course.grade((f"{name}_21_assignsubmission_file_/raft.py",), WORKSHEET)
    assert course.cells("import.csv", "Identifier", "Grade") == [("Participant 21", "10")]


def test_id_numbers_of_moodles_gradebook_are_not_those_of_participants(course: Course) -> None:
    """They neither find a person, nor get into moodle.csv; a folder that is not in the roster is left out."""
    files = tuple(
        f"{name}_assignsubmission_file/raft.py" for name in ("Jane Doe_11", "Rick Roe_12", "Team_5")
    )
    course.grade(files, GRADEBOOK, "Jane Doe: {minus: 1}\n13: {points: 0}\n")
    points = course.cells("import.csv", "First name", "Assignment: Lab 2 (Real)")
    assert points == [("Jane", "9"), ("Rick", "10"), ("Ann", "0")]
    assert course.cells("moodle.csv", "Identifier", "Grade") == [
        ("Participant 11", "9"),
        ("Participant 12", "10"),
    ]


def test_moodle_without_a_roster_warns_about_groups(
    course: Course, capsys: pytest.CaptureFixture[str]
) -> None:
    """The download alone does not say whether a name is that of a group."""
    warning = "who has submitted in a group"
    course.grade(GROUPS)
    assert warning in capsys.readouterr().out
    course.grade(GROUPS, WORKSHEET)
    assert warning not in capsys.readouterr().out


def test_canvas_gets_only_people_and_this_lab(course: Course, capsys: pytest.CaptureFixture[str]) -> None:
    """A group's files have the number of one member."""
    assert course.grade(("doejane_11_5_raft.py", "group1_12_6_raft.py"), CANVAS) == 0
    assert (course.out / "import.csv").read_text() == (
        'Student,ID,SIS Login ID,Section,Lab 2 (2)\n    Points Possible,,,,10\n"Doe, Jane",11,jane,A,10\n'
        '"Roe, Rick",12,rick,A,10\n'
    )
    assert capsys.readouterr().out.count("which may be a group") == 1


def test_an_export_whose_columns_were_moved_is_still_recognized(course: Course) -> None:
    """Also with headings in capitals, and a sum below."""
    rows = [
        row[::-1] for row in csv.reader([*WORKSHEET.replace("Group", "GROUP").splitlines(), "Total,,,,40,,"])
    ]
    course.grade(GROUPS[:1], "\n".join(map(",".join, rows)))
    assert course.cells("import.csv", "Identifier", "Grade") == [
        ("Participant 21", "10"),
        ("Participant 22", "10"),
    ]
    course.grade(("group1_12_6_raft.py",), "SECTION,ID,STUDENT,Lab 2 (2)\nA,12,Rick Roe,\n")
    assert course.cells("import.csv", "ID", "Lab 2 (2)") == [("12", "10")]


def test_anonymous_files_of_canvas_are_one_student_for_each_id(
    course: Course, capsys: pytest.CaptureFixture[str]
) -> None:
    """An ID of digits is no student's number, and the roster's people are not said to have submitted nothing."""
    files = ("anon_Qx7Ab_91_raft.py", "anon_Qx7Ab_92_notes.txt", "LATE_anon_12345_93_raft.py")
    assert course.grade(files, CANVAS) == 0
    assert course.students() == ["anon_12345", "anon_Qx7Ab"]
    assert course.cells("canvas.csv", "Student") == [("Points Possible",)]
    said = capsys.readouterr().out
    assert "Canvas has hidden the names" in said
    assert said.count("raft.py   late") == 1


@pytest.mark.slow
def test_no_numbers_give_somebody_the_work_of_another_name(tmp_path: Path) -> None:
    """Random numbers in the download and in the roster, for each kind of roster."""
    names = ["Ann One", "Bo Two", "Cy Three", "Di Four", "Ed Five"]
    for seed in range(200):
        rng = Random(seed)
        head, prefix = rng.choice((("Identifier,Full name", "Participant "), ("ID number,Name", "")))
        rows = [
            f"{prefix}{n},{name}"
            for n, name in zip(rng.sample(range(7), 4), rng.sample(names, 4), strict=True)
        ]
        (tmp_path / "roster.csv").write_text("\n".join([head, *rows]))
        people = zip(rng.sample(range(7), 3), rng.sample(names, 3), strict=True)
        download = [Submission(people=(Person(name=name, key=name, id=str(n)),)) for n, name in people]
        for one in Roster(tmp_path / "roster.csv").complete(download, rng.choice(("Moodle", "Gradescope"))):
            assert one.key not in names or one.student == one.key, seed


TEAMS = "Student,ID,Section,Lab 2 (2)\n    Points Possible,,,10\nJane Doe,1001,A,\nRick Roe,1002,A,\n"


@pytest.mark.parametrize(
    "file",
    [
        "team_1_1001_555_raft.py",
        "team_1_2_1001_555_raft.py",
        "team_1_LATE_1001_555_raft.py",
        "doejane_1001_555_2_raft.py",
    ],
)
def test_the_roster_decides_which_number_of_a_canvas_file_is_the_persons(
    course: Course, capsys: pytest.CaptureFixture[str], file: str
) -> None:
    assert course.grade((file, "team_1_1002_556_raft.py"), TEAMS) == 0
    assert course.cells("canvas.csv", "ID")[-2:] == [("1001",), ("1002",)]
    assert "was matched to" not in capsys.readouterr().out


@pytest.mark.parametrize(
    ("roster", "advice"), [("", "--roster"), (TEAMS + "Al One,1,A,\n", "rename the file")]
)
def test_a_canvas_file_that_fits_several_numbers_is_named(
    course: Course, capsys: pytest.CaptureFixture[str], roster: str, advice: str
) -> None:
    course.grade(("team_1_1001_555_raft.py", "roerick_LATE_1002_556_raft.py"), roster)
    assert re.search(
        f"team_1_1001_555_raft.py was matched to 1, not 1001; .*{advice}\n", capsys.readouterr().out
    )
