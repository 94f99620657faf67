"""What is committed does not reach the service."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Write
from raftkit.invariants.recording.variables import Field
from raftkit.invariants.rule import RunSort, rule
from raftkit.invariants.rules.applying import given_to_service
from raftkit.invariants.violation import STALL_NS, Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace import Applied


@rule(Field.TERM, not_with=RunSort.SERVICE)
def not_applied(history: History) -> Iterator[Violation]:
    """Yield for each server the first commit, or installed snapshot, that never reaches its service."""
    if not history.layout.counts_commands:
        return  # the service's indexes cannot be held against the log
    for life in history.lives:
        reached = max([history.restored(life), *(event.index for _, event in given_to_service(life))])
        for change in life.changes:
            if (log := change.after.log) is None:
                continue
            due_index = max(min(change.after.commit or 0, log.last), log.base)
            if due_index > reached:
                yield _not_applied(history, change.write_of(Field.COMMIT, Field.BASE), due_index, reached)
                break


def _not_applied(history: History, commit: Write, index: int, reached: int) -> Violation:
    """Describe a committed index that the service lacks. If ``lastApplied`` has passed it, the send belongs there."""
    life = commit.life
    text = f"{commit.who} committed index {index} {commit.when}, but its service stays at index {reached}"
    step = Omitted(commit, "^put|applych", function="appl", shown_by=lambda mark: mark.shows(Applied))
    counted = life.last_write(Field.APPLIED, END)
    if counted and counted.position < commit.position and counted.new >= index and _is_beyond_commit(counted):
        return _counted_too_far(history, text, counted)
    if counted and counted.position > commit.position and counted.new >= index:
        text += f", although it has set {history.name(Field.APPLIED)} to {counted.new}"
        step = replace(step, place=counted)
    else:
        step = replace(step, within_ns=STALL_NS, idle=(commit.at_ns, life.end_ns))
    return Violation(ViolationKind.NOT_APPLIED, text, step, life.end_ns - commit.at_ns)


def _is_beyond_commit(counted: Write) -> bool:
    """Whether ``lastApplied`` has passed the commit index. One that starts above it stands for the next entry."""
    first, state = counted.life.first, counted.state
    if state.commit is None or state.log is None or (first.applied or 0) > (first.commit or 0):
        return False
    return bool(counted.new > max(state.commit, state.log.base))


def _counted_too_far(history: History, effect: str, counted: Write) -> Violation:
    """Blame an entry that the service lacks on the write which has counted it as applied before it was committed."""
    text = (
        f"{effect}. It had set {history.name(Field.APPLIED)} to {counted.new} {counted.when}, "
        f"when {history.name(Field.COMMIT)} was only {counted.state.commit}"
    )
    advice = "set last_applied to the index of the last entry that was applied"
    delay_ns = counted.life.end_ns - counted.at_ns
    return Violation(
        ViolationKind.NOT_APPLIED, text, Taken(counted, flaw=Flaw.VALUE), delay_ns, advice=advice
    )
