"""A leader that sends in a term that it has just joined: what it sends at once is no heartbeat that was due."""

import pytest

from raftkit.model import MS
from raftkit.report.explain._cause import Cause
from raftkit.report.explain.causes._votes import second_leader
from raftkit.trace import Event, RpcAnswered, RpcReplied, RpcSent, TestBegan


def send(ms: int, target: int, term: int) -> RpcSent:
    """AppendEntries of S0; its call is its time."""
    return RpcSent(ms * MS, 10 * ms + target, 0, target, "append_entries", 9, {"term": term, "entries": []})


def refuse(ms: int, request: RpcSent, term: int) -> list[Event]:
    """A reply with a newer term."""
    call = request.call, 0, request.target, "append_entries"
    reply = {"term": term, "success": False}
    return [RpcReplied(ms * MS, *call, 9, reply), RpcAnswered(ms * MS, *call)]


def cause(*events: Event) -> Cause:
    """Why term 2 has two leaders, where S0 led term 1."""
    began = TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain")
    stood = RpcSent(1, 1, 0, 1, "request_vote", 9, {"term": 1, "candidate_id": 0})
    return second_leader([began, stood, *events], 2)


def test_a_leader_that_goes_on_with_a_newer_reply() -> None:
    """It sends to the same follower again."""
    first = send(100, 1, 1)
    told = cause(send(100, 2, 1), first, *refuse(101, first, 2), send(103, 1, 2))
    assert told.text == (
        "S0 at t=0.103s: it sent S1 AppendEntries in term 2, but it was leader only in term 1. A reply from S1 with term 2 had arrived 2.0 ms earlier"
    )
    assert told.advice == "after a reply with a later term, become a follower and return; send only as leader"


def test_a_thread_that_makes_its_message_too_late() -> None:
    """The others got that heartbeat in the old term."""
    told = cause(send(1, 2, 1), first := send(100, 1, 1), *refuse(101, first, 2), send(103, 2, 2))
    assert (
        "it sent S2 AppendEntries in term 2, but it was leader only in term 1. A reply from S1 with term 2 had arrived 2.0 ms earlier"
        in told.text
    )
    assert told.advice == "before a thread sends, it must test under the lock that this server still leads"


@pytest.mark.parametrize(
    ("heard_ms", "sent_ms"), [(101, 200), (199, 200)], ids=["long-after", "by-chance-soon"]
)
def test_a_heartbeat_that_was_due_is_one_of_a_leader_that_never_steps_down(
    heard_ms: int, sent_ms: int
) -> None:
    told = cause(send(100, 2, 1), first := send(100, 1, 1), *refuse(heard_ms, first, 2), send(sent_ms, 1, 2))
    assert told.text.endswith(
        "it acts as leader of term 2, but never asked for votes in that term, only in term 1"
    )
    assert told.advice == "when a server adopts a later term, it must also become a follower"
