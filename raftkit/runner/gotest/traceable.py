"""Which failures of a lab's own tests a second, tapped run can explain, and what that costs.

If a Raft sends over 1,000 RPCs a second until its test fails, the second run ends where that flood begins, provided
that the test has only waited in vain or counted RPCs, and that this part shows a violation.

When a test of a service hangs, the second run usually ends two virtual seconds after the stuck call began, or after
the tester's last change to the network. A call counts as stuck if, at the test's time limit, it has taken 20 s, or at
least 2 s and twice as long as any call that returned.
"""

from raftkit.course.complaints import kind_meant
from raftkit.model import INVARIANT_VIOLATION, MS, SECOND, Clock, Result
from raftkit.model.evidence import Flood
from raftkit.model.failure_kinds import Trait, has_trait, is_overdue
from raftkit.support.explaining_limits import AFTER_STEP_NS

TRACED_KINDS = ("TestFailed", "Panic", "FatalError", "ProcessDied", "TestLimitExceeded")
"""Other failures name their line themselves, or end at a moment of real time."""
TRACE_FACTOR = 6
"""A tapped run and its explanation take about this many times the processor time of the first run."""
FLOOD_FACTOR = 25
"""The same for a whole flood, whose first run does little but send what the second must record."""
AFTER_HANG_NS = (2 * SECOND, 20 * SECOND)
"""How long the second run of a hang goes on. The longer time is for a clerk whose requests have not arrived by then:
labrpc takes up to 7 s to fail a request to a server that is down."""
LOCKOUT_STOPS_NS = (8 * SECOND, 30 * SECOND)
"""Where the second run of a test that hangs at a lock may end. The first run does not tell when that hang began."""
AFTER_RULE_NS = 20 * MS
"""How long the second run goes on after a broken rule."""


def is_broken_rule(result: Result) -> bool:
    """Whether an oracle has failed a run, and not its tester."""
    return result.failure is not None and result.failure.any_evidence.rule_broken_ns is not None


def can_be_traced(result: Result) -> bool:
    """Whether a second run of its seed can explain a result."""
    return is_broken_rule(result) or (
        result.clock is Clock.VIRTUAL and result.failure is not None and result.failure.kind in TRACED_KINDS
    )


def early_stops(result: Result) -> list[int]:
    """Return the times at which the second run of a hang or a broken rule may end, the earliest first."""
    if result.failure and (broken_ns := result.failure.any_evidence.rule_broken_ns) is not None:
        last_ns = result.failure.any_evidence.checked_until_ns or broken_ns
        # A run that ends at about that time anyway could end before it is stopped.
        return [last_ns + AFTER_RULE_NS] if last_ns + SECOND < result.lab_ns else []
    progress = result.failure.any_evidence.progress if result.failure else None
    if progress is None or not progress.stuck_since_ns:
        return []
    return [stop for after in AFTER_HANG_NS if (stop := progress.settled_ns + after) < result.lab_ns]


def stops_after_step(result: Result) -> list[int]:
    """Return the times at which the second run that explains a violation may end, the earliest first."""
    if result.failure is None or result.failure.kind != INVARIANT_VIOLATION:
        return []
    stops = ((result.failure.any_evidence.rule_broken_ns or 0) + after for after in AFTER_STEP_NS)
    return [stop for stop in stops if stop + SECOND < result.lab_ns]


def lockout_stops(result: Result) -> list[int]:
    """Return the times at which the second run of a test that hangs at a lock may end, the earliest first."""
    is_locked_out = result.failure is not None and result.failure.any_evidence.locked_out_at
    return [stop for stop in LOCKOUT_STOPS_NS if is_locked_out and stop < result.lab_ns]


def explaining_flood(result: Result) -> Flood | None:
    """Return the flood of RPCs in which a test has failed, if that can be the reason.

    A flood can hold up an agreement, but it makes no server apply a wrong command. That step may come much later.
    """
    if (failure := result.failure) is None:
        return None
    kind = kind_meant(failure)
    is_symptom = failure.kind == "TestLimitExceeded" or is_overdue(kind) or has_trait(kind, Trait.TRAFFIC)
    return failure.any_evidence.flood if is_symptom else None


def tracing_seconds(result: Result) -> float:
    """Return about how much processor time the second run and its explanation take."""
    if flood := explaining_flood(result):
        return TRACE_FACTOR * result.cpu_seconds * flood.rpcs_before / flood.rpcs
    if result.failure and result.failure.any_evidence.flood:
        return FLOOD_FACTOR * result.cpu_seconds
    stops = stops_after_step(result) or early_stops(result) or lockout_stops(result)
    return TRACE_FACTOR * result.cpu_seconds * (stops[0] / result.lab_ns if stops else 1)
