"""A follower gives the answer that the rule gives for its state (Figures 2 and 13, the receivers' rules)."""

from collections.abc import Iterator

from raftkit.explain.history import APPEND, SNAPSHOT
from raftkit.explain.watched.breaches import LOGS, Breach
from raftkit.explain.watched.finding import ONCE_NS, STALL_NS, Finding, Flaw, Omitted, Taken, never
from raftkit.explain.watched.history import History, Reply
from raftkit.explain.watched.life import Life
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.variables import OF_THE_LOG, Field, State
from raftkit.model import LATE_INDEX_NS
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import number

SUCCESS = "success|^ok$|accept"
"""The names of the field by which a reply accepts."""


def to_entries(history: History) -> Iterator[Finding]:
    """A follower accepts entries if, and only if, their term is not old and its log matches. Then it has them."""
    for reply in history.replies(APPEND):
        place, call, states = reply.place, reply.call, _deciding(reply)
        log, term = states[0].log, states[0].term
        if term is None or log is None:
            continue
        matches = {each.log and _matches(each.log, call) for each in states}
        did = f"{place.who} {'accepted' if reply.is_yes else 'refused'} {place.named} {place.when}"
        step, follows = (
            Taken(place, SUCCESS, Flaw.DECISION),
            f"the request follows index {call.named_index} with term {call.named_term}",
        )
        if not reply.is_yes:
            # A refused heartbeat holds nothing up, unless it has news of a commit.
            has_news = call.brought_entries or min(
                number(call.request.args, "commit") or 0, call.covered_index
            ) > (place.state.commit or 0)
            if matches == {True} and (place.state.term or 0) <= call.term and has_news:
                text = f"{did}, although its own term is {term}, and its log matches: {follows}"
                yield Finding(Breach.ENTRIES_REFUSED, text, Taken(place, SUCCESS, Flaw.REFUSAL), ONCE_NS)
        elif call.acknowledged_by(reply.fields) < call.covered_index:
            continue  # the reply says itself how far the logs agree
        elif term > call.term and _has_effect(history, reply):
            yield Finding(
                Breach.OLD_TERM_ACCEPTED,
                f"{did}, although its own term was {term}",
                step,
                only=LOGS,
            )
        elif matches == {False} and _has_effect(history, reply):
            text = f"{did}, although {follows}, and its own log {log.at(call.named_index)}"
            yield Finding(
                Breach.MISMATCH_ACCEPTED,
                text,
                step,
            )
        elif False not in matches and term <= call.term >= (place.state.term or 0):
            yield from _not_stored(reply, did)


def _deciding(reply: Reply) -> list[State]:
    """The states in which the handler may have decided: it may have waited for the lock."""
    states = [reply.request.state]
    for change in reply.place.life.changes_between(reply.request.position, reply.place.position):
        if change.writes[-1].thread == reply.place.thread and change.after.log != change.before.log:
            break
        states.append(change.after)
    return states


def _matches(log: Log, call: PaperCall) -> bool | None:
    """The consistency check; None where a snapshot hides the entry."""
    if call.named_index <= 0 and log.base <= 0:
        return True
    term = log.term_at(call.named_index)
    return False if call.named_index > log.last else None if term is None else term == call.named_term


def _has_effect(history: History, reply: Reply) -> bool:
    """Whether a success matters: some designs accept every heartbeat, and draw no conclusion from that."""
    place, call, before = reply.place, reply.call, reply.request.state
    if call.brought_entries or (before.commit, before.log) != (place.state.commit, place.state.log):
        return True
    leader = history.life_of(call.source, place.position)
    for change in leader.changes_after(place.position) if leader else ():
        if change.writes[-1].at_ns > place.at_ns + LATE_INDEX_NS:
            break
        old, new = ((each.match or {}).get(place.server, 0) for each in (change.before, change.after))
        if old < new == call.named_index:
            return True
    return False


def _not_stored(reply: Reply, did: str) -> Iterator[Finding]:
    logs = [each.log for each in reply.place.life.states_between(reply.request, reply.place)]
    for index, (term, _) in reply.call.brought_entries.items():
        if (log := logs[-1]) and not any(each is None or each.has(index, term) for each in logs):
            text = f"{did}, with an entry of term {term} for index {index}, but afterwards its log {log.at(index)}"
            yield Finding(
                Breach.ENTRIES_NOT_STORED,
                text,
                Omitted(reply.request, (Field.LOG,)),
            )
            return


def to_snapshots(history: History) -> Iterator[Finding]:
    """A follower installs a snapshot whose last entry it does not have."""
    ignored: set[tuple[Life, int]] = set()
    for reply in history.replies(SNAPSHOT):
        place, call, log = reply.place, reply.call, reply.place.state.log
        if log is None or place.state.term != call.term or (place.life, call.term) in ignored:
            continue
        if delay := _never_installed(reply):
            ignored.add((place.life, call.term))
            text = (
                f"{place.who} got {place.named} {place.when}, and did not install it. The snapshot ends at index "
                f"{call.named_index} with term {call.named_term}, and its own log {log.at(call.named_index)}"
            )
            yield Finding(
                Breach.SNAPSHOT_IGNORED,
                text,
                Omitted(reply.request, OF_THE_LOG, within_ns=STALL_NS),
                delay,
            )


def _never_installed(reply: Reply) -> int:
    call = reply.call
    return never(
        reply.place, lambda state: state.log is None or state.log.has(call.named_index, call.named_term)
    )
