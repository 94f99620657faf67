"""The class of `begun_by_1_3_0/`. To make that folder anew, run this file with the Python of a checkout of 1.3.0."""

import os
from datetime import timedelta
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import pytest
from course_desk import OUT, Desk
from course_model import DUE, CourseModel, Work

from raftkit.suite import suites_dir

STORED = Path(__file__).resolve().parent / "begun_by_1_3_0"


def write_older_class(first_work):
    """The rubric's deadline is in another zone, and the group's line comes after a member's."""
    work = {"11": first_work, "12": Work(at=DUE - timedelta(hours=2)), "13": Work("flaky")}
    CourseModel(system="Moodle", work=work, deadline="2026-09-24 11:59 -1200").write(Random(1))
    Path("decisions.yaml").write_text(
        "11: {points: 0}\n14: {minus: 50%}\n13: {group: [14]}\n13: {minus: 1}\n"
    )


if __name__ == "__main__":
    with TemporaryDirectory() as folder, pytest.MonkeyPatch.context() as monkeypatch:
        os.chdir(folder)
        for kind in ("broken", "good"):
            write_older_class(Work(kind))
            Desk(monkeypatch).grade()
        for name in ("asked.json", "grades.json", "journal.jsonl"):
            (STORED / name).write_text((OUT / name).read_text().replace(str(suites_dir()), "@SUITES@"))
