"""The oracles follow entries that are packed, fetched, or mixed with a leader's own."""

from contextlib import nullcontext

import pytest
from history import History, judge, show

from raftkit.errors import RunFailed
from raftkit.oracles.leader_completeness import LeaderCompleteness
from raftkit.oracles.must_happen._sound_designs import FetchingFollowers


@pytest.mark.parametrize(
    ("asked", "answered", "fetches"),
    [([], [7], True), ([], b"7", True), (b"7", b"ok", False), ([], [], False)],
    ids=["plain reply", "packed reply", "packed request", "in no message"],
)
def test_followers_fetch_if_only_replies_have_carried_the_command(asked, answered, fetches):
    history, followers = History(), FetchingFollowers()
    history.reply(history.send(1, 0, "exchange", data=asked), data=answered)
    show(followers, history.apply(1, 1, 7).events)
    assert followers.is_shown is fetches


def test_a_command_that_was_sent_before_the_first_no_op_must_not_be_lost_either():
    def next_leader_sends(entry):
        history = History().append(0, 1, term=1, entries=[(1, "a")])
        history.append(0, 1, term=2, prev=(1, 1), entries=[(2, None)]).apply(0, 1, "a")
        return history.append(2, 1, term=3, entries=[entry])

    judge(LeaderCompleteness(), next_leader_sends((1, "a")))
    with pytest.raises(RunFailed) as lost:
        judge(LeaderCompleteness(), next_leader_sends((3, "b")))
    assert (lost.value.failure.kind, lost.value.failure.index) == ("LeaderCompletenessViolated", 1)


@pytest.mark.parametrize(("command", "is_lost"), [(101, False), (102, True)])
def test_a_command_is_found_behind_a_no_op_with_a_placeholder(command, is_lost):
    history = History().append(0, 1, 1, (0, 0), [(1, -1), (1, 101)]).apply(0, 1, 101)
    history.send_append(2, 1, 2, (1, 1), [(1 + is_lost, command)])
    with pytest.raises(RunFailed, match="LeaderCompletenessViolated") if is_lost else nullcontext():
        judge(LeaderCompleteness(), history)
