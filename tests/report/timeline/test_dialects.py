"""``logs`` and the page read a dialect of Raft as the oracles do, because all of them have one reader."""

import pytest
from example_traces import MS, write

from raftkit.report.log_view import events_to_lines
from raftkit.report.timeline import write_report
from raftkit.trace import Event, RpcAnswered, RpcDelivered, RpcReplied, RpcSent, ServerCreated, TestBegan


def exchange(call: int, source: int, target: int, method: str, args: dict, reply: dict) -> list[Event]:
    head = (call * MS, call, source, target, method)
    return [RpcSent(*head, 9, args), RpcDelivered(*head), RpcReplied(*head, 9, reply), RpcAnswered(*head)]


ENTRY = {"term": 2, "prev_log_index": 0, "prev_log_term": 0, "entries": [{"term": 2, "command": 7}]}
PRE_VOTE = {"term": 3, "candidate_id": 1, "last_log_index": 1, "last_log_term": 2, "pre_vote": True}
EVENTS = [
    TestBegan(0, 1, "TestExample2B", "2B", 7, 3, "reliable", "plain"),
    *(ServerCreated(0, server, 1, 0, 0) for server in range(3)),
    *exchange(1, 0, 1, "append_entry", ENTRY, {"term": 2, "success": True}),
    *exchange(2, 1, 2, "request_vote", PRE_VOTE, {"term": 2, "vote_granted": True}),
]
"""The handler's name is in the singular, and a flag marks the PreVote."""


def test_logs_show_no_candidate_at_a_pre_vote():
    lines = [line.words for line in events_to_lines(EVENTS) if line.server is not None]
    assert lines == [
        "S0 ◆ leader T2",
        "S0 → S1 AppendEntries T2 prev=0/0 +1 entry  ✓ success 0.0 ms",
        "S1 ○ T2",
        "S1 → S2 RequestVote T3 last=1/2 pre_vote=True  ✓ granted 0.0 ms",
        "S2 ○ T2",
    ]


@pytest.mark.nightly
def test_the_page_shows_a_follower_with_the_terms_of_its_entries(open_page, tmp_path):
    write(tmp_path / "trace.jsonl", EVENTS)
    write_report(tmp_path / "trace.jsonl", None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html", f"#line={len(EVENTS)}")
    row = page.inner_text(".states tbody tr:nth-child(2)").replace("(cut off)", "")
    assert row.split() == ["S1", "follower", "2", "–", "1", "·", "T2", "0", "0"]
    assert page.evaluate("timeline.model.methods.list") == ["AppendEntries", "RequestVote"]
