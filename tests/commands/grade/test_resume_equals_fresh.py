"""After any history of changes and `--resume`, the results are those of one fresh grading of the last inputs.

RAFTKIT_HISTORIES=100..999 runs other histories.
"""

import json
import os
import re
import shutil
import zipfile
from contextlib import suppress
from pathlib import Path
from random import Random

import pytest
from changing_course import PEOPLE, TESTS, CodePool, Course, InterruptedPool, grade
from grade_fakes import Killed

FIRST, LAST = map(int, os.environ.get("RAFTKIT_HISTORIES", "1..6").split(".."))
STEPS = 7
CODES = ("good", "flaky", "flaky too", "unsafe", "slow", "idle", "refused")
TIME_OF_EXPORT = re.compile(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d \+0000")


def change(course, random):
    student = random.choice(list(PEOPLE))
    match random.choice(
        ("submit", "submit", "remove", "rename", "rubric", "rubric", "suite", "roster", "decide")
    ):
        case "submit":
            course.code[student] = random.choice(CODES)
        case "remove" if len(course.code) > 1:
            course.code.pop(student, None)
        case "rename" if course.system == "none":
            course.names[student] = random.choice((f"s{student}", PEOPLE[student], f"final{student}"))
            course.decided[student] = "claims"
        case "rubric":
            settings = {
                "tests": (TESTS, TESTS[:1]),
                "seeds": ("[1, 2]", "[2, 3]", "[3, 1]", "[3]", "5", "5"),
                "points_for": ("rate", "all"),
                "sees": ("all", "all", "verdict", "points", "nothing"),
                "cpu": ("90s", "5s"),
            }
            for name in random.sample(list(settings), 2):
                setattr(course, name, random.choice(settings[name]))
        case "suite":
            course.pause = "2s" if course.pause == "1s" else "1s"
        case "roster":
            course.has_roster, course.maximum = random.random() < 0.8, random.choice((20, 20, 20, 100))
            course.marks[student] = random.choice(("", "", "3.21", "EX"))
            course.roster[student] = random.choice((PEOPLE[student], f"{PEOPLE[student]} Junior"))
            if len(course.roster) > 2 and random.random() < 0.3:
                del course.roster[student]
        case "decide":
            # Without `overwrite`, raftkit remembers a higher export for a student who is now absent, and asks.
            points = "points: 7, overwrite: true"
            course.decided[student] = random.choice((points, "minus: 2", "late: 1", "overwrite: true"))


def results_in(out):
    """Return the tables, the reports and the gradebook, less what raftkit remembers about older decisions."""
    files = [*out.glob("*.csv"), *(path for path in out.glob("students/**/*") if path.is_file())]
    found = {str(file.relative_to(out)): TIME_OF_EXPORT.sub("", file.read_text()) for file in files}
    if (out / "feedback.zip").exists():
        with zipfile.ZipFile(out / "feedback.zip") as archive:
            found["feedback.zip"] = {name: archive.read(name) for name in archive.namelist()}
    book = json.loads((out / "grades.json").read_text())
    book["to_decide"] = [question for question in book["to_decide"] if question["topic"] != "changed"]
    return found | {"grades.json": book, "folders": sorted(path.name for path in out.glob("students/*"))}


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_a_resumed_grading_equals_a_fresh_one(seed, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    random = Random(seed)
    course = Course(system=("none", "Canvas", "Moodle")[seed % 3])
    course.code = {student: random.choice(CODES) for student in random.sample(list(PEOPLE), 2)}
    resumed, fresh = Path("grades"), Path("fresh")
    for step in range(STEPS):
        for _ in range(3):
            change(course, random)
        course.write()
        if step < STEPS - 1 and random.random() < 0.2:
            with suppress(Killed):
                grade(
                    monkeypatch, resumed, random.choice((CodePool, InterruptedPool))(most=random.randrange(6))
                )
            continue
        shutil.rmtree(fresh, ignore_errors=True)
        codes = [grade(monkeypatch, out, CodePool()) for out in (resumed, fresh)]
        assert codes[0] == codes[1]
        assert results_in(resumed) == results_in(fresh), (step, course)
    again = CodePool()
    grade(monkeypatch, resumed, again)
    assert again.made == []
    assert [path.name for path in resumed.glob("*edited*")] == []
