"""``get_state`` and ``start`` tell the server's own term and role, and ``start`` tells where the command is."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.watched.breaches import DELAY, Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Flaw, Omitted, Taken, never
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import TraceMark
from raftkit.explain.watched.variables import LEADER, Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import SnapshotTaken, Started, StateRead

STEADY_NS = LATE_INDEX_NS // 4
"""An answer may be this much older than the moment at which it is given."""
_INDEX = "return the index of the new entry; entries in the snapshot count, too"


def answers(history: History) -> Iterator[Finding]:
    """Yield the answers that contradict every term and role that the server has had lately."""
    accepted_ns = max(
        (each.at_ns for each in history.events if type(each) is Started and each.accepted), default=-1
    )
    for place in history.emitted:
        event, state = place.event, place.state
        if not isinstance(event, StateRead | Started) or state.term is None:
            continue
        states = [state]
        for change in reversed(place.life.changes_between(0, place.position)):
            if change.writes[-1].at_ns <= place.at_ns - STEADY_NS:
                break
            states.append(change.before)
        is_read = isinstance(event, StateRead)
        method, leads = (
            ("get_state()", event.leader) if isinstance(event, StateRead) else ("start()", event.accepted)
        )
        said, roles = f"{place.who} said in {method} {place.when} that", {each.role for each in states}
        term, role = Taken(place, 0 if is_read else 1), Taken(place, 1 if is_read else 2, Flaw.VALUE)
        if roles == {LEADER} and not leads:
            if is_read or event.at_ns > accepted_ns:  # a leader may refuse for a while
                text = f"{said} it does not lead, but it is the leader of term {state.term}"
                yield Finding(Breach.WRONG_ANSWER, text, replace(role, flaw=Flaw.REFUSAL), ONCE_NS, DELAY)
        elif (leads or is_read) and event.term not in {each.term for each in states}:
            yield Finding(
                Breach.WRONG_ANSWER, f"{said} its term is {event.term}, but it is {state.term}", term
            )
        elif leads and roles.isdisjoint({None, LEADER}):
            yield Finding(Breach.WRONG_ANSWER, f"{said} it leads, but it is a {state.role}", role)
        elif isinstance(event, Started) and leads and history.layout.counts_commands:
            yield from _misplaced(place, event.index, f"{said} the command has index {event.index}")


def _misplaced(place: TraceMark, index: int, said: str) -> Iterator[Finding]:
    # A lab's tester calls Make and Start from one goroutine, and Start may leave the entry to another one.
    born = place.life.born.position if place.life.born else 0
    write = place.life.last_write(Field.LOG, place.position, lambda each: each.position > born)
    if write and write.thread == place.thread and (log := write.state.log):
        if log.last != index:
            yield Finding(
                Breach.WRONG_ANSWER,
                f"{said}, but it has put it at index {log.last}",
                Taken(place, 0),
                advice=_INDEX,
            )
    elif delay := never(place, lambda state: state.log is None or state.log.last >= index):
        text = f"{said}, but its log never reaches that index"
        yield Finding(
            Breach.WRONG_ANSWER,
            text,
            Omitted(place, (Field.LOG,)),
            delay,
            DELAY,
            advice="append the command to the log",
        )


def indexes_in_snapshots(history: History) -> Iterator[Finding]:
    """A new command lies behind the server's snapshot. This needs no reading of the server's fields."""
    for life in history.lives:
        taken = [each for each in life.received if type(each.event) is SnapshotTaken]
        for place in life.emitted:
            if type(event := place.event) is not Started or not event.accepted:
                continue
            earlier = (each.event for each in reversed(taken) if each.at_ns < place.at_ns)
            snapshot = next(earlier, None)
            if type(snapshot) is SnapshotTaken and event.index <= snapshot.index:
                text = (
                    f"After its snapshot at index {snapshot.index}, {place.who} returned index "
                    f"{event.index} from start() {place.when}"
                )
                yield Finding(Breach.WRONG_ANSWER, text, Taken(place, 0), advice=_INDEX)
                break
