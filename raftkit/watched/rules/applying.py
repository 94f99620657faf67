"""The service gets every committed entry once and in order, or a snapshot in its place (Figure 2, all servers)."""

from collections.abc import Iterator

from raftkit.trace import Applied, Restored, SnapshotApplied
from raftkit.watched.breaches import Breach
from raftkit.watched.fields import Field
from raftkit.watched.finding import STALL_NS, Finding, Omitted, Taken
from raftkit.watched.history import History
from raftkit.watched.life import Life, Message


def _restored(history: History, life: Life) -> int:
    """The index of the snapshot that the service has loaded by itself."""
    events = (each for each in history.events if type(each) is Restored)
    return next(
        (each.index for each in events if (each.server, each.incarnation) == (life.server, life.incarnation)),
        0,
    )


def _given(life: Life) -> Iterator[tuple[Message, Applied | SnapshotApplied]]:
    return ((each, each.event) for each in life.emitted if isinstance(each.event, Applied | SnapshotApplied))


def order(history: History) -> Iterator[Finding]:
    """An entry is applied if it is committed and follows the last one; a snapshot, if it is not behind that."""
    for life in history.lives:
        reached = _restored(history, life)
        jump = life.born if reached else None
        for place, event in _given(life):
            if isinstance(event, Applied):
                yield from _entry(history, place, event, reached, jump)
            elif event.index < reached:
                text = (
                    f"{place.who} gave its service a snapshot up to index {event.index} {place.when}, after "
                    f"index {reached}"
                )
                yield Finding(Breach.OLD_SNAPSHOT_APPLIED, text, Taken(place))
            reached, jump = event.index, place if isinstance(event, SnapshotApplied) else None


def _entry(
    history: History, place: Message, event: Applied, reached: int, jump: Message | None
) -> Iterator[Finding]:
    """``jump`` is where the service has got a snapshot, if that is the last that it got."""
    state, did = place.state, f"{place.who} applied index {event.index} {place.when}"
    log = state.log if history.layout.counts_commands else None
    if event.index != reached + 1:
        text = f"{did}, but its service is at index {reached}"
        counts = {each.applied for each in place.life.states_between(place.life.born or place, place)}
        if jump and counts.isdisjoint({None, reached}):
            text += f". {history.name(Field.APPLIED)} has not followed the snapshot that the service got {jump.when}"
            yield Finding(
                Breach.SNAPSHOT_NOT_COUNTED, text, Omitted(jump, (Field.APPLIED,), "snap|includ|base")
            )
        yield Finding(Breach.WRONG_APPLY, text, Taken(place, "index$"))
    elif (
        log
        and state.commit is not None
        and event.index > state.commit
        and not history.is_committed(event.index, place.position)
    ):
        text = f"{did}, but its {history.name(Field.COMMIT)} is {state.commit}"
        yield Finding(Breach.WRONG_APPLY, text, Taken(place, "index$"))
    elif (
        log and (term := log.term_at(event.index)) and history.is_misplaced(event.command, event.index, term)
    ):
        text = f"{did} with another command than start() has accepted for that index in term {term}"
        yield Finding(Breach.WRONG_APPLY, text, Taken(place, "command$|cmd$"))


def due(history: History) -> Iterator[Finding]:
    """What a server has committed reaches its service."""
    for life in history.lives if history.layout.counts_commands else ():
        reached = max([_restored(history, life), *(event.index for _, event in _given(life))])
        for change in life.changes:
            state, write = change.after, change.write_of(Field.COMMIT, Field.BASE)
            if state.log and (index := max(min(state.commit or 0, state.log.last), state.log.base)) > reached:
                text = f"{write.who} committed index {index} {write.when}, but its service stays at index {reached}"
                step = Omitted(write, "^put|applych", event=Applied, within_ns=STALL_NS)
                yield Finding(Breach.NOT_APPLIED, text, step, life.end_ns - write.at_ns)
                break
