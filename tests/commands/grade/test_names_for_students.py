"""The name by which a student repeats a graded test has no folder of the teacher's machine."""

from types import SimpleNamespace

import pytest

from raftkit.commands.grade.scoring import command
from raftkit.suite import suites_dir


@pytest.mark.parametrize(
    ("suite", "name"),
    [(str(suites_dir() / "2A.yaml"), "2A::TestA"), ("/teacher/ours.yaml", "ours.yaml::TestA")],
    ids=["included", "own"],
)
def test_an_included_suite_goes_by_its_name_and_another_by_its_file(suite, name):
    planned = SimpleNamespace(suite=suite, id="TestA", command=f"{suite}::TestA")
    assert command(SimpleNamespace(test=planned)) == name
