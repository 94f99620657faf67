"""Figures 2 and 13: a service gets each command once and in order, at its index or in a snapshot."""

from collections import Counter
from collections.abc import Iterator

from raftkit.explain.cause import Cause, FailureContext, Suspect, at, who, with_suspects
from raftkit.explain.from_trace._calls import reaches
from raftkit.explain.from_trace.commits import commit_beyond_request
from raftkit.invariants.texts import skipped_no_op_text
from raftkit.model import MS, remedies
from raftkit.model.paper_rules import SNAPSHOT
from raftkit.support.text import short_repr
from raftkit.trace import (
    Applied,
    Event,
    Restored,
    SaveFailed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import Call
from raftkit.trace.history import RunHistory

FOREIGN_SNAPSHOT = "foreign_snapshot"
_Given = Applied | SnapshotApplied | Restored
"""The events by which a service gets the log up to an index."""


def _last_given(history: RunHistory, step: Applied | SnapshotApplied) -> _Given | None:
    """Return the last entry or snapshot that a service got before a step; None if it got none since its start."""
    for event in reversed(history.of(step.server, before=step)):
        if isinstance(event, _Given) and event.incarnation == step.incarnation:
            return event
    return None


# -- the order of indexes ----------------------------------------------------------


def out_of_order(context: FailureContext) -> Iterator[Cause]:
    """Tell apart three ways to apply a wrong index: an old one again, the next two swapped, or one left out."""
    history, step, late = context.history, context.last, context.failure.any_evidence.late_index
    if type(step) is not Applied:
        return
    previous = _last_given(history, step)
    if previous is not None and step.index <= previous.index:
        yield _applied_again_cause(step, previous)
    elif late is not None and late.delay_ns is not None:  # the check has waited, and the missing index came
        yield _applied_too_early_cause(step, previous, late.delay_ns)
    else:
        yield _index_skipped_cause(history, step, previous)


def _undelivered_snapshot(
    history: RunHistory, step: Applied, missing_index: int
) -> tuple[Event, Call] | None:
    """Return the last snapshot with a missing index that a server got since its start: its arrival, and the call."""
    created = history.latest(ServerCreated, step.server)
    for event in reversed(history.of(step.server, created, step)):
        call = history.delivered_call(event)
        if call and call.is_snapshot and reaches(call, missing_index):
            return event, call
    return None


# -- the place of a command --------------------------------------------------------


def other_command(context: FailureContext) -> Iterator[Cause]:
    """Say only what was seen, where no finder knows why: two servers applied different commands at one index."""
    step = context.last
    if type(step) is Applied:
        first = context.history.first_applied[step.index]
        text = (
            f"{who(step)}: it applied {short_repr(step.command)} at index {step.index}, where S{first.server} had "
            f"applied {short_repr(first.command)} at {at(first)}"
        )
        yield Cause("other_command", (step.server, first.server), text, step=step, proofs=[first])


def index_returned_twice(context: FailureContext) -> Iterator[Cause]:
    """A leader's start() returned one index for two commands of one term. A leader only appends (Figure 3)."""
    first_starts: dict[tuple[int, int, int], Started] = {}
    for start in context.history.starts:
        first = first_starts.setdefault((start.server, start.term, start.index), start)
        if first is not start:
            yield _index_returned_twice_cause(first, start)


def command_appended_twice(context: FailureContext) -> Iterator[Cause]:
    """A server applied one command at two indexes, though start() accepted it only once.

    A command that the tester has offered again may rightly be in the log twice.
    """
    history = context.history
    times_accepted = Counter(repr(start.command) for start in history.starts)
    first_applied: dict[tuple[int, str], Applied] = {}
    for event in history.all(Applied):
        command = repr(event.command)
        first = first_applied.setdefault((event.server, command), event)
        if first.index != event.index and times_accepted[command] == 1:
            yield _command_appended_twice_cause(first, event)


def own_command(context: FailureContext) -> Iterator[Cause]:
    """A server applied a command of its own, such as a no-op, so that the clients' commands got later indexes."""
    starts = context.history.starts
    offered = {repr(start.command) for start in starts}
    # A command can be applied before its start() has returned, but hardly after a later one has.
    last_index = max((start.index for start in starts), default=0)
    for event in context.history.all(Applied):
        if event.index < last_index and repr(event.command) not in offered:
            text = f"{who(event)}: it applied {short_repr(event.command)} at index {event.index}, which no client sent"
            advice = (
                "add no entry of your own to the log, such as a no-op: the course's tests count the indexes"
            )
            yield Cause("own_command", (event.server,), text, advice, event)


# -- snapshots ---------------------------------------------------------------------


def snapshot_went_back(context: FailureContext) -> Iterator[Cause]:
    """A service got a snapshot that ends before what it had. Say how far it had come, and whose snapshot that was."""
    history, step = context.history, context.last
    if type(step) is SnapshotApplied and (previous := _last_given(history, step)):
        yield _snapshot_went_back_cause(step, previous, _origin_of_snapshot(history, step))


def _origin_of_snapshot(history: RunHistory, step: SnapshotApplied) -> Suspect | None:
    """Return the last InstallSnapshot that can have brought an applied snapshot, or else the service's own one."""
    before = history.of(step.server, before=step)
    for event in reversed(before):
        call = history.delivered_call(event)
        if call and call.is_snapshot and call.last_index in (None, step.index):
            return Suspect(event, f"S{call.source}'s snapshot had arrived at {at(event)}")
    for event in before:
        if type(event) is SnapshotTaken and event.index == step.index:
            return Suspect(event, f"Its own service had taken such a snapshot at {at(event)}")
    return None


def mixed_snapshot(context: FailureContext) -> Iterator[Cause]:
    """A leader sent the index of one snapshot with the bytes of another, so that a service got a wrong snapshot.

    The trace has only the sizes of snapshots, so a snapshot is recognised by its size.
    """
    history, step = context.history, context.last
    if type(step) is not SnapshotApplied:
        return
    installs = {
        call.last_index: call for call in history.calls if call.is_snapshot and call.target == step.server
    }
    install = installs.get(step.index)
    if install is None or step.bytes is None or install.request.bytes < step.bytes:
        return  # these bytes did not come in that request
    same_size = [each for each in history.all(SnapshotTaken) if each.bytes == step.bytes]
    if _may_have_had_bytes(step.server, same_size, installs):
        return  # then the receiver itself may have mixed them up
    if len({each.index for each in same_size}) > 1:
        return  # the tester of 2021 makes snapshots of one size
    for other in same_size:
        if other.server == install.source:
            yield _mixed_snapshot_cause(history, install, other, step)


def foreign_snapshot(context: FailureContext) -> Iterator[Cause]:
    """A service got bytes that no service has made, such as the leader's Raft state. Their size shows that."""
    history, step = context.history, context.last
    if type(step) is not SnapshotApplied or step.bytes is None:
        return
    taken = history.all(SnapshotTaken)
    made = next((each for each in taken if each.index == step.index), None)
    if made and all(each.bytes != step.bytes for each in taken):
        text = (
            f"{who(step)}: it gave its service {step.bytes} B as the snapshot up to index {step.index}, but the "
            f"service of S{made.server} had created that snapshot with {made.bytes} B"
        )
        advice = "save, send and apply exactly the bytes that snapshot() was given"
        # The bytes may have been wrong on the leader already.
        installs = (call for call in history.calls if call.is_snapshot and call.target == step.server)
        requests = [call.request for call in installs if call.last_index == step.index][-1:]
        servers = step.server, *(request.source for request in requests)
        yield Cause(FOREIGN_SNAPSHOT, servers, text, advice, step, [made, *requests], rule=SNAPSHOT)


def _may_have_had_bytes(
    server: int, snapshots: list[SnapshotTaken], installs: dict[int | None, Call]
) -> bool:
    """Whether a server has made one of these snapshots itself, or was sent one under its right index."""
    return any(each.server == server or each.index in installs for each in snapshots)


# -- wording -----------------------------------------------------------------------


def _applied_again_cause(step: Applied, previous: _Given) -> Cause:
    """Say that a server applied an index that its service had already, from an entry or from a snapshot."""
    text = (
        f"it applied index {step.index} again, though its service had received index {previous.index} at "
        f"{at(previous)}"
    )
    advice = "give the service each index only once, as an entry or within a snapshot"
    return with_suspects("applied_again", step, text, (), advice, [previous])


def _applied_too_early_cause(step: Applied, previous: _Given | None, delay_ns: int) -> Cause:
    """Say that an entry has overtaken the one that was due."""
    due_index = previous.index + 1 if previous else 1
    text = f"it applied index {step.index} before index {due_index}, which came {delay_ns / MS:.2g} ms later"
    advice = "apply entries in index order"
    return with_suspects("applied_too_early", step, text, (), advice, [previous] if previous else [])


def _index_skipped_cause(history: RunHistory, step: Applied, previous: _Given | None) -> Cause:
    """Say that a server left an index out, and name the request that may have moved last_applied past it.

    That is a snapshot which the service never got, or else a leader_commit beyond what the request vouches for.
    A no-op at that index explains the gap without either.
    """
    applied_index = previous.index if previous else 0
    text = f"it applied index {step.index} after index {applied_index}, and skipped index {applied_index + 1}"
    suspects, advice = [], ""
    if snapshot := _undelivered_snapshot(history, step, applied_index + 1):
        arrival, call = snapshot
        fact = f"At {at(arrival)}, it got a snapshot up to index {call.last_index}, which its service has not received"
        suspects.append(Suspect(arrival, fact))
    elif no_op := skipped_no_op_text(history, step):
        text, advice = f"{text}. {no_op}", remedies.NO_NO_OP
    elif beyond := commit_beyond_request(history, step.server, step.index - 1, previous, step):
        suspects.append(beyond)
    return with_suspects("index_skipped", step, text, suspects, advice, [previous] if previous else [])


def _index_returned_twice_cause(first: Started, second: Started) -> Cause:
    """Say that start() returned the same index for two commands."""
    return Cause(
        "index_returned_twice",
        (second.server,),
        f"{who(second)}: start() returned index {second.index} for {short_repr(second.command)}, but had already "
        f"returned it for {short_repr(first.command)}",
        "in start(), append the command to the log, and return the index of that new entry",
        step=second,
        proofs=[first],
    )


def _command_appended_twice_cause(first: Applied, second: Applied) -> Cause:
    """Say at which two indexes a server applied a command that was accepted once."""
    return Cause(
        "command_appended_twice",
        (second.server,),
        f"{who(second)}: it applied {short_repr(second.command)} at index {second.index}. It had already applied "
        f"this command at index {first.index}, though start() accepted the command only once",
        step=second,
        proofs=[first],
    )


def _snapshot_went_back_cause(step: SnapshotApplied, previous: _Given, origin: Suspect | None) -> Cause:
    """Say that a server gave its service an older snapshot than what the service had."""
    text = (
        f"it gave its service a snapshot up to index {step.index}, though the service had received index "
        f"{previous.index}"
    )
    advice = (
        "apply snapshots from the same thread that applies entries, and drop a snapshot unless it ends after "
        "last_applied"
    )
    return with_suspects("snapshot_went_back", step, text, [origin] if origin else [], advice, [previous])


def _mixed_snapshot_cause(
    history: RunHistory, install: Call, other: SnapshotTaken, step: SnapshotApplied
) -> Cause:
    """Say that a leader sent the bytes of its ``other`` snapshot, and whether a save had failed in between."""
    text = (
        f"{who(install.request)}: it sent S{step.server} a snapshot with last index {step.index}, but the bytes "
        f"have the size of its snapshot up to index {other.index}"
    )
    proofs: list[Event] = [other, step]
    if failed := history.latest(SaveFailed, install.source, other, install.request):
        text += f". A save had failed at {at(failed)}"
        proofs.append(failed)
    advice = "change a snapshot's bytes and its last_included_index together, and read them together"
    servers = install.source, step.server
    return Cause("mixed_snapshot", servers, text, advice, install.request, proofs, rule=SNAPSHOT)
