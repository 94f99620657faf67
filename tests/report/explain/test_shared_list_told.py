"""A leader that counts what it has appended since, as the entries that it sent are its log's own list."""

import pytest

from raftkit.evidence import GrownEntries
from raftkit.model import MS
from raftkit.report.explain.causes._wrong_commit import miscounted
from raftkit.trace import Applied, Event, RpcAnswered, RpcReplied, RpcSent, Started, TestBegan

GREW = GrownEntries(target=1, sent=1, now=4)


def events(prev: int) -> list[Event]:
    """S0 sends an entry behind an index, and gets an answer after it has taken in another."""
    entries = [{"term": 1, "command": "x"}]
    args = {"term": 1, "prev_log_index": prev, "prev_log_term": 0, "entries": entries, "leader_commit": 0}
    return [
        TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain"),
        RpcSent(10 * MS, 1, 0, 1, "append_entries", 9, args),
        RpcReplied(11 * MS, 1, 0, 1, "append_entries", 9, {"term": 1, "success": True}),
        Started(12 * MS, 0, "y", 3, 1, True),
        RpcAnswered(13 * MS, 1, 0, 1, "append_entries"),
    ]


def test_a_list_that_has_grown_since_it_was_sent_is_told() -> None:
    cause = miscounted(events(prev=0), Applied(14 * MS, 0, 1, 3, "y"), 3, GREW)
    assert cause.text == (
        "S0 at t=0.014s: it commits index 3 too early. The list that it sent to S1 has grown from 1 to 4 entries"
    )
    assert cause.advice == "send a copy of the entries, such as log[i:], not the log's own list"


@pytest.mark.parametrize(
    "grown",
    [
        pytest.param(None, id="no-list-has-grown"),
        pytest.param(GrownEntries(target=1, sent=1, now=2), id="it-does-not-reach-the-index"),
        pytest.param(GrownEntries(target=2, sent=1, now=4), id="another-server-was-sent-it"),
    ],
)
def test_other_miscounts_have_other_reasons(grown: GrownEntries | None) -> None:
    cause = miscounted(events(prev=0), Applied(14 * MS, 0, 1, 3, "y"), 3, grown)
    assert "S1 acknowledged only entries up to index 1" in cause.text
