"""A failure of a lab's own test keeps its verdict if its second run cannot be read within the limits."""

import time

from raftkit.model import USUAL_MODE, Clock, Failure, Limits, Result, Verdict
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.tracing.tracer import Tracer


class SlowTracer(Tracer):
    def _explain(self, result, file, repeat):
        file.write_text("half of a trace")
        end = time.thread_time() + 30
        while time.thread_time() < end:
            pass
        return result


def test_the_warning_names_the_limits_and_no_half_trace_stays(tmp_path):
    (tmp_path / "output.txt").write_text("")
    failure = Failure(kind="TestFailed", summary="no agreement")
    first = Result(id="TestX", part="", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    result = SlowTracer(
        None, GoTestProgram(None, Clock.VIRTUAL, Limits()), USUAL_MODE, limits=Limits(cpu_seconds=0.01)
    ).explain(first, tmp_path, lambda: False)
    assert (result.verdict, result.failure.summary) == (Verdict.FAILED, "no agreement")
    assert (
        "cannot trace or explain TestX: explaining it needs more than 0.01 s of processor time"
        in result.warnings[0]
    )
    assert not (tmp_path / "trace.jsonl").exists()
