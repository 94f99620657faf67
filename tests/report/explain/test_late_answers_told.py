"""An exception that an answer from an earlier term has led to, and one that has another reason."""

import pytest

from raftkit.evidence import Evidence, RaisedException
from raftkit.model import MS, Failure, FailureLocation
from raftkit.report.explain import explain
from raftkit.trace import Event, RpcAnswered, RpcReplied, RpcSent, TestBegan


def append(ms: int, term: int, prev: int, count: int, *, answered_ms: int) -> list[Event]:
    """Entries of S0 for S1, and when S0 gets the answer."""
    entries = [{"term": term, "cmd": index} for index in range(count)]
    args = {"leaderTerm": term, "prevIndex": prev, "prevTerm": 0, "entries": entries}
    return [
        RpcSent(ms * MS, ms, 0, 1, "appendEntries", 9, args),
        RpcReplied(ms * MS + 1, ms, 0, 1, "appendEntries", 9, {"term": term, "ok": True}),
        RpcAnswered(answered_ms * MS, ms, 0, 1, "appendEntries"),
    ]


def told(index: int, *, answered_ms: int) -> str:
    """S0 had 21 entries as leader of term 1, and has 8 as leader of term 3."""
    events = [
        TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain"),
        *append(10, 1, 1, 20, answered_ms=answered_ms),
        *append(50, 3, 3, 5, answered_ms=51),
    ]
    failure = Failure(
        kind="IndexError",
        servers=(0,),
        summary="server 0 raised IndexError: list index out of range in thread ticker",
        where=FailureLocation(suite="", line=1, test="T", step="", at_ns=90 * MS),
        evidence=Evidence(exception=RaisedException(numbers=(index,))),
    )
    explanation = explain(failure, sorted(events, key=lambda event: event.at_ns)).explanation
    assert explanation is not None
    return explanation.broken_by


@pytest.mark.parametrize("index", [21, 22])
def test_an_answer_from_an_earlier_term_is_named_where_its_index_is_looked_for(index: int) -> None:
    assert (
        told(index, answered_ms=80)
        == "S0 at t=0.080s: in term 3, it used an answer from term 1. That answer acknowledged entries up to index 21"
    )


@pytest.mark.parametrize(("index", "answered_ms"), [(9, 80), (21, 20)])
def test_an_index_that_no_late_answer_has_brought_is_another_matter(index: int, answered_ms: int) -> None:
    assert told(index, answered_ms=answered_ms) == "S0 at t=0.090s"


@pytest.mark.parametrize(("sent_ms", "is_told"), [(12, True), (60, False)])
def test_a_leader_that_adds_the_same_entries_twice_is_told(sent_ms: int, is_told: bool) -> None:
    """S0 sent two entries after index 3 again before their answer came; then it looks for index 7."""
    events = [
        TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain"),
        *append(10, 1, 3, 2, answered_ms=20),
        *append(sent_ms, 1, 3 if is_told else 5, 2, answered_ms=70),
    ]
    failure = Failure(
        kind="IndexError",
        servers=(0,),
        summary="server 0 raised IndexError: list index out of range in thread ticker",
        where=FailureLocation(suite="", line=1, test="T", step="", at_ns=90 * MS),
        evidence=Evidence(exception=RaisedException(numbers=(7,))),
    )
    explanation = explain(failure, sorted(events, key=lambda event: event.at_ns)).explanation
    assert explanation is not None
    assert explanation.broken_by == (
        "S0 at t=0.070s: S1 accepted entries 4 to 5 twice, and S0 increased next_index for both answers"
        if is_told
        else "S0 at t=0.090s"
    )
