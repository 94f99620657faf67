"""Promises that the disk does not hold are found by trying them, also where something was saved just before."""

from pathlib import Path

import pytest

from raftkit.model import Limits, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir


def run(
    implementation: str,
    *,
    test: str = "TestPersist12C",
    delays: bool = True,
    seed: int = 1,
    trace: Path | None = None,
):
    request = RunRequest(
        suite=str(suites_dir() / "2C.yaml"),
        test=test,
        implementation=implementation,
        seed=seed,
        limits=Limits(),
        mode=RunMode(delays=delays),
        trace_file="" if trace is None else str(trace),
    )
    return run_and_explain(request)


def test_a_voter_that_forgets_its_vote_is_convicted():
    """By what it does when it is started again from what it had saved."""
    result = run("impls/mutants/does_not_save_its_vote.py")
    assert result.failure is not None
    assert result.failure.kind == "VoteNotSaved"
    assert ", started from the state that was saved at that time, votes for" in result.failure.observed


IS_FREE = "self.voted_for in (None, args.candidate_id)"
READ = "base_index, base_term, entries = saved\n"


@pytest.mark.parametrize(
    ("old", "new", "summary", "advice"),
    [
        pytest.param(
            IS_FREE,
            "(not self.voted_for or self.voted_for == args.candidate_id)",
            "would vote for two servers in term",
            "a voted_for of 0 is a vote for server 0",
            id="server-0-is-no-vote",
        ),
        pytest.param(
            READ,
            f"{READ}            self.voted_for = None\n",
            "saves its vote in term 3, and loses it at a restart",
            "after a restart, voted_for must still be ",
            id="set-to-None-after-it-was-read",
        ),
        pytest.param(
            READ,
            f"{READ}            self.voted_for = self.voted_for or None\n",
            "saves its vote in term 4, and loses it at a restart",
            "after a restart, a voted_for of 0 is a vote for server 0",
            id="server-0-is-read-as-no-vote",
        ),
    ],
)
def test_a_vote_that_was_saved_and_does_not_count_is_not_called_unsaved(old, new, summary, advice, tmp_path):
    """Copies of the voter are asked again, with a restart and without."""
    text = Path("impls/reference/raft.py").read_text()
    assert old in text
    (tmp_path / "raft.py").write_text(text.replace(old, new, 1))
    failure = run(str(tmp_path / "raft.py"), trace=tmp_path / "trace.jsonl").failure
    assert failure is not None
    assert failure.kind == "VoteNotKept"
    assert summary in failure.summary
    assert failure.advice.startswith(advice)
    assert failure.explanation is not None
    assert failure.explanation.look == ""
    assert failure.explanation.moments[-1].line == failure.explanation.cause_line
    reply = failure.explanation.copy_reply
    assert reply is not None
    assert f"server {reply.server} " in failure.summary
    assert reply.text.endswith(f"S{reply.server} voted for S{reply.peer} too")
    assert ("restarted" in reply.text) == ("restart" in failure.summary)


def test_a_vote_that_may_be_unsaved_or_unread_is_not_called_unsaved(tmp_path):
    """Copies save it where the voter of the run did not. A voter that ignores its saved vote can look the same."""
    text = Path("impls/reference/raft.py").read_text()
    vote = "self.voted_for = args.candidate_id\n                "
    assert vote in text
    (tmp_path / "raft.py").write_text(text.replace(vote, f"{vote}if random.random() < 0.8: "))
    failure = run(str(tmp_path / "raft.py")).failure
    assert failure is not None
    assert failure.kind == "VoteNotKept"
    assert failure.advice.startswith("after a restart, voted_for must still be ")


@pytest.mark.parametrize("delays", [False, True])
def test_a_voter_that_saves_its_vote_passes(delays):
    """It refuses whoever else stands in that term."""
    assert run("impls/reference", delays=delays).verdict is Verdict.PASSED


def test_a_follower_that_saves_before_it_appends_is_convicted():
    """Each of its saves is there in time, and holds all but what it acknowledges."""
    result = run("impls/mutants/saves_before_it_appends.py", test="TestPersist32C")
    assert result.failure is not None
    assert result.failure.kind == "EntriesNotSaved"
    assert "refuses the entries after index" in result.failure.observed


def with_numbers_as_votes(folder: Path, reply: str, yes: str, after_reading: str = "pass") -> str:
    text = Path("impls/reference/raft.py").read_text()
    for old, new in (
        ("vote_granted: bool", "vote_granted: int"),
        ("and reply.vote_granted:", f"and reply.vote_granted == {yes}:"),
        ("RequestVoteReply(self.current_term, is_granted)", f"RequestVoteReply(self.current_term, {reply})"),
        (READ, f"{READ}            {after_reading}\n"),
    ):
        assert old in text
        text = text.replace(old, new)
    (folder / "raft.py").write_text(text)
    return str(folder / "raft.py")


@pytest.mark.slow
def test_a_vote_that_names_server_1_as_its_holder_is_no_yes_for_another(tmp_path):
    raft = with_numbers_as_votes(tmp_path, "-1 if self.voted_for is None else self.voted_for", "self._me")
    results = [run(raft, test="TestPersist22C", seed=seed) for seed in range(1, 5)]
    assert [result.reason for result in results] == [""] * 4


@pytest.mark.slow
def test_a_forgotten_vote_is_found_where_1_means_yes(tmp_path):
    failure = run(with_numbers_as_votes(tmp_path, "int(is_granted)", "1", "self.voted_for = None")).failure
    assert failure is not None
    assert (failure.kind, failure.variant) == ("VoteNotKept", "not_read")
