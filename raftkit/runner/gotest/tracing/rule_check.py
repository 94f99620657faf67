"""Gives a tapped run to the oracles and the invariants, and looks for a stall at its end.

Nothing is written or explained, so this is cheap.
"""

import gc
from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from raftkit.errors import MachineFault
from raftkit.explain.violations import failure_of_step
from raftkit.invariants.check import check_fields, find_reported_step
from raftkit.invariants.recording.history import History
from raftkit.model import STATE_INVARIANTS, Failure, seconds, suspicions_of
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.gotest.check_names import all_checks
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.tracing.clones import Rerun
from raftkit.runner.gotest.tracing.tap_reader import NoTrace, TapReader, recording_of
from raftkit.runner.gotest.tracing.tapped_run import TappedRun, WrittenTrace, worst_of
from raftkit.runner.setup.slow_runs import STUCK_NS
from raftkit.support.explaining_limits import EXPLAINING_LIMITS, PastLimits, limits_text, within_limits
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultEnded,
    Held,
    NetworkChanged,
    OperationCalled,
    OperationReturned,
    Restored,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
    TestBegan,
    TestEnded,
)
from raftkit.trace.calls import CallReader
from raftkit.trace.collected import as_stored
from raftkit.trace.history import RunHistory
from raftkit.worlds.messages import SourceLoaded

SKIPPED_FIELDS = frozenset({STATE_INVARIANTS})


def check_rules(
    reader: TapReader,
    ended: ProcessResult,
    rerun: Rerun,
    *,
    seeks_stall: bool,
    sources: Sequence[SourceLoaded] | None = None,
) -> RuleCheck:
    """Check a run whose folder still exists. It has recorded fields if there are ``sources``."""
    # A check keeps nearly all of its objects until it ends, so collections would take a sixth of its time in vain.
    was_collecting = gc.isenabled()
    gc.disable()
    try:
        return within_limits(partial(_check, reader, ended, seeks_stall, sources, rerun), EXPLAINING_LIMITS)
    except PastLimits:
        return _unread(f"checking them needs more than {limits_text(EXPLAINING_LIMITS)}")
    except NoTrace as error:
        return _unread(str(error))
    except (RunCancelled, MachineFault):
        raise
    except Exception as error:  # the lab may have forged the taps
        return _unread(f"raftkit could not read the run ({type(error).__name__})")
    finally:
        if was_collecting:
            gc.enable()


def _unread(reason: str) -> RuleCheck:
    return RuleCheck(blind_spot=reason, skipped_checks=all_checks())


def _check(
    reader: TapReader,
    ended: ProcessResult,
    seeks_stall: bool,
    sources: Sequence[SourceLoaded] | None,
    rerun: Rerun,
) -> RuleCheck:
    run = reader.read_checked(ended, rerun, sources or ())
    if not run.layout.groups:
        return RuleCheck(blind_spot="the test starts no Raft")  # so there was nothing to skip
    judged, check = (run.judge_groups(), RuleCheck()) if sources is None else _with_fields(run)
    check = replace(
        check,
        events=judged.lines - judged.log_lines,
        has_messages=judged.has_read_messages or bool(judged.objection),
        skipped_checks=judged.skipped_checks | check.skipped_checks,
        suspicions=suspicions_of(judged.not_judged) | check.suspicions,
    )
    if objection := judged.objection:
        evidence = replace(objection.failure.any_evidence, rule_broken_ns=objection.at_ns)
        return replace(check, broken_rule=replace(objection.failure, evidence=evidence))
    reasons = [judged.blind_spot] if judged.blind_spot else [check.blind_spot, judged.left_out]
    check = replace(check, blind_spot="; ".join(filter(None, reasons)))
    if judged.blind_spot or not seeks_stall or ended.lab_ns < STUCK_NS:
        return check
    events = run.events()
    late_pauses_ns = events[-1].at_ns - STUCK_NS if has_late_pause(events) else None
    return replace(check, stall=find_stall(events), late_pauses_ns=late_pauses_ns)


def _with_fields(run: TappedRun) -> tuple[WrittenTrace, RuleCheck]:
    """Judge each group; return the worst by its messages, and what the fields of all show."""
    if run.unseen.reason:
        return run.judge_groups(), RuleCheck()
    if not run.setting.sources:
        why = "the lab does not compile with the code that raftkit adds to record fields"
        return run.judge_groups(), RuleCheck(blind_spot=why, skipped_checks=SKIPPED_FIELDS)
    judged: list[WrittenTrace] = []
    checks: list[RuleCheck] = []
    for group in run.layout.groups:
        events: list[Event] = []
        written = run.judge_group(group, events)
        judged.append(written)
        checks.append(find_violations(written, as_stored(events)))
    steps = [step for check in checks for step in check.violations]
    firsts: dict[str, Failure] = {}
    # As within a group, an unconfirmed step must not hide a later, confirmed one.
    for step in sorted(steps, key=lambda each: (not each.witness, each.any_evidence.rule_broken_ns or 0)):
        firsts.setdefault(step.variant, step)
    return worst_of(judged), RuleCheck(
        violations=tuple(firsts.values()),
        rules=max(check.rules for check in checks),
        blind_spot=next((check.blind_spot for check in checks if check.blind_spot), ""),
        skipped_checks=frozenset().union(*(check.skipped_checks for check in checks)),
        suspicions=frozenset().union(*(check.suspicions for check in checks)),
    )


# A stall is the proof that a run was stuck at its end, and not merely late.
#
# A tester's patience proves nothing. For example, it waits half a minute for an entry that an extra election has
# rightly replaced. So the trace must show something that every correct lab would have done in that time.

_CHANGES = (Connected, Disconnected, FaultBegan, FaultEnded, NetworkChanged, ServerCrashed, ServerCreated)


def find_stall(events: Sequence[Event]) -> str:
    """Say what was overdue throughout the last ``STUCK_NS`` of a run, while the tester changed nothing; or nothing."""
    began, since_ns = events[0], events[-1].at_ns - STUCK_NS
    assert isinstance(began, TestBegan)
    if any(isinstance(each, _CHANGES) and each.at_ns >= since_ns for each in events):
        return ""
    kinds = list(map(type, events))
    if kinds.count(FaultBegan) > kinds.count(FaultEnded):  # a partition
        return ""
    links = {each.server: type(each) for each in events if isinstance(each, Connected | Disconnected)}
    connected = sorted(server for server, kind in links.items() if kind is Connected)
    if began.clerks:
        return _stuck_clerk(events, since_ns) if len(connected) == began.servers else ""
    networks = [each for each in events if type(each) is NetworkChanged]
    is_lossy = any(each.unreliable or each.long_reordering for each in networks[-1:])
    has_majority = len(began.groups) == 1 and 2 * len(connected) > began.servers
    return _stuck_raft(events, connected, since_ns) if has_majority and not is_lossy else ""


def has_late_pause(events: Sequence[Event]) -> bool:
    """Whether a goroutine was held during the time that :func:`find_stall` looks at."""
    return any(type(each) is Held and each.until_ns > events[-1].at_ns - STUCK_NS for each in events)


def _stuck_raft(events: Sequence[Event], connected: list[int], since_ns: int) -> str:
    """A majority elects a leader. All apply what that leader has applied, or has accepted in its own term."""
    calls = filter(None, map(CallReader().read, events))
    late = [call for call in calls if call.sent_ns >= since_ns and call.source in connected]
    leaders = {call.leadership for call in late if call.leadership}
    if (
        len(leaders) > 1
        or len(connected) == 1
        or any(call.kind is None or call.term is None for call in late)
    ):
        return ""
    if not leaders:
        return f"no connected server has sent anything as a leader since t={seconds(since_ns)}"
    (leader, term), due = leaders.pop(), 0
    applied: dict[int, int] = {}
    for event in events:
        if isinstance(event, Applied | SnapshotApplied | Restored):
            if event.at_ns >= since_ns:
                return ""
            applied[event.server] = max(event.index, applied.get(event.server, 0))
        if type(event) is ServerCrashed and event.server == leader:
            due = 0  # it forgets what is committed
        elif isinstance(event, Applied | Started) and event.server == leader and event.at_ns < since_ns:
            is_due = isinstance(event, Applied) or (event.accepted and event.term == term)
            due = max(due, event.index) if is_due else due
    for server in connected:
        if (index := applied.get(server, 0)) < due:
            return (
                f"S{server} has applied only up to index {index} of {due}, although the leader, "
                f"S{leader}, can reach it"
            )
    return ""


def _stuck_clerk(events: Sequence[Event], since_ns: int) -> str:
    """Some call returns. But the lab lets a handler wait for ever for an index that its server never reaches."""
    waiting: dict[int, OperationCalled] = {}
    last_starts: dict[int | None, Started] = {}
    applied: set[tuple[int, int]] = set()
    for event in events:
        if type(event) is OperationCalled and event.at_ns < since_ns:
            waiting[event.operation] = event
        elif type(event) is OperationReturned:
            if event.at_ns >= since_ns:
                return ""
            waiting.pop(event.operation, None)
        elif type(event) is Started:
            last_starts[event.operation] = event
        elif type(event) is Applied:
            applied.add((event.server, event.index))
    starts = [last_starts.get(operation) for operation in waiting]
    if not starts or not all(each and (each.server, each.index) in applied for each in starts):
        return ""
    first = next(iter(waiting.values()))
    return f"C{first.client}'s call at t={seconds(first.at_ns)} has not returned, although Raft has applied its index"


def find_violations(written: WrittenTrace, events: Sequence[Event]) -> RuleCheck:
    """Give one group to the invariants. Return one violation of each kind, and how much they have checked."""
    recording, seen = recording_of(written, written.checked_lines), _checked_events(written, events)
    if recording is None:
        if written.checked_lines < written.lines - 1:
            return RuleCheck()  # a group that begins late has none
        return RuleCheck(
            blind_spot="the run left no recording of Raft's fields", skipped_checks=SKIPPED_FIELDS
        )
    check = check_fields(recording, seen, written.clones(seen))
    steps = [
        replace(each, evidence=replace(each.any_evidence, checked_until_ns=seen[-1].at_ns))
        for each in map(failure_of_step, check.steps)
    ]
    return RuleCheck(
        violations=tuple(steps),
        rules=len(check.rules),
        blind_spot=check.left_out,
        skipped_checks=SKIPPED_FIELDS if check.has_skipped else frozenset(),
        suspicions=check.suspicions,
    )


def has_step(step: Failure, written: WrittenTrace, events: Sequence[Event]) -> bool:
    """Whether the violation has happened in this group."""
    recording, trace = (
        recording_of(written, written.checked_lines),
        RunHistory(_checked_events(written, events)),
    )
    return recording is not None and find_reported_step(History(recording, trace), step) is not None


def _checked_events(written: WrittenTrace, events: Sequence[Event]) -> list[Event]:
    """Return the beginning of a trace that the rules read, as if the test had ended there."""
    seen = events[: written.checked_lines]
    return [*seen, TestEnded(seen[-1].at_ns, "passed", "")]
