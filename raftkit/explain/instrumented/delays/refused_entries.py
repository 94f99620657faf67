"""A follower does not take the entries or the snapshot that it needs."""

from collections.abc import Iterator

from raftkit.field_rules.breaches import Breach
from raftkit.field_rules.recording.history import APPEND, SNAPSHOT, History, Reply
from raftkit.field_rules.recording.life import Life, TraceMark
from raftkit.field_rules.recording.log import Log
from raftkit.field_rules.recording.variables import OF_THE_LOG, Field
from raftkit.field_rules.rule import rule
from raftkit.field_rules.rules.answers import SUCCESS, consistency_outcomes, follows_text, reply_text
from raftkit.field_rules.wrong_step import ONCE_NS, STALL_NS, Flaw, Omitted, Taken, WrongStep, overdue_ns
from raftkit.trace.calls import PaperCall


@rule(Field.TERM)
def refused_entries(history: History) -> Iterator[WrongStep]:
    """Yield the refusals of requests whose term is current, and whose previous entry the follower has."""
    for reply in history.replies(APPEND):
        before = reply.request.state
        if not reply.is_yes and before.term is not None and before.log and _is_wrongly_refused(reply):
            text = (
                f"{reply_text(reply)}, although its own term is {before.term}, and its log matches: "
                f"{follows_text(reply.call)}"
            )
            yield WrongStep(Breach.ENTRIES_REFUSED, text, Taken(reply.place, SUCCESS, Flaw.REFUSAL), ONCE_NS)


def _is_wrongly_refused(reply: Reply) -> bool:
    """Whether a follower has refused a current request that matches its log, and that would have got it further."""
    call, after = reply.call, reply.place.state
    if (after.term or 0) > call.term or consistency_outcomes(reply) != {True}:
        return False
    # A refused heartbeat holds nothing up, unless it has news of a commit.
    announces_commit = min(call.leader_commit or 0, call.covered_index) > (after.commit or 0)
    return bool(call.brought_entries) or announces_commit


@rule(Field.TERM)
def snapshot_ignored(history: History) -> Iterator[WrongStep]:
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


def _snapshot_ignored(reply: Reply, log: Log, delay_ns: int) -> WrongStep:
    """Describe a follower that got a snapshot and did not install it."""
    place, call = reply.place, reply.call
    text = (
        f"{place.who} got {place.request_text} {place.when}, and did not install it. The snapshot ends at index "
        f"{call.named_index} with term {call.named_term}, and its own log {log.text_at(call.named_index)}"
    )
    return WrongStep(
        Breach.SNAPSHOT_IGNORED, text, Omitted(reply.request, OF_THE_LOG, within_ns=STALL_NS), delay_ns
    )
