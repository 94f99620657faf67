"""If messages leave open which configuration a server has, the oracles allow each one that is possible."""

import pytest
from history import History, judge
from msgspec.structs import replace

from raftkit.errors import RunFailed
from raftkit.model import Configuration
from raftkit.oracles import ElectedByMajority, LogMatching, MembersFromLog
from raftkit.trace import ChangeAnswered, ChangeAsked, MembersRead

THREE, FOUR = (0, 1, 2), (0, 1, 2, 3)
CHANGE = (1, {"voters": list(FOUR)})


def begun():
    """Server 0 leads term 1 with three voters, which all have its no-op."""
    history = History(servers=5)
    history.events[0] = replace(history.events[0], voters=THREE)
    return history.vote(0, 1, 1).append(0, 1, 1, entries=[(1, None)]).append(0, 2, 1, entries=[(1, None)])


def kind_of_failure(oracle, history):
    try:
        judge(oracle, history)
    except RunFailed as error:
        return error.failure.kind
    return None


def allowed_voters(history, server):
    allowed = []
    for voters in (THREE, FOUR, (0, 1)):
        history.add(MembersRead(history.now, server, Configuration(voters), history.now, True))
        if kind_of_failure(MembersFromLog(), history) is None:
            allowed.append(voters)
        history.events.pop()
    return allowed


@pytest.mark.parametrize(
    ("reply", "allowed"), [({"success": True}, [FOUR]), ({"success": False}, [THREE]), ({}, [THREE, FOUR])]
)
def test_a_reply_that_says_neither_yes_nor_no_leaves_a_change_open(reply, allowed):
    history = begun()
    history.reply(history.deliver(history.send_append(0, 1, 1, (1, 1), [CHANGE])), term=1, **reply)
    assert allowed_voters(history, 1) == allowed


def test_a_later_leader_may_have_replaced_a_change_before_its_acknowledgement_left():
    history = begun()
    slow = history.deliver(history.send_append(0, 1, 1, (1, 1), [CHANGE]))
    history.append(2, 1, 2, (1, 1), [(2, None)]).reply(slow, term=1, success=True)
    assert allowed_voters(history, 1) == [THREE, FOUR]


def test_a_change_that_was_sent_stays_in_the_log_although_it_is_then_refused():
    history = begun()
    history.add(ChangeAsked(history.now, 0, 1, Configuration(FOUR))).append(0, 1, 1, (1, 1), [CHANGE])
    history.add(ChangeAnswered(history.now, 0, Configuration(FOUR), False))
    assert allowed_voters(history, 0) == [FOUR]


@pytest.mark.parametrize(("voters", "kind"), [([2], "ElectedWithoutMajority"), ([2, 3], None)])
def test_a_candidate_that_names_no_last_entry_counts_by_what_it_has_acknowledged(voters, kind):
    history = begun().append(0, 1, 1, (1, 1), [CHANGE])
    for voter in voters:
        call = history.deliver(history.send(1, voter, "request_vote", term=2, candidate_id=1))
        history.answer(history.reply(call, term=2, vote_granted=True))
    assert kind_of_failure(ElectedByMajority(), history.leads(1, 2)) == kind


@pytest.mark.parametrize(("voters", "kind"), [([0], None), ([0, 1], "ImpossibleLog")])
def test_only_a_single_voter_can_have_led_a_term_without_any_message(voters, kind):
    history = begun().append(0, 1, 1, (1, 1), [(1, {"voters": voters})])
    history.append(0, 1, 3, (2, 1), [(2, "a")])
    assert kind_of_failure(LogMatching(), history) == kind
