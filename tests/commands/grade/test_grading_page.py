"""The guide and the reference on grading: their rubrics are rubrics, and their options exist."""

import re
from pathlib import Path

import pytest
from typer.testing import CliRunner

from raftkit.cli import app
from raftkit.commands.grade.gradebook import Visibility
from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission

DOCS = Path(__file__).parents[3] / "docs"
PAGE = (DOCS / "guides/teacher.md").read_text() + (DOCS / "reference/grading.md").read_text()
RUBRICS = re.findall(r"```yaml\n(title:.*?)```", PAGE, re.DOTALL)
(DECISIONS,) = re.findall(r"```yaml\n(1003.*?)```", PAGE, re.DOTALL)
MINE = "part: mine\ntests:\n  TestMine: {servers: 3, steps: [check_one_leader]}\n"


@pytest.mark.parametrize("text", RUBRICS)
def test_its_rubrics_are_read(tmp_path: Path, text: str) -> None:
    """All points are given to tests."""
    (tmp_path / "my_suite.yaml").write_text(MINE)
    (tmp_path / "rubric.yaml").write_text(text)
    rubric = load_rubric(tmp_path / "rubric.yaml")
    assert sum(test.points for test in rubric.tests) == rubric.max_points == 100


def test_its_decisions_are_read(tmp_path: Path) -> None:
    """Each line is one."""
    (tmp_path / "decisions.yaml").write_text(DECISIONS)
    names = ("1003", "1001", "1002", "s-four", "s-five", "s-six", "s-seven", "s-eight", "s-nine")
    people = [
        Submission(people=(Person(name=name, key=name),), attempts=(Attempt(name=f"{name}.zip"),))
        for name in names
    ]
    applied = Decisions(tmp_path / "decisions.yaml").applied(people, ["TestBackup2B"])
    assert [len(one.people) for one in applied] == [1, 1, 1, 1, 1, 1, 3]


def test_its_options_are_the_commands() -> None:
    """And what a student may see has the code's own words."""
    known = CliRunner().invoke(app, ["grade", "--help"]).output
    commands = [line for line in PAGE.splitlines() if line.startswith("raftkit grade")]
    assert {option for line in commands for option in re.findall(r"--\w+", line)} <= set(
        re.findall(r"--\w+", known)
    )
    assert re.findall(r"^\| `(\w+)` \| .*(?:points|nothing)", PAGE, re.MULTILINE) == [
        sees.value for sees in Visibility
    ]
