"""The few events by which the report's answer tells a failure."""

import json
from pathlib import Path

import pytest
from telling import MUTANTS, told

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("mutant", "test", "violation", "message"),
    [
        # The heartbeat whose leader_commit a follower believed.
        ("believes_leader_commit", "TestRejoin2B", "applied", "append_entries"),
        # The second vote of a term, and the request for it.
        ("votes_twice", "TestReElection2A", "rpc_replied", "request_vote"),
    ],
)
def test_the_violation_and_its_message_are_among_them(
    mutant: str, test: str, violation: str, message: str, tmp_path: Path
) -> None:
    """Whatever else there is room for."""
    result = told(tmp_path, MUTANTS / f"{mutant}.py", test)
    explanation = result.result.failure.explanation  # type: ignore[union-attr]
    assert explanation is not None
    cause = json.loads(result.lines[explanation.cause_line - 1])
    assert cause["event"] == violation
    key = [json.loads(result.lines[line - 1]) for line in explanation.key_lines]
    assert cause in key
    assert explanation.copy_reply is None
    assert len(key) <= 8
    assert key == sorted(key, key=lambda event: event["at_ns"])
    server = cause.get("server", cause.get("target"))
    assert any(event.get("method") == message and event["target"] == server for event in key)


def test_an_election_that_nobody_wins_is_told_by_its_last_requests(tmp_path: Path) -> None:
    """The refusal is the wrong step, and its request is shown with it."""
    explanation = told(
        tmp_path, MUTANTS / "keeps_its_vote_over_terms.py", "TestReElection2A"
    ).result.failure.explanation  # type: ignore[union-attr]
    assert explanation is not None
    assert explanation.cause_line == explanation.key_lines[-1]
    lines = (tmp_path / "trace.jsonl").read_text().splitlines()
    events = [json.loads(lines[line - 1])["event"] for line in explanation.key_lines]
    assert "rpc_replied" in events
    assert "rpc_sent" in events


def test_what_a_follower_refuses_is_shown(tmp_path: Path) -> None:
    """The message that its leader sends again and again, and the refusal that it ignores."""
    result = told(tmp_path, MUTANTS / "next_index_only_grows.py", "TestFailAgree2B")
    explanation = result.result.failure.explanation  # type: ignore[union-attr]
    assert explanation is not None
    assert explanation.cause_line in explanation.key_lines
    key = [json.loads(result.lines[line - 1]) for line in explanation.key_lines]
    refused = next(
        event for event in key if event["event"] == "rpc_replied" and not event["reply"]["success"]
    )
    assert any(event["event"] == "rpc_sent" and event["call"] == refused["call"] for event in key)
