"""Each fact, shown by one short history and not shown by another of the same shape."""

import pytest

from raftkit.model import MS, Configuration, Quorum
from raftkit.oracles import FACTS, RequiredEvents, describe_fact, explain_fact
from raftkit.trace import (
    Applied,
    ChangeAnswered,
    ChangeAsked,
    Connected,
    Disconnected,
    FaultBegan,
    FaultEnded,
    MembersRead,
    NetworkChanged,
    OperationCalled,
    OperationReturned,
    ReadBegan,
    ReadEnded,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
    TestBegan,
)

BEGAN = TestBegan(0, 1, "T", "2X", 1, 3, "reliable", "plain")


TWO = Configuration((0, 1))


def after_request(*commands, before=1, commit=1, ms=200, term=1):
    """Server 0 sends the first commands, is asked for a change, and later sends them all."""

    def sends(at_ns, some):
        args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "leader_commit": commit}
        entries = [{"term": 1, "command": command} for command in some]
        return RpcSent(at_ns, 1, 0, 1, "append_entries", 0, args | {"entries": entries})

    offered = [accepted(0, 1, "x"), accepted(0, 2, "y")]
    return [*offered, sends(0, commands[:before]), ChangeAsked(0, 0, term, TWO), sends(ms * MS, commands)]


def first_entry(term, command):
    args = {
        "term": term,
        "prev_log_index": 0,
        "prev_log_term": 0,
        "entries": [{"term": term, "command": command}],
    }
    return RpcSent(1, term, 0, 1, "append_entries", 10, args)


def leads(server, term):
    return StateRead(1, server, term, True)


def follows(server, term):
    return StateRead(1, server, term, False)


def accepted(server, index, command, term=1):
    return Started(1, server, command, index, term, True)


def refused(server, index, command):
    return Started(1, server, command, index, 1, False)


def applied(server, index, command):
    return Applied(1, server, 1, index, command)


def heartbeat(source, target, term):
    return RpcSent(1, 9, source, target, "append_entries", 1, {"term": term})


def entries(term, *commands, at_ms=1):
    """Server 0 leads a term, and sends entries of it."""
    args = {"term": term, "prev_log_index": 0, "prev_log_term": 0}
    sent = [{"term": term, "command": command} for command in commands]
    return RpcSent(at_ms * MS, 9, 0, 1, "append_entries", 1, {**args, "entries": sent})


def stands(at_ms):
    """Server 1 asks for votes."""
    return RpcSent(at_ms * MS, 5, 1, 2, "request_vote", 1, {"term": 2, "candidate_id": 1})


def votes(voter, candidate):
    """An RPC by any name, and its reply: whatever they say, a vote may be in it."""
    return [RpcSent(1, 1, candidate, voter, "ask", 1, None), RpcAnswered(1, 1, candidate, voter, "ask")]


def lost(why):
    return RpcDropped(1, 1, 0, 1, "m", "request", why)


def cut(fault, *links):
    return FaultBegan(1, fault, "partition", "", 1, [], list(links))


ALONE = [(0, 1), (0, 2)]
"""What server 0 sends to the others."""

CALLED = OperationCalled(1, 0, 0, "put", "k", "v", "0")
CASES = {
    "write_acknowledged": (
        [CALLED, OperationReturned(2, 0, 0, "ok", "OK")],
        [CALLED, OperationReturned(2, 0, 0, "info", "ErrMaybe")],
    ),
    "crashed_during_call": (
        [CALLED, ServerCrashed(2, 0, 1)],
        [CALLED, OperationReturned(2, 0, 0, "ok", "OK"), ServerCrashed(2, 0, 1)],
    ),
    "read_allowed": ([ReadEnded(1, 0, 1, 0)], [ReadEnded(1, 0, 1, None)]),
    "read_at_old_leader": (
        [leads(0, 1), leads(1, 2), applied(1, 1, "x"), ReadBegan(1, 0, 1)],
        [leads(0, 1), leads(1, 2), applied(1, 1, "x"), applied(0, 1, "x"), ReadBegan(1, 0, 1), ReadBegan(1, 2, 2)],
    ),
    "read_at_new_leader": (
        [leads(0, 1), applied(0, 1, "x"), leads(1, 2), ReadBegan(1, 1, 1)],
        [leads(0, 1), applied(0, 1, "x"), ReadBegan(1, 1, 1), leads(1, 2)],
    ),
    "leader_elected": ([*votes(1, 0), leads(0, 1)], [*votes(1, 0), leads(1, 1), follows(0, 1)]),
    "leader_replaced": (
        [leads(0, 1), Disconnected(1, 0), leads(1, 2)],
        [leads(0, 1), Disconnected(1, 1), leads(1, 2)],
    ),
    "leader_cut_off": ([leads(0, 1), Disconnected(1, 0)], [leads(0, 1), Disconnected(1, 2)]),
    "leader_cut_from_majority": (
        [leads(0, 1), Disconnected(1, 1), Disconnected(1, 2)],
        [leads(0, 1), Disconnected(1, 1), Connected(1, 1), Disconnected(1, 2)],
    ),
    "leader_crashed": ([leads(0, 1), ServerCrashed(1, 0, 1)], [leads(0, 1), Disconnected(1, 0)]),
    "server_cut_off": ([Disconnected(1, 2)], [Connected(1, 2)]),
    "applied_everywhere": (
        [applied(0, 1, "x"), applied(1, 1, "x"), applied(2, 1, "x")],
        [applied(0, 1, "x"), applied(1, 1, "x"), applied(1, 2, "y")],
    ),
    "caught_up": (
        [applied(0, 1, "x"), Disconnected(1, 2), applied(0, 2, "y"), Connected(1, 2), applied(2, 1, "x"), applied(2, 2, "y")],
        [applied(0, 1, "x"), Disconnected(1, 2), applied(0, 2, "y"), Connected(1, 2), applied(2, 1, "x")],
    ),
    "commands_in_flight": (
        [accepted(0, 1, "x"), accepted(0, 2, "y")],
        [accepted(0, 1, "x"), applied(0, 1, "x"), accepted(0, 2, "y")],
    ),
    "term_opened": (
        [accepted(0, 1, "x"), entries(1, "x"), entries(2, None, "y", at_ms=2), accepted(0, 2, "y"), entries(2, at_ms=1003)],
        # a command leaves its leader before start() has returned, or was offered in an earlier term
        [accepted(0, 1, "x"), entries(1, "x"), entries(2, "y", at_ms=2), accepted(0, 2, "y"), entries(3, "x"), entries(2, at_ms=1003)],
    ),
    "vote_refused_beforehand": (
        [RpcSent(1, 1, 0, 1, "Raft.PreVote", 1, None), RpcReplied(1, 1, 0, 1, "Raft.PreVote", 1, {"VoteGranted": False})],
        [RpcSent(1, 1, 0, 1, "request_vote", 1, {"term": 2, "candidate_id": 0}), RpcReplied(1, 1, 0, 1, "request_vote", 1, {"vote_granted": False})],
    ),
    "leadership_transferred": (
        [leads(0, 1), RpcDelivered(1, 1, 0, 1, "timeout_now"), stands(20)],
        # a heartbeat of another name comes all the time
        [leads(0, 1), RpcDelivered(1, 1, 0, 1, "heartbeat"), RpcDelivered(100 * MS, 2, 0, 1, "heartbeat"), stands(120)],
    ),
    "election_had_reason": (
        [ServerCreated(1, 1, 2, 5, 0), RpcReplied(100 * MS, 1, 0, 1, "append_entries", 1, {}), stands(300)],
        # only the first election counts: it has made the leader step down
        [ServerCreated(1, 1, 2, 5, 0), RpcReplied(100 * MS, 1, 0, 1, "append_entries", 1, {}), stands(200), stands(900)],
    ),
    "entry_overwritten": (
        [accepted(0, 1, "x"), accepted(1, 1, "y", term=2), applied(1, 1, "y")],
        [accepted(0, 1, "x"), refused(1, 1, "y"), applied(1, 1, "x")],
    ),
    "messages_lost": ([lost("unreliable network")], [lost("link cut on the way")]),
    "replies_reordered": ([RpcDelayed(1, 1, 9)], [NetworkChanged(1, True, True)]),
    "restarted_with_state": ([ServerCreated(1, 0, 2, 5, 0)], [ServerCreated(1, 0, 1, 5, 0), ServerCreated(1, 0, 2, 0, 0)]),
    "restarted_with_snapshot": ([ServerCreated(1, 0, 2, 5, 5)], [ServerCreated(1, 0, 2, 5, 0)]),
    "snapshot_taken": ([SnapshotTaken(1, 0, 9, 5)], [SnapshotApplied(1, 0, 1, 9, 1, 5)]),
    "members_changed": ([MembersRead(1, 0, TWO, 1, True)], [MembersRead(1, 0, TWO, 1, False)]),
    "change_refused": ([ChangeAnswered(1, 0, TWO, False)], [ChangeAnswered(1, 0, TWO, True)]),
    "change_not_sent": (after_request("x"), after_request("x", {"voters": [0, 1]})),
    "change_overwritten": ([first_entry(1, {"voters": [0, 1]}), first_entry(2, None)], [first_entry(1, "x"), first_entry(2, None)]),
    "snapshot_installed": ([SnapshotApplied(1, 0, 1, 9, 1, 5)], [SnapshotApplied(1, 0, 1, 0, 0, 0)]),
}  # fmt: skip


CUT_BY_A_FAULT = [
    pytest.param("leader_cut_off", [leads(0, 1), cut(1, *ALONE)], True, id="in-one-direction-it-is-cut-off-too"),
    pytest.param("leader_cut_off", [leads(1, 1), cut(1, *ALONE)], False, id="somebody-else-leads"),
    pytest.param("leader_cut_off", [leads(0, 1), cut(1, (0, 1)), cut(2, (2, 0))], True, id="two-faults-cut-one-link-each"),
    pytest.param("leader_cut_off", [leads(0, 1), cut(1, (0, 1)), FaultEnded(1, 1, 0), cut(2, (2, 0))], False, id="the-first-is-over"),
    pytest.param("leader_cut_from_majority", [leads(0, 1), cut(1, *ALONE)], True, id="a-majority-does-not-answer"),
    pytest.param("leader_cut_from_majority", [leads(0, 1), cut(1, (0, 1))], False, id="one-of-two-still-does"),
    pytest.param("leader_cut_from_majority", [leads(0, 1), Disconnected(1, 2), cut(1, (0, 1))], True, id="the-other-is-disconnected"),
    pytest.param("server_cut_off", [cut(1, *ALONE)], True, id="whoever-it-is"),
    pytest.param("server_cut_off", [cut(1, (0, 1))], False, id="one-link-is-not-all"),
    pytest.param("leader_replaced", [leads(0, 1), cut(1, *ALONE), leads(1, 2)], True, id="another-leads-later"),
    pytest.param("leader_replaced", [leads(0, 1), cut(1, (1, 2)), leads(1, 2)], False, id="it-was-cut-off-from-nobody"),
    pytest.param("caught_up", [applied(1, 1, "x"), cut(1, *ALONE), applied(1, 2, "y"), FaultEnded(1, 1, 0), applied(0, 2, "y")], True, id="it-applies-what-it-missed"),
    pytest.param("caught_up", [applied(1, 1, "x"), cut(1, *ALONE), applied(1, 2, "y"), applied(0, 2, "y")], False, id="it-is-still-cut-off"),
]  # fmt: skip
"""Faults that cut links are seen by the facts that see ``disconnect``."""


@pytest.mark.parametrize(("name", "events", "happens"), CUT_BY_A_FAULT)
def test_facts_see_links_that_a_nemesis_cuts(name, events, happens):
    """A server is cut off when nobody is left with whom messages go both ways."""
    assert (missing(name, events) == []) is happens


@pytest.mark.parametrize(
    ("events", "happens"),
    [
        pytest.param(after_request("x", "y"), True, id="it-sends-another-command"),
        pytest.param(after_request("x", ms=199), False, id="it-has-had-no-time"),
        pytest.param(after_request("x", term=2), False, id="it-was-asked-in-another-term"),
        pytest.param(after_request("x", [0, 1]), False, id="an-unknown-entry-may-be-the-change"),
        pytest.param(after_request("x", None, commit=2), False, id="also-if-it-is-committed"),
        pytest.param(after_request("x", None, before=2), False, id="an-earlier-change-may-be-open"),
        pytest.param(after_request("x", None, before=2, commit=2), True, id="the-earlier-one-is-committed"),
        pytest.param(after_request(), False, id="entries-may-travel-in-other-messages"),
        pytest.param([RpcSent(0, 9, 0, 1, "append_entries", 0, {"entries": [[1, 2]]}), *after_request("x")], False, id="some-cannot-be-read"),
    ],
)  # fmt: skip
def test_a_change_counts_as_not_sent_only_if_no_entry_can_be_it(events, happens):
    assert (missing("change_not_sent", events) == []) is happens


def missing(name, events):
    finder = RequiredEvents((name,), Quorum.of_size(BEGAN.servers))
    for event in [BEGAN, *events]:
        finder(event)
    return finder.missing


@pytest.mark.parametrize("name", FACTS)
def test_a_fact_is_seen_when_it_happens(name):
    """One history shows it."""
    assert missing(name, CASES[name][0]) == []


@pytest.mark.parametrize("name", FACTS)
def test_a_fact_is_missed_when_it_does_not(name):
    """Another, much like it, does not."""
    assert missing(name, CASES[name][1]) == [name]


@pytest.mark.parametrize("name", FACTS)
def test_a_fact_has_a_sentence(name):
    """It completes 'a pass counts only if …', in traces and in the reference."""
    for text in (describe_fact(name), explain_fact(name)):
        assert text[0].islower()
        assert "\n" not in text
        assert not text.endswith(".")


def test_what_the_reference_says_may_be_plainer_than_what_traces_hold():
    """Traces repeat byte for byte, so their words stay."""
    assert (
        describe_fact("commands_in_flight")
        == "a leader accepted a command before the one before it was applied"
    )
    assert explain_fact("commands_in_flight").endswith("when the previous command was not yet applied")
    assert explain_fact("leader_crashed") == describe_fact("leader_crashed")


def test_a_request_for_votes_with_a_mark_is_a_pre_vote():
    """Some have one handler for both."""
    finder = RequiredEvents(("vote_refused_beforehand",), Quorum.of_size(BEGAN.servers))
    finder(RpcSent(1, 1, 0, 1, "request_vote", 1, {"term": 2, "candidate_id": 0, "pre_vote": True}))
    finder(RpcReplied(1, 1, 0, 1, "request_vote", 1, {"term": 1, "vote_granted": False}))
    assert not finder.missing


def test_a_pre_vote_that_is_asked_again_did_not_get_enough():
    """The term would have changed with an election; copies at the same moment go to others."""
    finder = RequiredEvents(("vote_refused_beforehand",), Quorum.of_size(BEGAN.servers))
    for at_ms in (1, 2):
        finder(RpcSent(at_ms * MS, 1, 0, 1, "pre_vote", 1, {"term": 2}))
    assert finder.missing
    finder(RpcSent(300 * MS, 1, 0, 1, "pre_vote", 1, {"term": 2}))
    assert not finder.missing


def test_several_facts_are_found_in_any_order():
    """Those that are missing keep the suite's order."""
    finder = RequiredEvents(
        ("snapshot_taken", "leader_elected", "messages_lost"), Quorum.of_size(BEGAN.servers)
    )
    for event in (BEGAN, *votes(1, 0), leads(0, 1)):
        finder(event)
    assert finder.missing == ["snapshot_taken", "messages_lost"]


@pytest.mark.parametrize(
    ("elected", "events"),
    [
        pytest.param(True, [RpcDelivered(1, 1, 1, 0, "my_vote"), leads(0, 1)], id="a-vote-comes-as-a-call"),
        pytest.param(True, [*votes(1, 0), heartbeat(0, 1, 1), leads(0, 1)], id="heartbeats-after-the-vote"),
        pytest.param(False, [leads(0, 1)], id="by-its-word-alone"),
        pytest.param(
            False, [heartbeat(0, 1, 1), *votes(1, 0), leads(0, 1)], id="heartbeats-before-anybody-spoke"
        ),
        pytest.param(False, [RpcSent(1, 1, 0, 1, "ask", 1, None), leads(0, 1)], id="nobody-answered"),
    ],
)
def test_a_leader_that_nobody_can_have_elected_is_none(elected, events):
    """Who leads from its first moment on has won no election, however well it all looks."""
    assert (missing("leader_elected", events) == []) is elected


def test_a_server_that_is_alone_elects_itself():
    """It is the majority."""
    finder = RequiredEvents(("leader_elected",), Quorum.of_size(1))
    finder(leads(0, 1))
    assert finder.missing == []


@pytest.mark.parametrize(("commands", "opens"), [((b"0", b"1x"), True), ((b"1x",), False)])
def test_a_term_is_opened_where_commands_travel_packed(commands, opens):
    """Its leader has sent more entries than it was offered commands."""
    events = [accepted(0, 1, "x"), entries(1, *commands), entries(1, at_ms=1003)]
    assert (missing("term_opened", events) == []) is opens
