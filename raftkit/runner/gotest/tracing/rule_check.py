"""Gives a tapped run to the oracles and the invariants. Nothing is written or explained, so this is cheap."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from raftkit.errors import MachineFault
from raftkit.model import Failure, suspicions_of
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.gotest.check_names import all_checks
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.tracing.clones import Rerun
from raftkit.runner.gotest.tracing.field_check import SKIPPED_FIELDS, find_violations
from raftkit.runner.gotest.tracing.stalls import find_stall, has_late_pause
from raftkit.runner.gotest.tracing.tap_reader import NoTrace, TapReader
from raftkit.runner.gotest.tracing.tapped_run import TappedRun, WrittenTrace, worst_of
from raftkit.runner.setup.slow_runs import STUCK_NS
from raftkit.support.explaining_limits import EXPLAINING_LIMITS, PastLimits, limits_text, within_limits
from raftkit.trace import Event
from raftkit.trace.collected import as_stored
from raftkit.worlds.messages import SourceLoaded


def check_rules(
    reader: TapReader,
    ended: ProcessResult,
    rerun: Rerun,
    *,
    seeks_stall: bool,
    sources: Sequence[SourceLoaded] | None = None,
) -> RuleCheck:
    """Check a run whose folder still exists. It has recorded fields if there are ``sources``."""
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
