"""Finds out whether slow election timers are the reason why a test found no leader, or no agreement in time.

The trace shows only that no server asked for votes: a timer may be slow, or may have stopped. Two more runs tell these
apart. The first measures the timeouts, and the second repeats the test with clocks that are fast enough for them.
"""

from statistics import median

from raftkit.explain.cause import Cause, Grounds
from raftkit.explain.failed_run import FailedRun
from raftkit.explain.from_trace.timers import candidacies, find_long_pause
from raftkit.model import LARGEST_CLOCK_FACTOR, MS, SECOND, Failure, Result
from raftkit.model.evidence import FirstTimeouts
from raftkit.model.failure_kinds import is_overdue

SLOW_NS = 2 * SECOND
"""With a longer timeout, one split vote uses up the 5 s that the tests wait for a leader."""
FITTING_NS = 1_100 * MS
"""The longest timeout at the recommended factor: a second, and some time to start."""
FACTORS = (3, 5, 10, 20, 50, LARGEST_CLOCK_FACTOR)


def slow_timers(run: FailedRun) -> Cause | None:
    """Return slow timers as the cause, if the timeouts are long and have kept the test from getting further."""
    failure, variations = run.failure, run.variations
    if variations is None or not is_overdue(failure.kind) or find_long_pause(run.history) is None:
        return None
    measured = variations.first_timeouts()
    if max(measured.times_ns, default=0) < SLOW_NS:
        return None
    timeouts_ns = [ns * variations.clock_factor for ns in measured.times_ns]  # by the servers' own clocks
    causes = []
    with_other_bug = []
    for factor in _fitting_factors(max(timeouts_ns)):
        faster = variations.with_clock_factor(factor)
        if faster.failure is None:
            return _slow_timers_cause(timeouts_ns, factor, faster)
        if _gets_extra_runs(run, faster.failure) and not faster.verdict.is_inconclusive:
            causes.append(_slow_timers_cause(timeouts_ns, factor, faster))
        elif _ends_before_timeouts(run, measured):
            # A bug may still prevent a leader, but the first run has ended before that bug could matter.
            with_other_bug.append(_slow_timers_cause(timeouts_ns, factor, faster))
        if not is_overdue(faster.failure.kind):
            break
    return next(iter([*causes, *with_other_bug]), None)


def _fitting_factors(timeout_ns: int) -> list[int]:
    """Return the smallest usual factor that brings a timeout down to about a second, and the next.

    The few timeouts that were measured may all be short ones.
    """
    return [factor for factor in FACTORS if timeout_ns <= factor * FITTING_NS][:2]


def _gets_extra_runs(run: FailedRun, faster: Failure) -> bool:
    """Whether the first run has ended for want of an election, and the one with faster clocks for another reason."""
    lacks_election = run.failure.kind == "NoLeader" or not candidacies(run.history)
    return lacks_election and faster.kind != "NoLeader"


def _ends_before_timeouts(run: FailedRun, measured: FirstTimeouts) -> bool:
    """Whether the first run had no election, and was shorter than most timeouts."""
    if not measured.are_certain or min(measured.times_ns) < SLOW_NS or candidacies(run.history):
        return False
    return median(measured.times_ns) > run.history.end_ns


def _slow_timers_cause(timeouts_ns: list[int], factor: int, faster: Result) -> Cause:
    """Say how long the timeouts are, and how the test ends with faster clocks."""
    shortest, longest = (f"{ns / SECOND:.1f}" for ns in (min(timeouts_ns), max(timeouts_ns)))
    span = longest if shortest == longest else f"{shortest} to {longest}"
    outcome = "passes" if faster.failure is None else f"ends with {faster.failure.kind}"
    # If some servers are quick enough, the others may have missed their timeouts, and not have long ones.
    are_all_slow = min(timeouts_ns) > FITTING_NS
    start = "The timers are too slow for this test: new" if are_all_slow else "New"
    text = (
        f"{start} servers wait {span} s before their first election. "
        f"With clocks {factor} times as fast, the test {outcome}."
    )
    advice = (
        f"add --clock-factor {factor} to test this Raft as it is, or choose election timeouts of 0.5 to 1 s"
    )
    if faster.failure is not None and faster.failure.kind == "NoLeader":
        text += " So there is a second problem."
        advice = (
            "to see the second problem, run the command in the `faster` row, or choose timeouts of 0.5 to 1 s"
        )
    grounds = Grounds.FACT if are_all_slow else Grounds.INFERENCE
    return Cause("slow_timers", (), text, advice, is_final=True, clock_factor=factor, grounds=grounds)
