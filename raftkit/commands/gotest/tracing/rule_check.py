"""Gives a tapped run to the oracles. Nothing is written or explained, so this is cheap enough for runs that pass."""

from dataclasses import dataclass, replace
from functools import partial

from raftkit.commands.gotest.process import ProcessResult
from raftkit.commands.gotest.tracing.stalls import find_stall, has_late_pause
from raftkit.commands.gotest.tracing.tap_reader import NoTrace, TapReader
from raftkit.model import Failure, Result, Verdict
from raftkit.runner.slow_runs import STUCK_NS
from raftkit.support.explaining_limits import EXPLAINING_LIMITS, PastLimits, limits_text, within_limits

_NO_RESULT = Result(id="", part="", title="", verdict=Verdict.PASSED, seed=0)
"""Only the first and the last event name the result, and no oracle reads it there."""


@dataclass(frozen=True, slots=True, kw_only=True)
class RuleCheck:
    """What the trace of a run shows.

    Attributes:
        wrong_steps: The first of each kind that the fields show, the earliest first. They have no line yet.
        blind_spot: Why not all rules were checked; mostly empty.
        stall: What was overdue at the end, if that was sought.
        late_pauses_ns: When that time began, if it had pauses.
    """

    broken_rule: Failure | None = None
    wrong_steps: tuple[Failure, ...] = ()
    blind_spot: str = ""
    stall: str = ""
    late_pauses_ns: int | None = None


def check_rules(reader: TapReader, ended: ProcessResult, *, seeks_stall: bool) -> RuleCheck:
    """Check a run whose folder still exists."""
    try:
        return within_limits(partial(_check, reader, ended, seeks_stall), EXPLAINING_LIMITS)
    except PastLimits:
        return RuleCheck(blind_spot=f"that needs more than {limits_text(EXPLAINING_LIMITS)}")
    except NoTrace as error:
        return RuleCheck(blind_spot=str(error))
    except Exception as error:  # the lab may have forged the taps
        return RuleCheck(blind_spot=f"raftkit could not read the run ({type(error).__name__})")


def _check(reader: TapReader, ended: ProcessResult, seeks_stall: bool) -> RuleCheck:
    run = reader.read(ended, _NO_RESULT, lambda file, line: "")
    if not run.layout.groups:
        raise NoTrace("the test starts no Raft")
    judged = run.judge_groups()
    if objection := judged.objection:
        evidence = replace(objection.failure.findings, rule_broken_ns=objection.at_ns)
        return RuleCheck(broken_rule=replace(objection.failure, evidence=evidence))
    if judged.blind_spot or not seeks_stall or ended.lab_ns < STUCK_NS:
        return RuleCheck(blind_spot=judged.blind_spot)
    events = run.events()
    late_pauses_ns = events[-1].at_ns - STUCK_NS if has_late_pause(events) else None
    return RuleCheck(stall=find_stall(events), late_pauses_ns=late_pauses_ns)
