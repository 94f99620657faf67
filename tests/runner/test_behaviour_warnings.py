"""A remark fails nothing and ends no test, unless a course wants that."""

import pytest

from raftkit.model import SECOND, OracleSet, Verdict
from raftkit.report.checks.warning_summary import WarningSummary
from raftkit.trace import Warned, read_trace

HASTY = """
    import threading, time

    class Raft:
        def __init__(self, peers, me, persister, apply_ch):
            self.peers, self.me = peers, me
            if me == 0:
                threading.Thread(target=self.lead).start()
        def lead(self):
            time.sleep(0.1)  # until all are there
            while True:
                for peer in self.peers[1:]:
                    peer.call("append_entries", {"term": 1, "leader_id": 0, "entries": []})
                time.sleep(0.05)
        def append_entries(self, args):
            return {"term": 1, "success": True}
        def start(self, command):
            return -1, 1, False
        def get_state(self):
            return 1, self.me == 0
        def kill(self):
            pass
"""
"""Server 0 sends each of the others nearly twenty heartbeats a second."""
OTHERS = "elected, nothing_runs_after_kill"


@pytest.mark.slow
def test_a_remark_is_told_once_and_fails_nothing(run, tmp_path):
    """The test goes on to its end, and the trace says when it was noticed."""
    result = run("- sleep: 20s\n", HASTY, not_judged_by=OTHERS)
    (warning,) = result.remarks
    assert result.verdict is Verdict.PASSED
    assert result.lab_ns >= 20 * SECOND
    assert warning.kind == "TooManyHeartbeats"
    assert 2 * SECOND <= warning.at_ns < 2.3 * SECOND
    warnings = [event for event in read_trace(tmp_path / "trace.jsonl") if type(event) is Warned]
    assert warnings == [Warned(warning.at_ns, warning.summary)]


def test_a_remark_can_be_a_failure(run):
    """Of its kind, where and when it is made."""
    result = run("- sleep: 20s\n", HASTY, not_judged_by=OTHERS, fail_on_remarks=True)
    assert (result.verdict, result.remarks) == (Verdict.FAILED, ())
    assert result.failure.kind == "TooManyHeartbeats"
    assert result.failure.where.step == "1"
    assert result.lab_ns < 2.3 * SECOND


@pytest.mark.parametrize("silence", [{"oracles": OracleSet.LAB}, {"not_judged_by": f"{OTHERS}, heartbeats"}])
def test_who_does_not_judge_does_not_remark(run, silence):
    result = run("- sleep: 5s\n", HASTY, fail_on_remarks=True, **silence)
    assert (result.verdict, result.remarks) == (Verdict.PASSED, ())


SLOW = "- let: {slow: 3}\n- remark: {when: slow > 2, text: three are slow}\n- sleep: 1s\n"


def test_a_step_can_remark(run):
    """On what Raft allows; the steps behind it run."""
    result = run(SLOW, HASTY, not_judged_by=OTHERS)
    (warning,) = result.remarks
    assert (result.verdict, warning.summary, warning.observed) == (
        Verdict.PASSED,
        "three are slow",
        "slow = 3",
    )
    assert result.lab_ns >= SECOND


def test_steps_that_remark_on_different_things_are_all_told(run):
    """Each once, though it is seen twice."""
    let, three, sleep = SLOW.splitlines(keepends=True)
    result = run(let + three + three.replace("three", "some") + three + sleep, HASTY, not_judged_by=OTHERS)
    assert [warning.summary for warning in result.remarks] == ["three are slow", "some are slow"]
    told = WarningSummary([result.remarks, result.remarks]).lines()
    assert [line for line in told if line.startswith("warning: ")] == [
        "warning: three are slow (in 2 of 2 runs)",
        "warning: some are slow (in 2 of 2 runs)",
    ]


def test_a_step_whose_condition_does_not_hold_does_not_remark(run):
    assert run(SLOW.replace("> 2", "> 3"), HASTY, not_judged_by=OTHERS).remarks == ()


def test_a_steps_remark_can_be_a_failure(run):
    result = run(SLOW, HASTY, not_judged_by=OTHERS, fail_on_remarks=True)
    assert (result.verdict, result.failure.summary) == (Verdict.FAILED, "three are slow")
