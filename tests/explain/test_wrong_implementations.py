"""Wrong implementations through the lab's suites: what their authors read on the console, and what the report holds."""

import re

import pytest
from telling import MUTANTS, WRONG, in_order, told

from raftkit.model import Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain


def test_an_answer_before_the_save(tmp_path):
    """The save that was missing, the restart that showed it, the entry that was lost."""
    seen = told(tmp_path, WRONG / "answers_before_saving.py", "TestPersist12C")

    assert seen.result.failure.kind == "AnsweredBeforeSaving"
    assert "rule       Raft §5.1, Figure 2 (persistent state): " in seen.console
    assert re.search(
        r"cause      S1 at t=0\.\d+s: it answered AppendEntries from S0 before it had persisted index 1\n",
        seen.console,
    )
    story = in_order(
        seen,
        "S0 accepted 11 at index 1, term 1",
        "S0 → S1  AppendEntries, term 1: index 1 (command 11, term 1)",
        "S1 → S0  acknowledged index 1, term 1, but persisted nothing before this reply",
        "S0 applied 11 at index 1",
        "S1 restarted after its crash at t=",
    )
    assert re.search(
        r"; its last save was at t=0\.\d+s \(\d+ bytes\)$",
        story[-1].text,
    )
    assert {moment.line for moment in story} <= seen.past


LEFT_DOWN = """
part: mini
tests:
  TestLeftDown:
    servers: 3
    steps:
      - agree: {command: 11, servers: all}
      - check_one_leader: {save: leader}
      - crash: leader + 1
      - sleep: 1s
"""


@pytest.mark.slow
def test_an_answer_before_the_save_of_a_server_that_never_came_back(tmp_path):
    """The crash takes the promise along, whether or not somebody restarts the server."""
    suite = tmp_path / "mini.yaml"
    suite.write_text(LEFT_DOWN)
    seen = told(tmp_path, WRONG / "answers_before_saving.py", "TestLeftDown", suite=suite)

    assert seen.result.failure.kind == "AnsweredBeforeSaving"
    assert seen.result.failure.where.step == "4"
    in_order(seen, "persisted nothing before this reply", "crashed; its last save was at t=")
    assert "before it had persisted index 1" in seen.console
    sound = run_and_explain(
        RunRequest(
            suite=str(suite), test="TestLeftDown", implementation=str(WRONG / "reference.py"), seed=1, limits=Limits()
        )
    )  # fmt: skip
    assert sound.failure is None


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_a_committed_entry_that_a_restart_forgot(tmp_path, seed):
    """Acknowledged, applied, forgotten at a restart, overwritten by a leader that had it once."""
    seen = told(tmp_path, MUTANTS / "forgets_its_log.py", "TestPersist12C", seed)

    assert seen.result.failure.kind == "LeaderCompletenessViolated"
    story = in_order(
        seen, "accepted 11 at index 1, term 1", "acknowledged index 1, term 1", "applied 11 at index 1", "restarted after its crash",
        "became a candidate in term 2, empty log", "granted the vote, term 2", "accepted 12 at index 1, term 2",
    )  # fmt: skip
    leader = story[-1].text.partition(" ")[0]
    assert re.search(
        rf"cause      {leader} at t=\S+s: it asked for votes with an empty log\. But {leader} had (acknowledged )?"
        r"index 1 of term 1 at t=\S+s\. It restarted at t=",
        seen.console,
    )


@pytest.mark.slow
def test_a_committed_entry_that_a_vote_gave_away(tmp_path):
    """A voter prefers a longer log of an earlier term. The run ends at that vote."""
    seen = told(tmp_path, MUTANTS / "compares_lengths_alone.py", "TestRejoin2B")

    assert re.search(
        r"cause      S(\d) at t=\S+s: in term \d, it voted for S(\d), which has a log that ends at index \d of "
        r"term 1\. But S\1 had (acknowledged )?index \d of term [23] at t=",
        seen.console,
    )
    story = in_order(
        seen,
        "applied 103 at index 2",
        "RequestVote, term 4, last entry: index 5 of term 1",
        "answered RequestVote: term 4, granted",
    )
    assert story[-1].line in seen.past


def test_a_commit_that_is_believed_without_the_entry(tmp_path):
    """The message from which the server took the commit, and behind which entry it came."""
    seen = told(tmp_path, MUTANTS / "believes_leader_commit.py", "TestRejoin2B")

    heard, applied = in_order(
        seen,
        "no entries, prev_log_index 2, prev_log_term 2, leader_commit 2",
        "S0 applied 102 at index 2",
    )
    assert "→ S0  AppendEntries" in heard.text
    assert seen.lines[applied.line].startswith('{"event":"test_ended"')


def test_two_leaders(tmp_path):
    """The one who was elected, and the one who never stood in that term."""
    seen = told(tmp_path, MUTANTS / "two_leaders.py", "TestReElection2A")

    assert re.search(
        r"cause      S1 at t=\S+s: it said that it is the leader of term 2, but had not asked for votes in that term\. ",
        seen.console,
    )
    elected, led, said = in_order(
        seen,
        "granted the vote, term 2",
        "S2 acted as leader of term 2",
        "S1 said that it is the leader of term 2",
    )
    assert elected.text.endswith("→ S2  granted the vote, term 2")
    assert {led.line, said.line} <= seen.past
    assert len(seen.past) < len(seen.lines)


def test_a_vote_that_a_restart_forgot(tmp_path):
    """Both votes, and the restart between them."""
    seen = told(tmp_path, MUTANTS / "forgets_everything.py", "TestPersist12C")

    assert seen.result.failure.kind == "VotedTwice"
    assert re.search(
        r"cause      S\d at t=\S+s: it voted for (itself|S\d) in term 1, but had voted for (itself|S\d) at t=\S+s\. "
        r"It restarted at t=\S+s\n",
        seen.console,
    )


@pytest.mark.slow
def test_a_deadlock_between_the_applier_and_the_service(tmp_path):
    """What the server did last, whose call never returned, and who has waited for it since."""
    seen = told(tmp_path, MUTANTS / "holds_lock_over_put.py", "TestSnapshotBasic2D")

    assert "rule       the lab's advice on locking: While a thread holds a lock" in seen.console
    applied, called, waits = in_order(
        seen, "applied ", "its service called snapshot(9, ...)", "arrived, but was never answered"
    )
    assert f"cause      {called.text[:2]}: it has done nothing since t=" in seen.console
    assert max(seen.past) == called.line, "what came later could not lead to it"
    assert applied.at_ns <= called.at_ns < waits.at_ns
    assert f"→ {called.text[:2]}  " in waits.text


@pytest.mark.slow
def test_an_election_that_comes_too_late(tmp_path):
    """Nobody stood within the lab's patience, and the story says how long that was."""
    seen = told(tmp_path, WRONG / "stands_late.py", "TestInitialElection2A")

    assert seen.result.failure.kind == "NoLeader"
    assert "rule       Raft §5.2: " in seen.console
    assert "raftkit has seen no new candidate" in seen.console
    assert seen.result.failure.explanation.cause == "slow_timers"
    assert "0.5 to 1 s" in seen.result.failure.advice


@pytest.mark.nightly
def test_a_flood_of_rpcs(tmp_path):
    """Who sends what to whom, how fast, and what makes it send again."""
    seen = told(tmp_path, MUTANTS / "calls_without_pause.py", "TestInitialElection2A")

    assert seen.result.failure.kind == "RpcFlood"
    assert re.search(r"hint       From t=\S+ on, S\d sent S\d [\d,]+ AppendEntries", seen.console)
    assert len(seen.moments) == 2
    for moment in seen.moments:
        assert re.fullmatch(
            r"S(\d) → S(?!\1)\d  until the end: [\d,]+ AppendEntries, [\d,]+ bytes; one every \d\.\d ms; "
            r"all without entries; [\d,]+ of them immediately after the previous call had ended",
            moment.text,
        )


@pytest.mark.slow
def test_too_many_rpcs(tmp_path):
    """The pace, where nothing but a timer drives it."""
    seen = told(tmp_path, WRONG / "hurries.py", "TestCount2B")

    assert seen.result.failure.kind == "TooManyRPCs"
    assert re.search(
        r"→ S\d  until the end: \d+ AppendEntries, [\d,]+ bytes; one every (9|10)\.\d ms; ",
        seen.moments[0].text,
    )
    assert "immediately after" not in seen.moments[0].text


@pytest.mark.slow
def test_an_exception_is_told_with_the_message_that_led_to_it(tmp_path):
    """The request whose handler raised, and what it carried."""
    seen = told(tmp_path, MUTANTS / "raises_in_a_handler.py", "TestFailAgree2B")

    assert re.search(
        r"→ S\d  AppendEntries, term \d: no entries, prev_log_index \d, prev_log_term \d, leader_commit \d; it arrived, but",
        seen.moments[-1].text,
    )


def test_a_snapshot_that_goes_back_in_time(tmp_path):
    """How far the service had come, and how far the snapshot reaches."""
    seen = told(tmp_path, MUTANTS / "goes_back_in_time.py", "TestSnapshotBasic2D")

    in_order(
        seen,
        "service made a snapshot up to index 9",
        "at index 10",
        "gave its service a snapshot up to index 9",
    )
