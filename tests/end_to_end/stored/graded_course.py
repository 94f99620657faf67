"""The small course of which each release has left a finished grading in ``vN/graded``.

To make that of a release, run ``python graded_course.py N RAFTKIT`` with the command of a checkout of that release.
Evidence and pages are not stored; ``v12/lab/finished`` has them.
"""

import re
import shutil
import subprocess
import sys
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory

STORED = Path(__file__).resolve().parent
SIMULATOR_OF_RELEASE = {1: 1, 2: 2, 3: 3, 4: 3, 5: 3, 6: 3, 7: 4, 8: 5, 9: 6, 10: 7, 11: 8, 12: 9}
FIRST_WITH_DECISIONS, FIRST_WITH_SOLUTION, FIRST_WITH_SCHEDULE = 2, 5, 7
GRADE = ("grade", "class", "--rubric", "rubric.yaml", "--out", "grades", "-j", "1")
FILES = ("asked.json", "decided.json", "grades.json", "journal.jsonl", "trials.json")
RUBRIC = """\
title: A small class
seeds: 1
parts:
  TestInitialElection2A: 10
  small: {suite: class.yaml, points: 20, tests: {TestAgrees: 0}}
"""
DECISIONS = """\
ada: {late: 2}
bob: {tests: {TestLeads: 4}, minus: 1, reason: looked at it}
dan: {points: 3, reason: a report without code}
"""


def write_course(release: int) -> None:
    """Write it into the current folder. Ada has an empty folder, Bob fails, and Dan has a syntax error."""
    programs = STORED / "v1/lab"
    shutil.copy(programs / "class.yaml", "class.yaml")
    for name, program in {
        "ada": "reference.py",
        "bob": "class/bob.py",
        "cy": "reference.py",
        "dan": "class/dan.py",
    }.items():
        Path("class", name).mkdir(parents=True)
        shutil.copy(programs / program, Path("class", name, "raft.py"))
    Path("class/ada/logs").mkdir()

    rubric = RUBRIC
    if release >= FIRST_WITH_DECISIONS:
        rubric += "late: 10%\n"
        Path("decisions.yaml").write_text(DECISIONS)
    if release >= FIRST_WITH_SOLUTION:
        rubric += "solution: class/ada\n"
    if release >= FIRST_WITH_SCHEDULE:
        rubric += f"schedule: {SIMULATOR_OF_RELEASE[release]}\n"
    Path("rubric.yaml").write_text(rubric)


def store(release: int, command: str) -> None:
    target = STORED / f"v{release}/graded"
    target.mkdir(exist_ok=True)
    with TemporaryDirectory() as folder, chdir(folder):
        write_course(release)
        subprocess.run([command, *GRADE], check=True)
        for file in filter(Path.exists, (Path("grades", name) for name in FILES)):
            text = file.read_text().replace(folder, "@LAB@")
            (target / file.name).write_text(re.sub(r'/[^"\s]*/suites(?=/)', "@SUITES@", text))


if __name__ == "__main__":
    store(int(sys.argv[1]), sys.argv[2])
