"""What a failure says if a run has used up its memory or its time, with a flood of RPCs or without."""

import json
from unittest.mock import Mock

import pytest

from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import SECOND, Limits, Verdict
from raftkit.model.evidence import Evidence, Flood
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import AbnormalResult, RunInfo
from raftkit.runner.child.watchdog import LimitHit
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.verdict import _final_flood


def test_a_failed_allocation_in_the_process_of_the_servers_counts_as_their_memory_limit(run, monkeypatch):
    monkeypatch.setattr(RaftGroup, "check_no_leader", Mock(side_effect=MemoryError))
    result = run("- check_no_leader: {}\n")
    assert (result.verdict, result.failure.kind) == (Verdict.FAILED, "MemoryLimitExceeded")


@pytest.mark.parametrize(("limit", "is_told"), [(LimitHit.CPU, True), (LimitHit.STARVED, False)])
def test_a_flood_explains_only_a_limit_that_it_can_use_up(tmp_path, limit, is_told):
    trace, sent = tmp_path / "trace.jsonl", {"event": "rpc_sent", "source": 0, "target": 1, "method": "ping"}
    trace.write_text("".join(json.dumps({**sent, "at_ns": at_ns}) + "\n" for at_ns in range(200)))
    request = RunRequest(
        suite="a.yaml",
        test="TestA",
        implementation="/raft.py",
        seed=1,
        limits=Limits(),
        trace_file=str(trace),
    )
    child = Mock(cpu_seconds=0, resident_bytes=0, fault_text="", last_output="")
    failure = AbnormalResult(request, RunInfo(part="a", title="", servers=3)).for_limit(limit, child).failure
    assert ("server 0 sent server 1 the same ping 200 times" in failure.observed) is is_told


@pytest.mark.parametrize(
    ("began_s", "last_s", "counts"),
    [(1, 9, True), (1, 7, False), (9, 10, False)],
    ids=["final", "over", "short"],
)
def test_a_flood_in_a_go_test_counts_if_it_is_long_and_lasts_until_the_end(tmp_path, began_s, last_s, counts):
    flood = Flood(began_s * SECOND, last_s * SECOND, 100, 9000)
    notes = {Note.FLOOD: ["0 1 1 2", f"{flood.began_ns} {flood.last_ns} 100 9000"]}
    ended = ProcessResult(
        code=1, strike="", output=tmp_path, lab_ns=10 * SECOND, wall_seconds=1, cpu_seconds=1, notes=notes
    )
    assert _final_flood(ended) == (Evidence(flood=flood) if counts else None)
