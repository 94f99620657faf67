"""A request that is sent again in a later term, with entries that its sender no longer has."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.causes._resent import resent_request
from raftkit.trace import Event, RpcDelivered, RpcReplied, RpcSent


def append(ms: int, source: int, target: int, term: int, prev: int, *terms: int) -> list[Event]:
    """Entries of these terms, which are accepted."""
    entries = [{"Term": entry, "Command": f"{entry}-{index}"} for index, entry in enumerate(terms, prev + 1)]
    args = {"Term": term, "PrevLogIndex": prev, "PrevLogTerm": 1, "Entries": entries, "LeaderCommit": 0}
    return [
        RpcSent(ms * MS, ms, source, target, "Raft.AppendEntries", 9, args),
        RpcDelivered(ms * MS + 1000, ms, source, target, "Raft.AppendEntries"),
        RpcReplied(
            ms * MS + 2000, ms, source, target, "Raft.AppendEntries", 9, {"Term": term, "Success": True}
        ),
    ]


def stand(ms: int, term: int, last_index: int, last_term: int) -> RpcSent:
    args = {"Term": term, "CandidateId": 0, "LastLogIndex": last_index, "LastLogTerm": last_term}
    return RpcSent(ms * MS, ms, 0, 1, "Raft.RequestVote", 9, args)


OLD = append(10, 0, 1, 1, 1, 1, 1)
AGAIN = append(50, 0, 1, 4, 1, 1, 1)


@pytest.mark.parametrize(
    "between",
    [
        pytest.param([stand(40, 4, 2, 3)], id="a-shorter-log"),
        pytest.param([*append(20, 2, 0, 3, 1, 3, 3, 3), stand(40, 4, 4, 3)], id="another-entry"),
    ],
)
def test_a_request_of_an_earlier_term_that_is_sent_again_is_told(between: list[Event]) -> None:
    """As leader of term 1, S0 had entries 2 and 3; in term 4 it has others, or none."""
    events = [*OLD, *between, *AGAIN]
    cause = resent_request(events, AGAIN[0], None)
    assert cause.text == (
        "S0 at t=0.050s: it sent S1 an AppendEntries of term 1 again, now with term 4. The log of S0 no longer has the entries of this message"
    )
    assert cause.advice == "do not send a request again after current_term has changed"
    assert resent_request(events, AGAIN[2], 3).text == cause.text
    assert not resent_request(events, AGAIN[2], 4)


def test_a_leader_that_is_elected_again_may_send_what_it_still_has() -> None:
    """It sends the same entries, with its new term."""
    assert not resent_request([*OLD, stand(40, 4, 3, 1), *AGAIN], AGAIN[0], None)
