"""Reads and members: a server is named only if the trace shows a wrong step of its own."""

import pytest
from msgspec import structs
from stories import Story

from raftkit.model import Configuration
from raftkit.trace import MembersRead, ReadBegan, ReadEnded, RpcReplied


def forwarded(story: Story, index: int) -> Story:
    """S2 asks its leader S1 for the index of a read, and allows the read at index 0."""
    story.add(ReadBegan(story.now, 2, 1))
    story.answer(story.reply(story.deliver(story.send(2, 1, "ask_index", term=2)), term=2, index=index))
    story.add(ReadEnded(story.now, 2, 1, 0))
    return story


@pytest.mark.parametrize(
    ("entries", "given", "cause", "servers"),
    [([], 0, "no_commit_in_term", (1, 2)), ([(2, 12)], 0, "forwarded_read", (1, 2)), ([], 1, "forwarded_read", ())],
)  # fmt: skip
def test_a_forwarded_read_is_blamed_on_the_server_that_gave_its_index(entries, given, cause, servers) -> None:
    story = Story().append(0, 1, 1, (0, 0), [(1, 11)]).apply(0, 1, 11).append(1, 2, 2, (1, 1), entries)
    failure = forwarded(story, given).explained("StaleRead", servers=(2,), index=1)
    told = failure.explanation
    assert (told.cause, told.servers) == (cause, servers)
    assert (told.cause_line > 0 and type(story.events[told.cause_line - 1]) is RpcReplied) is bool(servers)
    assert told.broken_by.endswith("The read needed at least index 1")
    assert bool(failure.advice) is (cause == "no_commit_in_term")


def test_a_read_that_never_ends_has_its_beginning_as_the_step() -> None:
    story = Story().append(0, 1, 1, (0, 0))
    story.add(ReadBegan(story.now, 0, 1)).add(ReadEnded(story.now, 0, 1, 0)).add(
        began := ReadBegan(story.now, 0, 2)
    )
    told = story.wait(5000).append(0, 1, 1, (0, 0)).cause("ReadNeverEnds", servers=(0,))
    assert told.cause == "no_entry_in_term"
    assert story.events[told.cause_line - 1] is began


@pytest.mark.parametrize(("voter", "cause"), [(4, ""), (1, "voted_twice")])
def test_two_leaders_without_a_common_voter_are_no_matter_of_votes(voter: int, cause: str) -> None:
    story = Story(5)
    story.events[0] = structs.replace(story.events[0], voters=(0, 1, 2))
    for leader, other, voters in ((0, 1, (0, 1, 2)), (3, voter, (1, 3, 4))):
        story.add(MembersRead(story.now, leader, Configuration(voters), 0, True))
        story.ask(leader, other, 2, vote_granted=True).leads(leader, 2)
    failure = story.explained("ElectionSafetyViolated", servers=(0, 3), term=2)
    assert failure.explanation.cause == cause


def test_a_refused_vote_is_told_with_the_configuration_and_without_a_reason() -> None:
    """The voter may refuse because it is no voter, or because the candidate has another configuration."""
    story = Story()
    story.events[0] = structs.replace(story.events[0], voters=(0, 1))
    story.add(MembersRead(story.now, 2, Configuration((0, 1)), 0, True))
    failure = story.ask(0, 2, 2, (3, 1), vote_granted=False).explained("NoLeader")
    assert failure.explanation.cause == "non_voter_refuses_vote"
    assert failure.explanation.broken_by.endswith("for S0, whose log is up to date. It uses voters 0 1")
    assert "configuration" not in failure.advice
