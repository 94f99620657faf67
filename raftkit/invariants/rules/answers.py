"""When a follower may accept AppendEntries (Figure 2, rules 1 to 4 of the receiver)."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import APPEND, History, Reply
from raftkit.invariants.recording.log import Field, Log
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import LOGS, ViolationKind
from raftkit.model import LATE_INDEX_NS
from raftkit.trace.calls import PaperCall

SUCCESS = "success|^ok$|accept"
"""The names of the field by which a reply accepts."""


@rule(Field.TERM, Field.LOG)
def wrong_successes(history: History) -> Iterator[Violation]:
    """A follower accepts a request only if its term is not old and the logs match. Then it has the entries."""
    for reply in history.replies(APPEND):
        before = reply.request.state
        if reply.is_yes and before.term is not None and before.log:
            yield from _wrongly_accepted(history, reply, before.term, before.log)


def reply_text(reply: Reply) -> str:
    """Say who has accepted or refused which request."""
    place = reply.place
    return f"{place.who} {'accepted' if reply.is_yes else 'refused'} {place.request_text} {place.when}"


def follows_text(call: PaperCall) -> str:
    """Say which entry a request claims to follow."""
    return f"the request's previous entry is index {call.named_index} with term {call.named_term}"


def _wrongly_accepted(history: History, reply: Reply, term: int, log: Log) -> Iterator[Violation]:
    """Check a success against rules 1 to 4 of AppendEntries, given the follower's term and log at its arrival."""
    call, outcomes = reply.call, consistency_outcomes(reply)
    if call.acknowledged_by(reply.fields) < call.covered_index:
        return  # the reply says itself how far the logs agree
    decision = Taken(reply.place, SUCCESS, Flaw.DECISION)
    is_still_current = max(term, reply.place.state.term or 0) <= call.term
    if term > call.term and _has_effect(history, reply):
        text = f"{reply_text(reply)}, although its own term was {term}"
        yield Violation(ViolationKind.OLD_TERM_ACCEPTED, text, decision, only=LOGS)
    elif outcomes == {False} and _has_effect(history, reply):
        text = f"{reply_text(reply)}, although {follows_text(call)}, and its own log {log.text_at(call.named_index)}"
        yield Violation(ViolationKind.ACCEPTED_ON_ANOTHER_LOG, text, decision)
    elif False not in outcomes and is_still_current:
        yield from _entries_not_stored(reply)


def consistency_outcomes(reply: Reply) -> set[bool | None]:
    """Return the results that the consistency check can have had; None stands for one that is unknown.

    The handler may have waited for the lock. So every state counts up to its own first change of the log.
    """
    states = [reply.request.state]
    for change in reply.place.life.changes_between(reply.request.position, reply.place.position):
        if change.writes[-1].thread == reply.place.thread and change.after.log != change.before.log:
            break
        states.append(change.after)
    return {_has_previous_entry(state.log, reply.call) if state.log else None for state in states}


def _has_previous_entry(log: Log, call: PaperCall) -> bool | None:
    """Whether a log has the entry that a request follows (Raft §5.3); None where a snapshot hides that entry."""
    if log.is_before_first(call.named_index) and log.base <= 0:
        return True
    if call.named_index > log.last:
        return False
    term = log.term_at(call.named_index)
    return None if term is None else term == call.named_term


def _has_effect(history: History, reply: Reply) -> bool:
    """Whether a success matters: some designs accept every heartbeat, and draw no conclusion from that.

    It matters if the follower has changed its log or commit index, or if the leader soon raises its match index to it.
    """
    place, call, before = reply.place, reply.call, reply.request.state
    if call.brought_entries or (before.commit, before.log) != (place.state.commit, place.state.log):
        return True
    leader = history.life_of(call.source, place.position)
    for change in leader.changes_after(place.position) if leader else ():
        if change.writes[-1].at_ns > place.at_ns + LATE_INDEX_NS:
            break
        old, new = ((state.match or {}).get(place.server, 0) for state in (change.before, change.after))
        if old < new == call.named_index:
            return True
    return False


def _entries_not_stored(reply: Reply) -> Iterator[Violation]:
    """Yield a step for the first accepted entry that the follower's log never had during the handler."""
    logs = [state.log for state in reply.states() if state.log]
    if len(logs) < len(reply.states()):
        return  # a log that cannot be read may have had them
    for index, (term, _) in reply.call.brought_entries.items():
        if not any(log.has(index, term) for log in logs):
            text = (
                f"{reply_text(reply)}, with an entry of term {term} for index {index}, "
                f"but afterwards its log {logs[-1].text_at(index)}"
            )
            step, entries = Omitted(reply.request, (Field.LOG,)), range(index, reply.call.covered_index + 1)
            yield Violation(ViolationKind.ENTRIES_NOT_STORED, text, step, entries=entries)
            return
