"""A follower does not take the snapshot that it needs."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import SNAPSHOT, History
from raftkit.invariants.recording.incarnation import Life, TraceMark
from raftkit.invariants.recording.variables import OF_THE_LOG, Field
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import STALL_NS, Omitted, Violation, overdue_ns
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace.calls import PaperCall


@rule(Field.TERM)
def snapshot_ignored(history: History) -> Iterator[Violation]:
    """Yield the first snapshot in each term that a follower needed, as it lacks its last entry, and never installed."""
    reported: set[tuple[Life, int]] = set()
    for reply in history.replies(SNAPSHOT):
        place, call, log = reply.place, reply.call, reply.place.state.log
        if log is None or place.state.term != call.term or (place.life, call.term) in reported:
            continue
        if delay_ns := _install_overdue_ns(place, call):
            reported.add((place.life, call.term))
            text = (
                f"{place.who} got {place.request_text} {place.when}, and did not install it. The snapshot ends at "
                f"index {call.named_index} with term {call.named_term}, and its own log {log.text_at(call.named_index)}"
            )
            step = Omitted(reply.request, OF_THE_LOG, within_ns=STALL_NS)
            yield Violation(ViolationKind.SNAPSHOT_IGNORED, text, step, delay_ns)


def _install_overdue_ns(place: TraceMark, call: PaperCall) -> int:
    """Return for how long a log lacks a snapshot's last entry, if it never gets it: an install may come later."""
    return overdue_ns(
        place, lambda state: state.log is None or state.log.has(call.named_index, call.named_term)
    )
