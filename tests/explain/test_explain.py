"""Explanations: the story of elections, of shortened messages, and a rule for every kind of failure."""

import pytest

from raftkit.explain.failure import from_trace
from raftkit.explain.value_text import entry_text
from raftkit.model import MS, SECOND, Failure
from raftkit.model.failure_kinds import KINDS
from raftkit.model.paper_rules import CODE
from raftkit.trace import RpcAnswered, RpcSent, TestBegan
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import entry_range

BEGAN = TestBegan(0, 1, "T", "2A", 1, 3, "reliable", "plain")


def vote(call, at_ns, source, target, term):
    args = {"term": term, "candidate_id": source}
    return RpcSent(at_ns, call, source, target, "request_vote", 1, args)


def told_of(failure, *events):
    explanation = from_trace(failure, [BEGAN, *events]).explanation
    assert explanation is not None
    return explanation


def no_leader(*events):
    failure = Failure(kind="NoLeader", summary="expected one leader, got none")
    return [moment.text for moment in told_of(failure, *events).moments]


def test_a_long_pause_between_candidates_is_told():
    """A candidate is a line of the trace."""
    events = [vote(1, 1 * SECOND, 0, 1, 1), vote(2, 5 * SECOND, 2, 1, 2), vote(3, 6 * SECOND, 0, 1, 3)]
    assert no_leader(*events)[0] == "Since t=0.000s, there were elections in 3 terms: 1 to 3."
    cause = told_of(Failure(kind="NoLeader", summary=""), *events).broken_by
    assert cause.startswith("From t=1.000s to t=5.000s, no server asked for votes in a new term")
    moments = told_of(Failure(kind="NoLeader", summary=""), *events).moments
    assert [(m.line, m.at_ns, m.text) for m in moments if m.line][-1] == (
        4, 6 * SECOND, "S0 became a candidate in term 3; votes from S0",
    )  # fmt: skip


def test_what_makes_a_server_send_again_is_told():
    """Each call as soon as the one before has ended; who sends little is left out."""
    events = [vote(9999, 0, 1, 0, 1)]
    for call in range(50):
        at = SECOND + call * MS
        args = {"term": 1, "prevLogIndex": 4, "entries": [] if call < 40 else [{"term": 1, "command": 7}]}
        events.append(RpcSent(at, call, 0, 1, "AppendEntries", 100, args))
        events.append(RpcAnswered(at + MS - 1000, call, 0, 1, "AppendEntries"))
    (moment,) = told_of(Failure(kind="TooManyRPCs", summary=""), *events).moments
    assert moment.text == (
        "S0 → S1  until the end: 50 AppendEntries, 5,000 bytes; one every 1.0 ms; 40 without entries; "
        "49 of them immediately after the previous call had ended"
    )
    assert (moment.at_ns, moment.line) == (SECOND, 3)


@pytest.mark.parametrize(
    ("entries", "expected"),
    [([], (5, 4)), ([1, 2], (5, 6)), ([1, 2, 3, 4, 5, "… 94 more …", 100], (5, 104)), (None, (5, 4))],
)
def test_shortened_lists_keep_their_length(entries, expected):
    """The file shows the ends of a long list and how many items are left out."""
    args = {"term": 1, "prevLogIndex": 4, "entries": entries}
    assert entry_range(RpcSent(0, 1, 0, 1, "AppendEntries", 1, args)) == expected


@pytest.mark.parametrize(
    ("index", "expected"),
    [(5, "index 5 (command 'a', term 1)"), (9, "index 9 (command 'e', term 1)"), (10, "index 10"), (103, "index 103"),
     (104, "index 104 (command 'z', term 2)")],
)  # fmt: skip
def test_an_entry_is_named_where_the_trace_shows_it(index, expected):
    """At the ends of a long list, and not in its middle."""
    shown = [{"term": 1, "command": letter} for letter in "abcde"]
    args = {"term": 2, "prevLogIndex": 4, "entries": [*shown, "… 94 more …", {"term": 2, "command": "z"}]}
    assert entry_text(RunHistory([RpcSent(0, 1, 0, 1, "AppendEntries", 1, args)]).calls[0], index) == expected


@pytest.mark.parametrize(
    "kind", [*(kind for kind, row in KINDS.items() if row.rule is not CODE), "ZeroDivisionError"]
)
def test_every_kind_has_a_rule(kind):
    """Where it stands, and what it says; an unknown kind is an exception of the implementation's own."""
    failure = from_trace(Failure(kind=kind, summary="", servers=(1,), term=2, index=3), [BEGAN])
    explanation = failure.explanation
    assert explanation.source
    assert explanation.rule.endswith(".")
    assert not (explanation.look and failure.advice)  # never two places to look at
    assert (explanation.source == CODE.source) == (kind == "ZeroDivisionError")


def test_a_refused_call_is_not_explained_as_an_exception():
    """It ends the run even where the implementation catches it."""
    assert "persister" in told_of(Failure(kind="OutsideWorld", summary="")).rule
    assert "exception" in told_of(Failure(kind="ValueError", summary="")).rule


@pytest.mark.parametrize("kind", ["ProtocolBroken", "ProcessDisturbed"])
def test_who_meddles_with_the_process_is_told_about_the_process(kind):
    """And not about an exception that nobody raised."""
    explanation = told_of(Failure(kind=kind, summary="bytes that no world sends"))
    assert explanation.source == "raftkit docs isolation"
    assert "descriptors" in explanation.look


@pytest.mark.parametrize("kind", ["NothingAnswered", "LinearizabilityUnknown"])
def test_what_says_nothing_about_the_answers_is_no_exception_of_the_authors(kind):
    """Neither blames code."""
    explanation = told_of(Failure(kind=kind, summary="operations of server 1's clients"))
    assert explanation.source != CODE.source
