"""A finished grading, a shrunk suite and the reports of 1.7.0 (2b5bb052) still work."""

import json
from pathlib import Path

import pytest

SHRUNK = ("test", "small.yaml", "--impl", "counts_votes_not_voters.py", "--seed", "2", "-j", "1")


@pytest.fixture
def release():
    return "v12"


@pytest.mark.slow
@pytest.mark.usefixtures("same_go")
@pytest.mark.sandbox
def test_a_finished_grading_keeps_its_runs_and_decisions(raftkit):
    """One decision is beside the rubric, and one in the folder of the results."""
    files = [Path("finished", name) for name in ("journal.jsonl", "decisions.yaml", "grades.csv")]
    before = [file.read_text() for file in files]
    raftkit("grade", "class", "--rubric", "rubric.yaml", "--out", "finished", "-j", "1", "--resume")
    assert [file.read_text() for file in files] == before
    (student,) = json.loads(Path("finished/grades.json").read_text())["students"]
    assert student["points"] == 20
    assert list(Path("finished").glob("*.edited.csv")) == []


@pytest.mark.slow
def test_a_shrunk_suite_fails_as_it_did_and_its_reports_are_replaced(raftkit):
    (before,) = json.loads(Path("small.json").read_text())["tests"]
    old_junit = Path("small.xml").read_text()
    raftkit(*SHRUNK, "--json", "small.json", "--junit", "small.xml", code=1)
    (now,) = json.loads(Path("small.json").read_text())["tests"]
    assert (now["failure"]["kind"], now["trace_digest"]) == ("ElectedWithoutMajority", before["trace_digest"])
    assert now["trace_file"] != before["trace_file"]
    assert Path("small.xml").read_text() != old_junit
