"""A goroutine that loops is stopped at any of its lines. All such stacks are one defect."""

from raftkit.model import Limits, Result
from raftkit.report.defects import find_defects
from raftkit.report.reported_result import ReportedResult
from raftkit.worlds.go._crash_dump import CrashDump, looped


def stopped_at(*frames: tuple[str, int]) -> ReportedResult:
    stack = "\n".join(
        f"lab/raft.(*Raft).{function}(0xc{line})\n    /lab/raft.go:{line}" for function, line in frames
    )
    error = looped(CrashDump(0, "", f"/lab/raft.go:{frames[0][1]}", stack), Limits())
    result = Result(id="TestX2B", part="2B", title="", verdict=error.verdict, seed=1, failure=error.failure)
    return ReportedResult(result=result, repeat="")


IN_LOOP, IN_CALL = stopped_at(("Start", 59)), stopped_at(("killed", 87), ("Start", 57))


def test_samples_of_one_goroutine_are_one_defect_and_those_of_another_a_second():
    other = stopped_at(("killed", 87), ("ticker", 20))
    assert [defect.records for defect in find_defects([IN_LOOP, IN_CALL, other])] == [
        [IN_LOOP, IN_CALL],
        [other],
    ]


def test_a_function_that_the_loop_calls_is_not_said_to_loop():
    assert IN_LOOP.failure.summary.endswith("anything at /lab/raft.go:59")
    assert IN_CALL.failure.summary.endswith("anything, last seen at /lab/raft.go:87")
