"""What is told when a cluster does not come back to work after a storm."""

import re

import pytest
from stories import replicated
from telling import BROKEN, MUTANTS, ROOT, in_order, told

from raftkit.explain.moments._servers import who_lacks_what
from raftkit.trace.history import RunHistory

SUITE = BROKEN / "2L.yaml"
PARTITIONS = ROOT / "suites" / "chaos" / "partitions.yaml"
WEDGED = MUTANTS / "wedges_at_a_failure.py"


@pytest.mark.slow
def test_a_server_that_does_not_catch_up(tmp_path):
    """The entry that it lacks, and what it was sent instead."""
    seen = told(tmp_path, WEDGED, "TestAbsence2L", suite=SUITE)
    assert "rule       Raft §5.3, §7: A leader keeps sending" in seen.console
    in_order(
        seen,
        "at index 2, term 1",
        "leader of term 1, says that index 2 is committed",
        "AppendEntries; after index 1; 45 without entries; none with index 2; 45 accepted",
    )
    assert seen.moment(" until the end: ").text.startswith("S2 → S0 ")
    assert seen.result.failure.explanation.cause == "entry_not_sent"


def test_what_a_server_applied_before_its_restart_is_not_denied():
    story = replicated()
    assert who_lacks_what(RunHistory(story.events))[0].text == "no server has applied anything"
    story.apply(0, 1, 11).restart(0)
    assert who_lacks_what(RunHistory(story.events))[0].text.endswith("since it started")


@pytest.mark.slow
def test_commands_that_nobody_commits(tmp_path):
    """All followers, the leader's last seconds."""
    seen = told(tmp_path, WEDGED, "TestCalm2L", 1, suite=SUITE)
    sent = [moment.text for moment in seen.moments if " until the end: " in moment.text]
    assert sorted(text[:7] for text in sent) == ["S4 → S0", "S4 → S1", "S4 → S2", "S4 → S3"]
    assert all("without entries; none with index 23" in text for text in sent)
    assert seen.moment("S4 accepted").text.endswith("at index 23, term 3")


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2])
def test_candidates_that_wait_longer_and_longer(tmp_path, seed):
    """The story of elections, as for any missing leader."""
    seen = told(tmp_path, MUTANTS / "waits_twice_as_long.py", "TestSilenceChaos", seed, suite=PARTITIONS)
    assert seen.result.failure.kind == "NoLeader"
    assert re.match(r"S\d became a candidate in term 5", seen.moments[-1].text)
    assert (seen.result.failure.explanation.cause, seen.result.failure.advice) == ("no_election", "")
