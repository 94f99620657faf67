"""A request that the network delivers twice is visible in every view, with the time of its original."""

import json

from logs_data import began

from raftkit.report.export import chrome_trace, shiviz_log
from raftkit.report.log_view import events_to_lines
from raftkit.report.trace_diff.compare import TraceContext, describe_event
from raftkit.trace import Event, RpcAnswered, RpcDelivered, RpcDuplicated, RpcFailed, RpcReplied, RpcSent
from raftkit.trace.causality.past import Causes

MS = 1_000_000
CALL = (1, 0, 1, "append_entries")
OK = {"term": 4, "success": True}
EVENTS: list[Event] = [
    began(),
    RpcSent(MS, *CALL, 10, {"term": 4, "entries": [1]}),
    RpcDuplicated(MS, *CALL, 90 * MS),
    RpcDelivered(2 * MS, *CALL),
    RpcReplied(2 * MS, *CALL, 5, OK),
    RpcDelivered(90 * MS, *CALL, copy=True),
    RpcReplied(90 * MS, *CALL, 5, OK, copy=True),
    RpcAnswered(95 * MS, *CALL),
]
DUPLICATE = "duplicate of AppendEntries T4 +1 entry (sent at t=0.001s)"


def test_logs_give_a_duplicate_its_own_line_where_it_arrives() -> None:
    assert [(line.at_ns, line.words) for line in events_to_lines(EVENTS) if line.target is not None] == [
        (MS, "S0 → S1 AppendEntries T4 +1 entry  ✓ success 94 ms"),
        (90 * MS, f"S0 → S1 {DUPLICATE}  ✓ success, reply not sent"),
    ]
    assert list(events_to_lines(EVENTS[:6]))[-1].fate == "… handler runs"


def test_a_request_that_outlives_its_call_is_shown_as_late_and_not_as_a_duplicate() -> None:
    events = [*EVENTS[:2], RpcFailed(5 * MS, *CALL, "timed out"), *EVENTS[5:7]]
    assert [line.words for line in events_to_lines(events) if line.target is not None][-1] == (
        "S0 → S1 late AppendEntries T4 +1 entry (sent at t=0.001s)  ✓ success, reply not sent"
    )
    assert "0.090s  from S0 late AppendEntries T4 +1 entry (sent at t=0.001s)" in shiviz_log(events)


def test_exports_name_a_duplicate_and_draw_its_request_but_no_reply() -> None:
    assert f"0.090s  from S0 {DUPLICATE}" in shiviz_log(EVENTS)
    arrows: dict[tuple[str, int], list[tuple[int, float]]] = {}
    for part in json.loads("".join(chrome_trace(EVENTS, "x")))["traceEvents"]:
        if part["ph"] in "sf":
            ends = arrows.setdefault((part["cat"], part["id"]), [])
            microseconds = round(part["ts"])  # events of one moment are a few nanoseconds apart
            ends.insert(0 if part["ph"] == "s" else len(ends), (part["tid"] - 1, microseconds / 1000))
    assert sorted((category, ends) for (category, _), ends in arrows.items()) == [
        ("duplicate", [(0, 1), (1, 90)]),
        ("reply", [(1, 2), (0, 95)]),
        ("request", [(0, 1), (1, 2)]),
    ]


def test_a_duplicate_follows_from_its_sending_and_no_answer_follows_from_it() -> None:
    causes = Causes()
    direct = [causes.note(number, event) for number, event in enumerate(EVENTS)]
    assert set(direct[5]) == {1, 4}
    assert set(direct[7]) == {1, 4}


def test_a_difference_between_runs_names_a_duplicate() -> None:
    known = TraceContext()
    for event in EVENTS[:5]:
        known.note(event)
    assert "a duplicate of AppendEntries from S0 to S1 (sent at t=0.001s)" in repr(
        describe_event(EVENTS[5], known)
    )
