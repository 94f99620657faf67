"""The service gets every committed entry once and in order, or a snapshot in its place (Figure 2, all servers)."""

from bisect import bisect_right
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from raftkit.explain.history import SNAPSHOT
from raftkit.explain.watched.breaches import APPLYING, Breach
from raftkit.explain.watched.finding import STALL_NS, Finding, Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Life, TraceMark
from raftkit.explain.watched.variables import Field
from raftkit.trace import Applied, SnapshotApplied


def _given(life: Life) -> Iterator[tuple[TraceMark, Applied | SnapshotApplied]]:
    return ((each, each.event) for each in life.emitted if isinstance(each.event, Applied | SnapshotApplied))


def order(history: History) -> Iterator[Finding]:
    """An entry is applied if it is committed and follows the last one; a snapshot, if it is not behind that."""
    commits_later = any(_commits_later(*each) for life in history.lives for each in _given(life))
    for life in history.lives:
        reached = history.restored(life)
        jump = life.born if reached else None
        for place, event in _given(life):
            if isinstance(event, Applied):
                yield from _entry(history, place, event, reached, jump, commits_later=commits_later)
            elif event.index < reached:
                text = (
                    f"{place.who} gave its service a snapshot up to index {event.index} {place.when}, after "
                    f"index {reached}"
                )
                yield Finding(
                    Breach.OLD_SNAPSHOT_APPLIED,
                    text,
                    _accepting(history, place, event.index),
                )
            reached, jump = event.index, place if isinstance(event, SnapshotApplied) else None


def _commits_later(place: TraceMark, event: Applied | SnapshotApplied) -> bool:
    """Whether a thread applies an entry, and then raises the commit index over it without any new message.

    Such a Raft keeps the new index in a local variable meanwhile, so its field does not tell what it may apply.
    """
    life, writes = place.life, place.life.writes[Field.COMMIT]
    at = bisect_right(writes, place.position, key=lambda each: each.position)
    if type(event) is not Applied or at == len(writes) or (write := writes[at]).thread != place.thread:
        return False
    is_raised = (place.state.commit or 0) < event.index <= (write.state.commit or 0)
    return is_raised and life.last_received(write) is life.last_received(place)


def _accepting(history: History, place: TraceMark, index: int) -> Taken:
    """The handler that took an old snapshot, if it was old by then; or else the thread that was overtaken."""
    replies = [
        each
        for each in history.replies(SNAPSHOT)
        if each.place.life is place.life and each.call.named_index == index
    ]
    for reply in reversed(replies):
        if reply.request.position < place.position and (reply.request.state.applied or 0) > index:
            return Taken(reply.place, "snapshot|^data$", Flaw.DECISION)
    return Taken(place, "^snapshotindex$")


def _entry(
    history: History,
    place: TraceMark,
    event: Applied,
    reached: int,
    jump: TraceMark | None,
    *,
    commits_later: bool,
) -> Iterator[Finding]:
    """``jump`` is where the service has got a snapshot, if that is the last that it got."""
    state, did = place.state, f"{place.who} applied index {event.index} {place.when}"
    log = state.log if history.layout.counts_commands else None
    if event.index != reached + 1:
        text = f"{did}, but its service is at index {reached}"
        counts = {each.applied for each in place.life.states_between(place.life.born or place, place)}
        if jump and event.index <= reached and counts.isdisjoint({None, reached}):
            text += f". {history.name(Field.APPLIED)} has not followed the snapshot that the service got {jump.when}"
            yield Finding(
                Breach.SNAPSHOT_NOT_COUNTED,
                text,
                Omitted(jump, (Field.APPLIED,), "snap|includ|base"),
            )
        elif jump and event.index <= reached and jump is not place.life.born and jump.thread != place.thread:
            text = (
                f"A snapshot moved the service of {jump.who} to index {reached} {jump.when}. "
                f"Then another thread gave it index {event.index}"
            )
            yield Finding(Breach.SNAPSHOT_OVERTAKEN, text, Taken(jump, flaw=Flaw.EXACT, also=place.stack[:1]))
        yield from _skipped(history, place, event.index, reached, text)
        step = Taken(place, "index$", Flaw.DROPPED if event.index > reached else Flaw.VALUE)
        yield Finding(Breach.WRONG_APPLY, text, step)
    elif (
        log
        and state.commit is not None
        and event.index > state.commit
        and not commits_later
        and not history.is_committed(event.index, place.position)
    ):
        text = f"{did}, but its {history.name(Field.COMMIT)} is {state.commit}"
        yield Finding(
            Breach.WRONG_APPLY,
            text,
            Taken(place, "index$"),
        )
    elif (
        log and (term := log.term_at(event.index)) and history.is_misplaced(event.command, event.index, term)
    ):
        text = f"{did} with another command than start() has accepted for that index in term {term}"
        yield Finding(
            Breach.WRONG_APPLY,
            text,
            Taken(place, "command$|cmd$"),
        )


def _skipped(history: History, place: TraceMark, index: int, reached: int, text: str) -> Iterator[Finding]:
    """Yield the write that has moved the last applied index past entries which the service has not got."""
    life, name = place.life, history.name(Field.APPLIED)
    write = life.last_write(Field.APPLIED, place.position, lambda each: each.new == index - 1)
    write = write or life.last_write(Field.BASE, place.position, lambda each: each.new == index - 1)
    if write is None or index <= reached or life.born is None or (log := write.state.log) is None:
        return
    if (
        write.variable is Field.APPLIED
        and write.position < life.born.position
        and index - 1 > (life.first.log or log).base
    ):
        text += f". It restarted {life.born.when} with {name} = {write.new}, and a restarted service knows nothing"
        yield Finding(
            Breach.WRONG_APPLY,
            text,
            Taken(write, flaw=Flaw.EXACT),
            advice=f"do not save {name}; after a restart, begin at the snapshot's index, or at 0",
        )
    elif write.position > life.born.position and log.base == index - 1:
        text += (
            f". It had installed a snapshot up to index {log.base} {write.when}, which the "
            "service has not got"
        )
        program = history.program
        built = (n for n, site in enumerate(program.sites) if program.is_about(site, "^snapshotvalid$"))
        yield Finding(Breach.SNAPSHOT_OVERTAKEN, text, Taken(write, flaw=Flaw.EXACT, also=tuple(built)[:1]))


def counters(history: History) -> Iterator[Finding]:
    """The index of the last applied entry never decreases, unless it is a position in a log that was shortened."""
    lowerings = []
    for life in history.lives:
        changes = [
            each
            for each in life.changes
            if None not in (each.before.applied, each.after.applied)
            and (each.after.applied or 0) < (each.before.applied or 0)
        ]
        ends = [*(each.position for each in changes[1:]), END]
        lowerings += [
            (each, _repeats(life, each.position, end)) for each, end in zip(changes, ends, strict=False)
        ]
    is_position = any(repeats is False for _, repeats in lowerings)
    for change, repeats in lowerings:
        if repeats or not is_position:
            write, values = (
                change.write_of(Field.APPLIED),
                f"{change.before.applied} to {change.after.applied}",
            )
            text = f"{write.who} lowered {history.name(Field.APPLIED)} from {values} {write.when}"
            yield Finding(
                Breach.WRONG_APPLY,
                text,
                Taken(write, flaw=Flaw.VALUE),
                only=APPLYING,
                advice="never lower last_applied: ignore a snapshot that ends at or before it",
            )


def _repeats(life: Life, first: int, last: int) -> bool | None:
    """Whether the service gets an old index between two positions; None if it gets nothing."""
    went_back = [
        other.index < one.index + (type(other) is Applied)
        for (_, one), (place, other) in pairwise(_given(life))
        if first < place.position < last
    ]
    return any(went_back) if went_back else None


def due(history: History) -> Iterator[Finding]:
    """What a server has committed reaches its service."""
    for life in history.lives if history.layout.counts_commands else ():
        reached = max([history.restored(life), *(event.index for _, event in _given(life))])
        for change in life.changes:
            state, write = change.after, change.write_of(Field.COMMIT, Field.BASE)
            if state.log and (index := max(min(state.commit or 0, state.log.last), state.log.base)) > reached:
                text = f"{write.who} committed index {index} {write.when}, but its service stays at index {reached}"
                step = Omitted(
                    write,
                    "^put|applych",
                    function="appl",
                    shown_by=lambda each: type(each.event) is Applied,
                    within_ns=STALL_NS,
                    idle=(write.at_ns, life.end_ns),
                )
                counted = life.last_write(Field.APPLIED, END)
                if counted and counted.position > write.position and counted.new >= index:
                    text += f", although it has set {history.name(Field.APPLIED)} to {counted.new}"
                    step = replace(step, place=counted, within_ns=0, idle=None)
                yield Finding(
                    Breach.NOT_APPLIED,
                    text,
                    step,
                    life.end_ns - write.at_ns,
                )
                break
