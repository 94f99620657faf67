"""``raftkit logs``: which requests are heartbeats, which lines a level hides, and when servers get columns."""

from pathlib import Path
from typing import Any

import pytest
from logs_data import DATA, began

from raftkit.report.log_view import LogFilter, events_to_lines, filter_lines
from raftkit.trace import Event, Logged, RpcSent


def shown_topics(wanted: LogFilter, *events: Event) -> list[str]:
    lines = filter_lines(events_to_lines([began(), *events]), wanted)
    return [line.topic for line in lines if line is not None and line.topic not in ("TEST", "LEAD", "TERM")]


@pytest.mark.parametrize(
    ("method", "args", "topic"),
    [
        ("append_entries", {"term": 1, "leader_id": 0}, "BEAT"),
        ("Raft.AppendEntries", {"Term": 1, "LeaderId": 0, "Entries": None}, "BEAT"),
        (
            "Raft.AppendEntries",
            {"IsHeartBeat": True, "Term": 1, "PrevLogIndex": 3, "LeaderCommitIdx": 2},
            "BEAT",
        ),
        ("Raft.AppendEntries", {"Term": 1, "From": 2, "Batch": None}, "BEAT"),
        ("Raft.AppendEntries", {"Term": 1, "Entry": {"Term": 0, "Command": None}}, "BEAT"),
        ("Raft.AppendEntries", {}, "BEAT"),
        ("Raft.SendHeartbeat", {"Term": 1, "LeaderID": "node-1"}, "BEAT"),
        ("append_entries", {"term": 1, "entries": [{"term": 1, "command": 7}]}, "LOG1"),
        ("append_entries", {"term": 1, "batch": [{"t": 1, "c": 7}]}, "LOG1"),
        ("append_entries", {"term": 1, "items": [7]}, "LOG1"),
        ("append_entries", {"term": 1, "item": {"t": 1, "c": 7}}, "LOG1"),
        ("append_entries", {"term": 1, "value": 7}, "LOG1"),
        ("append_entries", {"term": 1, "entry_term": 1}, "LOG1"),
        ("append_entries", {"term": 1, "blob": "(12 bytes)"}, "LOG1"),
        ("append_entries", {"term": 1, "log": [], "batch": [[1, 7]]}, "LOG1"),
        ("Raft.SendHeartbeat", {"Term": 1, "Batch": [{"T": 1, "C": 7}]}, "RPCS"),
        ("timeout_now", {"term": 1}, "RPCS"),
    ],
)
def test_only_a_request_without_entries_is_a_heartbeat(method: str, args: dict[str, Any], topic: str) -> None:
    request = RpcSent(1, 1, 0, 1, method, 10, args)

    (line,) = [line for line in events_to_lines([began(), request]) if line.target is not None]

    assert line.topic == topic
    assert topic == "BEAT" or not line.text.startswith("heartbeat")


def test_a_level_hides_only_the_lower_records_of_the_implementation() -> None:
    events = [
        Logged(1, 0, "TRCE", "debug", {}),
        Logged(2, 0, "VOTE", "info with a topic", {"level": "info"}),
        Logged(3, 0, "TIMR", "no level", {}),
        Logged(4, 0, "PRNT", "text", {}),
        Logged(5, 0, "ERRO", "error", {}),
    ]

    assert shown_topics(LogFilter(log_level=40), *events) == ["TIMR", "PRNT", "ERRO"]
    assert shown_topics(LogFilter(log_level=20), *events) == ["VOTE", "TIMR", "PRNT", "ERRO"]


def test_a_level_only_hides_lines_of_a_text_log(raftkit: Any, tmp_path: Path) -> None:
    log = tmp_path / "raft.log"
    log.write_text("000001 TRCE S0 detail\n000002 INFO S0 news\n000003 VOTE S0 granted\n")

    said = raftkit("logs", str(log), "--log-level", "info")

    assert [line.split()[-1] for line in said.out.splitlines()] == ["news", "granted"]
    assert "only hides lines" in said.err


@pytest.mark.parametrize(("width", "has_columns"), [("80", True), ("79", False)])
def test_three_servers_have_columns_from_a_width_of_80(raftkit: Any, width: str, has_columns: bool) -> None:
    rows = raftkit("logs", str(DATA / "two_leaders.jsonl"), "--width", width).out.splitlines()

    assert (rows[1].split() == ["│", "S0", "│", "S1", "│", "S2"]) is has_columns
    assert max(map(len, rows)) <= int(width)
