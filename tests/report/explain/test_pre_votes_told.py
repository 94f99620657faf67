"""Servers that only ask for PreVotes are not said to stand for election, nor to ask again in a term."""

import pytest

from raftkit.model import MS
from raftkit.report.explain.moments._elections import Elections
from raftkit.trace import Event, RpcAnswered, RpcReplied, RpcSent


@pytest.mark.parametrize(
    ("pre", "told"),
    [
        pytest.param(True, "servers asked for PreVotes, but none became a candidate", id="pre-votes"),
        pytest.param(False, "Does each request restart the election timer?", id="votes-of-one-term"),
    ],
)
def test_who_asks_in_vain_is_told_what_was_asked(pre: bool, told: str) -> None:
    args = {"Term": 1, "CandidateID": 0, "Pre": pre}
    events: list[Event] = []
    for call in range(1, 10):
        at_ns = call * 500 * MS
        events.append(RpcSent(at_ns, call, 0, 1, "Vote", 9, args))
        events.append(RpcReplied(at_ns, call, 0, 1, "Vote", 9, {"Term": 1, "Granted": False}))
        events.append(RpcAnswered(at_ns, call, 0, 1, "Vote"))
    assert told in Elections(events).cause().text
