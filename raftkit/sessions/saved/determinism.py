"""``--check-determinism``: every test once more, in another process, and the two traces held side by side.

The second run has other hashes (PYTHONHASHSEED), so that the order of sets of strings is another one. If it
differs, a third run decides whose doing that is: with the first run's hashes everything must be as it was. If it
is, the implementation hangs on the order of sets, which is worth a warning and no more, as raftkit fixes it; if it
is not, the run cannot be repeated from its seed, and no verdict on it means anything.
"""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

from raftkit.model import Failure, Result, Verdict, seconds
from raftkit.report.trace_diff import DifferenceText, FirstDifference, describe_difference
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient, never_cancel
from raftkit.runner.request import RunRequest
from raftkit.sessions.saved.replay import first_difference
from raftkit.support.paths import second_trace_file

NOT_REPEATABLE = "NotRepeatable"
OTHER_HASHES = "1"
"""The second child's PYTHONHASHSEED; the first has 0."""
_CAUSES = (
    "find what differs between two processes: files that your code reads, hash() of plain objects, or C modules that "
    "have their own clock or random numbers, such as sqlite3"
)


class DeterminismCheck:
    """Runs tests again."""

    def __init__(self, should_stop: Callable[[], bool] = never_cancel) -> None:
        self._other = RunnerClient(should_stop, hash_seed=OTHER_HASHES)
        # A fork would repeat a run that depends on addresses, and the hash seed would then be blamed.
        self._same = RunnerClient(should_stop, new_python=True)

    def close(self) -> None:
        """End the children."""
        self._other.close()
        self._same.close()

    def judge(self, request: RunRequest, about: RunInfo, result: Result) -> Result:
        """Return the result as it is if the test can be repeated, with a warning or as an error if not.

        Raises:
            RunCancelled: The run was cancelled.
        """
        if result.verdict is Verdict.ERROR:
            return result
        if not request.trace_file:
            return _warned(result, f"{result.id} was not run twice: its trace cannot be written")
        again = replace(request, trace_file=str(second_trace_file(request.trace_file)))
        result = self._judge(request, again, about, result)
        if result.failure is None or result.failure.kind != NOT_REPEATABLE:
            Path(again.trace_file).unlink(missing_ok=True)
        return result

    def _judge(self, request: RunRequest, again: RunRequest, about: RunInfo, result: Result) -> Result:
        first = Path(request.trace_file)
        second = self._other.run(again, about)
        if second.verdict is Verdict.ERROR:
            return _warned(result, f"{result.id} was not compared with a second run: {second.reason}")
        other = first_difference(first, result.trace_digest, second)
        if other is None:
            return result
        same = first_difference(first, result.trace_digest, self._same.run(again, about))
        if same is None:
            told = describe_difference(other)
            return _warned(
                result,
                f"{result.id} depends on the order of strings in a set, or on hash(): with another PYTHONHASHSEED, "
                f"at {seconds(told.at_ns)} {told.sentence}",
            )
        return _not_repeatable(result, same, again.trace_file)


def _warned(result: Result, text: str) -> Result:
    return replace(result, warnings=(*result.warnings, text))


def _not_repeatable(result: Result, parting: FirstDifference, second: str) -> Result:
    told = describe_difference(parting)
    failure = Failure(
        kind=NOT_REPEATABLE,
        summary=f"two runs with seed {result.seed} differ: the first difference is at {seconds(told.at_ns)}",
        expected="the same seed gives the same run, event by event, in every process",
        observed=f"event {parting.number + 1} is {_first(told.before)} in the first run, and {_first(told.now)} in the "
        "second",
        advice=_CAUSES,
        details=f"{side_by_side(told)}\ntrace of the second run: {second}",
    )
    reason = f"{NOT_REPEATABLE}: {failure.summary}; the first run ended as {result.verdict.value.replace('_', ' ')}"
    return replace(result, verdict=Verdict.ERROR, reason=reason, failure=failure)


def _first(lines: list[str]) -> str:
    return " ".join(lines[0].split()) if lines else "the end of the trace"


def side_by_side(told: DifferenceText) -> str:
    """What both have done, then what each of them did."""
    sections = (("both", told.common), ("first run", told.before), ("second run", told.now))
    return "\n".join(
        f"{name}:\n" + "\n".join(f"  {line}" for line in lines) for name, lines in sections if lines
    )
