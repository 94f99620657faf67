"""A follower gives the answer that the rule gives for its state (Figures 2 and 13, the receivers' rules)."""

from collections.abc import Iterator

from raftkit.explain.watched.breaches import LOGS, Breach
from raftkit.explain.watched.finding import ONCE_NS, STALL_NS, Finding, Flaw, Omitted, Taken, overdue_ns
from raftkit.explain.watched.history import APPEND, SNAPSHOT, History, Reply
from raftkit.explain.watched.life import Life, TraceMark
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.variables import OF_THE_LOG, Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace.calls import PaperCall

SUCCESS = "success|^ok$|accept"
"""The names of the field by which a reply accepts."""


def to_entries(history: History) -> Iterator[Finding]:
    """Yield the wrong replies to AppendEntries.

    A follower accepts if, and only if, the request's term is not old and its log matches. Then it has the entries.
    """
    for reply in history.replies(APPEND):
        before = reply.request.state
        if before.term is None or before.log is None:
            continue
        if reply.is_yes:
            yield from _wrongly_accepted(history, reply, before.term, before.log)
        elif _is_wrongly_refused(reply):
            text = (
                f"{_reply_text(reply)}, although its own term is {before.term}, and its log matches: "
                f"{_follows_text(reply.call)}"
            )
            yield Finding(Breach.ENTRIES_REFUSED, text, Taken(reply.place, SUCCESS, Flaw.REFUSAL), ONCE_NS)


def _reply_text(reply: Reply) -> str:
    place = reply.place
    return f"{place.who} {'accepted' if reply.is_yes else 'refused'} {place.request_text} {place.when}"


def _follows_text(call: PaperCall) -> str:
    return f"the request follows index {call.named_index} with term {call.named_term}"


def _is_wrongly_refused(reply: Reply) -> bool:
    """Whether a follower has refused a current request that matches its log, and that would have got it further."""
    call, after = reply.call, reply.place.state
    if (after.term or 0) > call.term or _consistency_outcomes(reply) != {True}:
        return False
    # A refused heartbeat holds nothing up, unless it has news of a commit.
    announces_commit = min(call.leader_commit or 0, call.covered_index) > (after.commit or 0)
    return bool(call.brought_entries) or announces_commit


def _wrongly_accepted(history: History, reply: Reply, term: int, log: Log) -> Iterator[Finding]:
    """Check a success against rules 1 to 4 of AppendEntries, given the follower's term and log at its arrival."""
    call, outcomes = reply.call, _consistency_outcomes(reply)
    if call.acknowledged_by(reply.fields) < call.covered_index:
        return  # the reply says itself how far the logs agree
    decision = Taken(reply.place, SUCCESS, Flaw.DECISION)
    is_still_current = max(term, reply.place.state.term or 0) <= call.term
    if term > call.term and _has_effect(history, reply):
        text = f"{_reply_text(reply)}, although its own term was {term}"
        yield Finding(Breach.OLD_TERM_ACCEPTED, text, decision, only=LOGS)
    elif outcomes == {False} and _has_effect(history, reply):
        text = f"{_reply_text(reply)}, although {_follows_text(call)}, and its own log {log.text_at(call.named_index)}"
        yield Finding(Breach.ACCEPTED_ON_ANOTHER_LOG, text, decision)
    elif False not in outcomes and is_still_current:
        yield from _entries_not_stored(reply)


def _consistency_outcomes(reply: Reply) -> set[bool | None]:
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


def _entries_not_stored(reply: Reply) -> Iterator[Finding]:
    """Yield a finding for the first accepted entry that the follower's log did not have at any time in the handler."""
    logs = [state.log for state in reply.states() if state.log]
    if len(logs) < len(reply.states()):
        return  # a log that cannot be read may have had them
    for index, (term, _) in reply.call.brought_entries.items():
        if not any(log.has(index, term) for log in logs):
            text = (
                f"{_reply_text(reply)}, with an entry of term {term} for index {index}, "
                f"but afterwards its log {logs[-1].text_at(index)}"
            )
            yield Finding(Breach.ENTRIES_NOT_STORED, text, Omitted(reply.request, (Field.LOG,)))
            return


def snapshot_ignored(history: History) -> Iterator[Finding]:
    """Yield the first snapshot in each term that a follower needed, as it lacks its last entry, and never installed."""
    reported: set[tuple[Life, int]] = set()
    for reply in history.replies(SNAPSHOT):
        place, call, log = reply.place, reply.call, reply.place.state.log
        if log is None or place.state.term != call.term or (place.life, call.term) in reported:
            continue
        if delay_ns := _install_overdue_ns(place, call):
            reported.add((place.life, call.term))
            yield _snapshot_ignored(reply, log, delay_ns)


def _install_overdue_ns(place: TraceMark, call: PaperCall) -> int:
    """Return for how long a log lacks a snapshot's last entry, if it never gets it: an install may come later."""
    return overdue_ns(
        place, lambda state: state.log is None or state.log.has(call.named_index, call.named_term)
    )


def _snapshot_ignored(reply: Reply, log: Log, delay_ns: int) -> Finding:
    """Describe a follower that got a snapshot and did not install it."""
    place, call = reply.place, reply.call
    text = (
        f"{place.who} got {place.request_text} {place.when}, and did not install it. The snapshot ends at index "
        f"{call.named_index} with term {call.named_term}, and its own log {log.text_at(call.named_index)}"
    )
    return Finding(
        Breach.SNAPSHOT_IGNORED, text, Omitted(reply.request, OF_THE_LOG, within_ns=STALL_NS), delay_ns
    )
