"""Finds which server broke the rule, and when; a cause is given only if the trace proves it."""

from collections.abc import Iterator, Sequence
from itertools import takewhile
from textwrap import indent

from raftkit.failure_kinds import Trait, has_trait, rule_of
from raftkit.model import SECOND, BareCause, Failure, seconds
from raftkit.paper_rules import GO_CODE, RELEASE, STEP_DOWN
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._subject import FailureContext
from raftkit.report.explain.causes._broken_promises import cut_by, unsaved_answer
from raftkit.report.explain.causes._early_elections import cause_of_early_election, cause_of_early_elections
from raftkit.report.explain.causes._ended_threads import cause_of_ended_threads
from raftkit.report.explain.causes._kept_conflict import kept_conflict
from raftkit.report.explain.causes._kept_leader import cause_of_kept_leader
from raftkit.report.explain.causes._lag import cause_of_flood, cause_of_lag, cause_of_refusal
from raftkit.report.explain.causes._late_answers import used_late_answer
from raftkit.report.explain.causes._lost_entries import Loss
from raftkit.report.explain.causes._misused_objects import advice_on_misuse
from raftkit.report.explain.causes._mixed_snapshot import mixed_by_sender
from raftkit.report.explain.causes._moved_twice import moved_twice
from raftkit.report.explain.causes._outdated_vote import cause_of_outdated_vote
from raftkit.report.explain.causes._own_snapshot import own_snapshot
from raftkit.report.explain.causes._refusal_that_cuts import cut_by_refusal
from raftkit.report.explain.causes._replaced_entry import applied_replaced_entry
from raftkit.report.explain.causes._resent import resent_request
from raftkit.report.explain.causes._second_vote import second_vote
from raftkit.report.explain.causes._silent_leader import cause_of_silence
from raftkit.report.explain.causes._suite_checks import cause_of_failed_check, never_committed
from raftkit.report.explain.causes._term_of_snapshot import took_term_of_snapshot
from raftkit.report.explain.causes._unrest import cause_of_unrest
from raftkit.report.explain.causes._votes import second_leader
from raftkit.report.explain.causes._waiting_for_old_leader import cause_of_waiting
from raftkit.report.explain.causes._wrong_apply import (
    another_command,
    applied_again,
    applied_elsewhere,
    numbered_twice,
    out_of_order,
)
from raftkit.report.explain.causes._wrong_commit import miscounted, old_term
from raftkit.report.explain.moments._elections import Elections
from raftkit.report.explain.moments._traffic import busiest_way
from raftkit.text import short_repr
from raftkit.trace import (
    Applied,
    Event,
    LockOverCall,
    Persisted,
    RpcReplied,
    RpcSent,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.causality import server_of

_TOO_SHORT = "check where this index comes from: the list is too short for it"
_AFTER_A_SNAPSHOT = "check that the log has this index: after a snapshot, the log no longer begins at index 1"
_ON_EXCEPTIONS = {
    "NeverAwaited": "write `await` before this call; in a thread, call time.sleep instead",
    "IndexError": _TOO_SHORT,
}
_ON_NONE = "find out what is None in this line: call() returns None if a message was lost"
_ON_PANICS = {
    "out of range": _TOO_SHORT,
    "nil pointer dereference": "find out what is nil in this line",
    "concurrent map": "take the lock wherever this map is used",
}
"""By what Go says when it ends a program."""
_TRYING_NS = 10 * SECOND
"""How long the tester offers a command to all servers."""


def _latest(events: Sequence[Event]) -> Iterator[Event]:
    """The events of that time, the last one first."""
    since_ns = events[-1].at_ns - _TRYING_NS if events else 0
    return takewhile(lambda event: event.at_ns >= since_ns, reversed(events))


def is_refused_everywhere(failure: Failure, events: Sequence[Event]) -> bool:
    """Whether a command was not agreed on since no server took it."""
    return failure.kind == "AgreementFailed" and not any(
        type(event) is Started and event.accepted for event in _latest(events)
    )


def _advice_on(failure: Failure, events: Sequence[Event]) -> str:
    """What usually leads to an exception, where that is worth more than its traceback."""
    if rule_of(failure.kind) is GO_CODE:
        advice = next((advice for words, advice in _ON_PANICS.items() if words in failure.summary), "")
    elif not (advice := advice_on_misuse(failure)):
        advice = _ON_NONE if "'NoneType'" in failure.summary else _ON_EXCEPTIONS.get(failure.kind, "")
    has_snapshots = any(type(event) in (SnapshotTaken, SnapshotApplied) for event in events)
    return _AFTER_A_SNAPSHOT if advice == _TOO_SHORT and has_snapshots else advice


def broken_by(failure: Failure, events: Sequence[Event], subject: FailureContext) -> Cause:
    """Return which server did what, and what to change; UNKNOWN if no server can be blamed."""
    last = events[subject.ends[-1]] if subject.ends else None
    kind, findings = failure.kind, failure.findings
    if has_trait(kind, Trait.HELD_LOCK) and (held := held_over_a_call(events)):
        return held
    if has_trait(kind, Trait.RAISED) and subject.servers and failure.where is not None:
        server = subject.servers[0]
        if known := (
            used_late_answer(events, server, failure)
            or moved_twice(events, server, failure)
            or applied_replaced_entry(events, server, failure)
        ):
            return known
        return _at(server, failure.where.at_ns, _advice_on(failure, events))
    if kind == "NoLeader":
        return (
            cause_of_early_elections(events)
            or cause_of_waiting(events)
            or Elections(events, findings.idle_servers).cause()
            or cause_of_kept_leader(events)
            or cause_of_unrest(events)
        )
    if is_refused_everywhere(failure, events):
        return cause_of_waiting(events) or Elections(events, findings.idle_servers).cause_of_refusals()
    if last is None:
        return UNKNOWN
    if has_trait(kind, Trait.FOREIGN_ENTRY) and (resent := resent_request(events, last, subject.index)):
        return resent
    if has_trait(kind, Trait.PROGRESS):
        cause = (
            applied_elsewhere(events)
            or cause_of_ended_threads(findings.ended_threads, events)
            or cause_of_early_elections(events)
            or cause_of_lag(events)
            or cause_of_silence(events)
            or Elections(events).cause_of_splits()
            or cause_of_kept_leader(events)
            or cause_of_unrest(events)
        )
        if kind == "MajorityStandsStill" and cause.rule is not STEP_DOWN:
            return Cause(cause.text)  # the check's own advice is about the leader that a voter may still hear
        return cause
    if kind in ("ElectionSafetyViolated", "ElectedWithoutMajority") and subject.term is not None:
        return second_leader(events, subject.term) or _bare(
            last if kind == "ElectedWithoutMajority" else None
        )
    if kind == "VotedTwice" and subject.term is not None and isinstance(last, RpcReplied | RpcSent):
        return second_vote(events, subject.term, last)
    if kind == "VotedForOutdatedLog" and isinstance(last, RpcReplied):
        return cause_of_outdated_vote(events, last, subject.index or 0, findings.entry_term or 0)
    if kind == "TermWentBack":
        return took_term_of_snapshot(events, last) or _bare(last)
    if kind == "AnsweredBeforeSaving" and subject.servers:
        return unsaved_answer(events, subject.servers[0], subject.index, subject.term) or _bare(last)
    if findings.second_vote and isinstance(last, RpcReplied):
        who = f"S{last.target} at t={seconds(last.at_ns)}"
        if kind == "VoteNotKept":
            return _at(last.target, last.at_ns, failure.advice)
        vote = f"it voted for S{last.source} in term {subject.term}"
        return Cause(f"{who}: {vote}, but had not saved this vote", failure.advice)
    if kind == "TermNotSaved" and subject.servers:
        return _unsaved_term(events, subject.servers[0], subject.term)
    if kind == "AcknowledgedEntryLost" and subject.servers and subject.index is not None:
        lost = subject.servers[0], subject.index
        return (
            cause_of_refusal(events, lost[0])
            or cut_by_refusal(events, *lost)
            or cut_by(events, *lost)
            or _bare(last)
        )
    if has_trait(kind, Trait.LOST_ENTRY) and subject.index is not None:
        return Loss(events, subject.index).who or _applied_another(events, last)
    if kind == "SnapshotMismatch" and isinstance(last, SnapshotApplied):
        return mixed_by_sender(events, last) or _bare(last)
    if kind == "SnapshotWentBack" and isinstance(last, SnapshotApplied):
        return own_snapshot(events, last) or _bare(last)
    if kind == "AppliedOutOfOrder" and isinstance(last, Applied):
        return out_of_order(events, last, findings.late_index) or _bare(last)
    if (
        kind in ("CommittedWithoutMajority", "CommittedOldTerm")
        and subject.index is not None
        and isinstance(last, Applied | RpcSent)
    ):
        if kind == "CommittedOldTerm":
            return old_term(events, last, subject.index)
        return miscounted(events, last, subject.index, findings.grown_entries)
    if has_trait(kind, Trait.MISPLACED):
        misplaced = numbered_twice(events) or applied_again(events) or applied_elsewhere(events)
        if kind == "CommandLost":
            return misplaced or never_committed(findings.missing_commands, events)
        return misplaced or (cause_of_failed_check(findings, events) if kind == "CheckFailed" else UNKNOWN)
    if kind == "EarlyElection":
        return cause_of_early_election(events) or _bare(last)
    if kind == "RpcFlood":
        return cause_of_flood(events) or _bare(last)
    if has_trait(kind, Trait.TRAFFIC):
        return busiest_way(events)
    if kind == "Deadlock" and subject.servers:
        server = subject.servers[0]
        if findings.lock_left_ns is not None:
            who = f"S{server} at t={seconds(findings.lock_left_ns)}"
            text = f"{who}: a thread took a lock, and ended without releasing it"
            return Cause(text, failure.advice, RELEASE)
        text = f"S{server}: it has done nothing since t={seconds(last.at_ns)}"
        return Cause(text, bare=BareCause(server, last.at_ns))
    return _bare(last) if has_trait(kind, Trait.OWN_STEP) else UNKNOWN


def _bare(event: Event | None) -> Cause:
    """A server and a moment, where what was observed says the rest."""
    actor = None if event is None else server_of(event)
    return UNKNOWN if event is None or actor is None else _at(actor, event.at_ns)


def _at(server: int, at_ns: int, advice: str = "") -> Cause:
    return Cause(f"S{server} at t={seconds(at_ns)}", advice, bare=BareCause(server, at_ns))


def _applied_another(events: Sequence[Event], last: Event) -> Cause:
    """A server that applied another command than the first at an index; and whether it had that one from itself."""
    if not isinstance(last, Applied):
        return UNKNOWN
    first = next(e for e in events if type(e) is Applied and e.index == last.index)
    what = (
        f"applied {short_repr(last.command)} at index {last.index}, "
        f"where S{first.server} had applied {short_repr(first.command)} at t={seconds(first.at_ns)}"
    )
    who = f"S{last.server} at t={seconds(last.at_ns)}"
    if kept := kept_conflict(events, last):
        return kept
    if why := another_command(events, last):
        return Cause(f"{why.text}. As a result, S{last.server} {what}", why.advice)
    text = f"{who}: it {what}"
    own = (last.server, last.index, last.command)
    for event in events:
        if type(event) is Started and event.accepted and (event.server, event.index, event.command) == own:
            return Cause(
                f"{text}. S{last.server} had accepted {short_repr(last.command)} itself, as leader of term {event.term}"
            )
    return Cause(text)


def _unsaved_term(events: Sequence[Event], server: int, term: int | None) -> Cause:
    saved_ns = next((e.at_ns for e in reversed(events) if type(e) is Persisted and e.server == server), None)
    last = (
        "it had never saved anything" if saved_ns is None else f"its last save was at t={seconds(saved_ns)}"
    )
    return Cause(f"S{server} acted in term {term}, but had not saved this term: {last}")


LONG_NS = SECOND
"""A lock that is held so long over calls stops a server."""


def held_over_a_call(events: Sequence[Event]) -> Cause:
    """Return who held which lock over which call for longest, unless that was short."""
    waits = [event for event in events if type(event) is LockOverCall]
    longest = max(waits, key=lambda event: event.waited_ns, default=None)
    if longest is None or longest.waited_ns < LONG_NS:
        return UNKNOWN
    return Cause(
        f"S{longest.server} until t={seconds(longest.at_ns)}: a thread held a lock while it waited for "
        f"{longest.over}; other threads waited {seconds(longest.waited_ns)} for this lock",
        "release the lock before call(), and take it again to handle the reply",
        headline=f"server {longest.server} held a lock during a call",
        thread=f"server {longest.server}, thread {longest.holder!r} held {longest.lock} while it waited for "
        f"{longest.over}\n{indent(longest.holder_stack.rstrip(), '    ')}",
    )


def unreturned_call(failure: Failure) -> str:
    """Return which call of the tester does not return, if the test never ends; else nothing."""
    call = failure.findings.unreturned_call
    return f"{call} has not returned" if call and failure.kind == "TestLimitExceeded" else ""
