"""What watched rules read in a request, beyond what finders read."""

import pytest
from stories import Story

from raftkit.trace import RpcSent
from raftkit.trace.calls import PaperCall
from raftkit.trace.history import RunHistory


def read(method, **args):
    return RunHistory(
        [RpcSent(at_ns=1, call=1, source=0, target=1, method=method, args=args, bytes=1)]
    ).calls[0]


def test_the_name_of_a_place_may_have_a_prefix():
    call = read("RequestVote", Term=3, CandidateId=0, CandidateLastLogIndex=7, CandidateLastLogTerm=2)
    assert (call.named_index, call.named_term) == (7, 2)


@pytest.mark.parametrize("is_done", [False, True])
def test_only_the_last_piece_of_a_snapshot_is_judged(is_done):
    call = read("InstallSnapshot", Term=3, LastIncludedIndex=9, LastIncludedTerm=2, Offset=0, Done=is_done)
    assert (isinstance(call, PaperCall), call.last_index) == (is_done, 9)


@pytest.mark.parametrize(("reply", "index"), [({}, 5), ({"MatchIndex": 2}, 2), ({"ConflictIndex": 2}, 5)])
def test_a_match_index_below_the_request_is_what_the_follower_acknowledges(reply, index):
    call = read("AppendEntries", Term=3, PrevLogIndex=5, PrevLogTerm=2, Entries=[], LeaderCommit=0)
    assert call.acknowledged_by({"Term": 3, "Success": True, **reply}) == index


@pytest.mark.parametrize(
    ("votes", "accepted"),
    [((1, 0, 1), [True, False, True]), ((0, 1), [None, True]), ((0, -1, 2), [None, None, None])],
)
def test_a_number_is_a_yes_or_no_only_if_that_is_its_only_reading(votes, accepted):
    """Server 0 asks first. A 1 for it cannot name the server that has the vote, so it shows that 1 means yes."""
    story = Story(servers=4)
    for candidate, vote in enumerate(votes):
        story.vote(candidate, 3, candidate + 1, granted=vote)
    assert [call.is_accepted for call in RunHistory(story.events).calls] == accepted
