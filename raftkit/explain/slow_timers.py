"""Finds out whether slow election timers are the reason why a test found no leader, or no agreement in time.

The trace shows only that no server asked for votes: a timer may be slow, or may have stopped. Two more runs tell these
apart. The first measures the timeouts, and the second repeats the test with clocks that are fast enough for them.
"""

from raftkit.explain.cause import Cause
from raftkit.explain.failed_run import FailedRun
from raftkit.explain.from_trace.candidacies import find_long_pause
from raftkit.model import LARGEST_CLOCK_FACTOR, MS, SECOND
from raftkit.model.failure_kinds import is_overdue

SLOW_NS = 2 * SECOND
"""With a longer timeout, one split vote uses up the 5 s that the tests wait for a leader."""
FITTING_NS = 1_100 * MS
"""The longest timeout at the recommended factor: a second, and some time to start."""
FACTORS = (3, 5, 10, 20, 50, LARGEST_CLOCK_FACTOR)


def slow_timers(run: FailedRun) -> Cause | None:
    """Return slow timers as the cause, if the test gets further with faster clocks."""
    failure, variations = run.failure, run.variations
    if variations is None or not (is_overdue(failure.kind) and find_long_pause(run.history)):
        return None
    measured = variations.first_timeouts()
    if max(measured, default=0) < SLOW_NS:
        return None
    waits = [ns * variations.clock_factor for ns in measured]  # by the servers' own clocks
    factor = next((each for each in FACTORS if max(waits) <= each * FITTING_NS), None)
    if factor is None:
        return None
    faster = variations.with_clock_factor(factor)
    if faster.failure is not None and (
        failure.kind != "NoLeader" or faster.failure.kind == "NoLeader" or faster.verdict.is_inconclusive
    ):
        return None
    shortest, longest = (f"{ns / SECOND:.1f}" for ns in (min(waits), max(waits)))
    span = longest if shortest == longest else f"{shortest} to {longest}"
    outcome = "passes" if faster.failure is None else f"ends with {faster.failure.kind} instead"
    text = (
        f"The timers are too slow for this test: new servers wait {span} s before their first request. "
        f"With clocks {factor} times as fast, the test {outcome}."
    )
    advice = (
        f"add --clock-factor {factor} to test this Raft as it is, or choose election timeouts of 0.5 to 1 s"
    )
    return Cause("slow_timers", (), text, advice)
