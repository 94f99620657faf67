"""Figures 2 and 13: a service gets each command once and in order, at its index or in a snapshot."""

from collections import Counter
from collections.abc import Iterator

from raftkit.explain.cause import (
    Absence,
    Cause,
    FailureContext,
    Suspect,
    at,
    who,
    with_suspects,
)
from raftkit.explain.from_trace.commits import commit_beyond_request
from raftkit.explain.history import RunHistory
from raftkit.model import MS
from raftkit.model.paper_rules import SNAPSHOT
from raftkit.support.text import short_repr
from raftkit.trace import (
    Applied,
    Event,
    Restored,
    RpcDelivered,
    SaveFailed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)


def _before(history: RunHistory, step: Applied | SnapshotApplied) -> tuple[int, Event | None]:
    """The last index that a service had before a step, and the event that gave it."""
    for event in reversed(history.of(step.server, before=step)):
        if isinstance(event, Applied | SnapshotApplied | Restored) and event.incarnation == step.incarnation:
            return event.index, event
    return 0, None


def out_of_order(context: FailureContext) -> Iterator[Cause]:
    """A server left a gap in what it applied, or went back."""
    history, step, late = context.history, context.last, context.failure.findings.late_index
    if type(step) is not Applied:
        return
    reached, previous = _before(history, step)
    proofs = [previous] if previous else []
    if step.index <= reached and previous is not None:
        text = f"it applied index {step.index} again, though its service had got index {reached} at {at(previous)}"
        advice = (
            "apply only the entry at last_applied + 1, and never lower last_applied"
            if type(previous) is Applied
            else "after a snapshot, apply only entries beyond its index, and drop those that were still waiting"
        )
        yield with_suspects("applied_again", step, text, (), advice, proofs)
        return
    missing = reached + 1
    if late is not None and late.delay_ns is not None:
        text = f"it applied index {step.index} before index {missing}, which came {late.delay_ns / MS:.2g} ms later"
        advice = "apply an entry only after the one before it, for example by applying from a single thread"
        yield with_suspects("applied_too_early", step, text, (), advice, proofs)
        return
    suspects, advice = [], ""
    for event in reversed(history.of(step.server, history.latest(ServerCreated, step.server), step)):
        call = history.call_of(event) if type(event) is RpcDelivered else None
        if call and call.is_snapshot and (call.last_index or 0) >= missing:
            text = f"At {at(event)}, it got a snapshot up to index {call.last_index}, which its service has not got"
            suspects.append(Suspect(event, text))
            if call.last_index == step.index - 1:
                advice = "give the service a snapshot before any entry that follows it"
            break
    if not suspects and (
        beyond := commit_beyond_request(history, step.server, step.index - 1, previous, step)
    ):
        suspects.append(beyond)
    text = f"it applied index {step.index} after index {reached}, and left out index {missing}"
    yield with_suspects("index_skipped", step, text, suspects, advice, proofs)


def other_command(context: FailureContext) -> Iterator[Cause]:
    """What was seen: two servers applied different commands at one index."""
    step = context.last
    if type(step) is Applied:
        first = next(event for event in context.history.all(Applied) if event.index == step.index)
        yield Cause(
            "other_command",
            (step.server, first.server),
            f"{who(step)}: it applied {short_repr(step.command)} at index {step.index}, where S{first.server} had "
            f"applied {short_repr(first.command)} at {at(first)}",
            step=step,
            proofs=[first],
        )


def numbered_twice(context: FailureContext) -> Iterator[Cause]:
    """A leader gave one index to two commands of its term."""
    taken: dict[tuple[int, int, int], Started] = {}
    for event in context.history.starts:
        first = taken.setdefault((event.server, event.term, event.index), event)
        if first is not event:
            yield Cause(
                "index_returned_twice",
                (event.server,),
                f"{who(event)}: start() returned index {event.index} for {short_repr(event.command)}, but had already "
                f"returned it for {short_repr(first.command)}",
                "let start() append the command to the log, and return the index of that new entry",
                event,
                [first],
            )


def applied_again(context: FailureContext) -> Iterator[Cause]:
    """A command is in the log twice, though start() accepted it once."""
    taken = Counter(repr(event.command) for event in context.history.starts)
    places: dict[tuple[int, str], Applied] = {}
    for event in context.history.all(Applied):
        first = places.setdefault((event.server, repr(event.command)), event)
        if first.index != event.index and taken[repr(event.command)] == 1:
            yield Cause(
                "command_appended_twice",
                (event.server,),
                f"{who(event)}: it applied {short_repr(event.command)} at index {event.index}. It had already applied "
                f"this command at index {first.index}, though start() accepted the command only once",
                step=event,
                proofs=[first],
            )


def applied_elsewhere(context: FailureContext) -> Iterator[Cause]:
    """A command was applied at an index that start() had not returned for it."""
    told: dict[str, dict[int, Started]] = {}
    for start in context.history.starts:
        told.setdefault(repr(start.command), {})[start.index] = start
    for event in context.history.all(Applied):
        places = told.get(repr(event.command), {})
        if places and event.index not in places:
            start = list(places.values())[-1]
            yield Cause(
                "applied_at_other_index",
                (start.server, event.server),
                f"{who(start)}: start() returned index {start.index} for {short_repr(start.command)}, but "
                f"S{event.server} applied this command at index {event.index}",
                "number the entries in the same way in start(), in the log and on apply_ch",
                start,
                [event],
            )


def never_applied(context: FailureContext) -> Iterator[Cause]:
    """No server has ever applied the commands that a suite misses. Raft may lose such commands."""
    missing = context.failure.findings.missing_commands

    def is_missed(event: Event) -> bool:
        if type(event) is not Applied:
            return False
        command = event.command  # the failure lists only the beginning of a long text
        return (
            f'"{command[:37]}' if type(command) is str and command.isprintable() else repr(command)
        ) in missing

    yield Cause(
        "never_applied",
        (),
        f"no server ever applied {missing}",
        "expect only commands that were committed: Raft may lose the others",
        absences=[
            Absence(server, is_missed) for server in {each.server for each in context.history.all(Applied)}
        ],
    )


def old_snapshot(context: FailureContext) -> Iterator[Cause]:
    """A service got a snapshot that ends before what it had."""
    history, step = context.history, context.last
    if type(step) is not SnapshotApplied or (before := _before(history, step))[1] is None:
        return
    suspects: list[Suspect] = []
    for event in history.of(step.server, before=step):
        call = history.call_of(event) if type(event) is RpcDelivered else None
        if call and call.is_snapshot and call.last_index in (None, step.index):
            suspects = [Suspect(event, f"S{call.source}'s snapshot had arrived at {at(event)}")]
        elif type(event) is SnapshotTaken and event.index == step.index and not suspects:
            suspects = [Suspect(event, f"Its own service had made such a snapshot at {at(event)}")]
    text = f"it gave its service a snapshot up to index {step.index}, though the service had got index {before[0]}"
    advice = "just before a snapshot goes to the service, drop it unless it ends after the last applied index"
    yield with_suspects("old_snapshot_applied", step, text, suspects, advice, [before[1]])


def mixed_snapshot(context: FailureContext) -> Iterator[Cause]:
    """A leader sent a snapshot's index with bytes that have the size of another snapshot."""
    history, step = context.history, context.last
    if type(step) is not SnapshotApplied:
        return
    sent = {
        call.last_index: call for call in history.calls if call.is_snapshot and call.target == step.server
    }
    made = [event for event in history.all(SnapshotTaken) if event.bytes == step.bytes]
    call = sent.get(step.index)
    if call is None or call.request.bytes < step.bytes:
        return
    if any(each.index in sent or each.server == step.server for each in made):
        return  # the receiver may have mixed them up
    for other in (each for each in made if each.server == call.source):
        failed = history.latest(SaveFailed, call.source, other, call.request)
        yield Cause(
            "mixed_snapshot",
            (call.source, step.server),
            f"{who(call.request)}: it sent S{step.server} a snapshot with last index {step.index}, but the bytes have "
            f"the size of its snapshot up to index {other.index}"
            + (f". A save had failed at {at(failed)}" if failed else ""),
            "change a snapshot's bytes and its last_included_index together, and read them together",
            call.request,
            [other, step, *([failed] if failed else [])],
            rule=SNAPSHOT,
        )
