"""What a run has found reaches every output."""

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

from raftkit.model import Verdict
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.run_warnings import MOST_WARNINGS, TOO_MANY, RunWarnings


@pytest.mark.slow
def test_junit_has_the_name_and_the_message_that_pytest_gives(lab, raftkit):
    lab("return dict(verdict=Verdict.FAILED, reason='no', failure=Failure(kind='NoLeader', summary='no'))")
    raftkit("test", "2A.yaml::TestFirst2A", "--impl", "raft.py", "--junit", "r.xml")
    root = ElementTree.parse("r.xml").getroot()
    (failure,) = root.iter("failure")
    assert (root.get("name"), failure.get("message")) == ("pytest tests", failure.text)


@pytest.mark.slow
def test_stress_shows_each_warning_once_also_after_a_resume(lab, raftkit):
    lab("return dict(warnings=(f'a handler has raised in term {request.seed}',) * (request.seed < 3))")
    for arguments in ("2A.yaml --impl raft.py --seed 1 -n 2", "--resume -n 3"):
        done = raftkit("stress", *arguments.split(), "-j", "1", "--json", "r.json")
        assert (done.returncode, done.stdout.count("warning: a handler has raised")) == (0, 1)
        assert json.loads(Path("r.json").read_text())["warnings"] == ["a handler has raised in term 1"]


def test_a_batch_says_when_it_has_too_many_warnings():
    warnings, texts = RunWarnings(), [f"at node.py:{line}" for line in range(MOST_WARNINGS + 2)]
    shown = [
        warnings.add(Entry(test="TestA", seed=1, verdict=Verdict.PASSED, warnings=(text, texts[0])))
        for text in texts
    ]
    assert shown == [*([text] for text in texts[:MOST_WARNINGS]), [TOO_MANY], []]
