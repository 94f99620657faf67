"""How far each server came: from index to index, from term to term, and from snapshot to snapshot."""

from collections.abc import Iterable

from raftkit.explain._messages import event_text
from raftkit.explain.cause import at
from raftkit.explain.history import RunHistory
from raftkit.explain.server_names import short_server_names
from raftkit.model import Configuration, ExplanationStep
from raftkit.support.text import listed
from raftkit.trace import (
    Applied,
    Event,
    MembersRead,
    Restored,
    RpcDelivered,
    RpcFailed,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)

MOST = 8
"""The last moments of a server are told."""


def step_of(
    history: RunHistory, event: Event, text: str = "", way: tuple[int, int] | None = None
) -> ExplanationStep:
    """Return an event as a moment of the story. A text about its message has a ``way``: sender and receiver."""
    is_message = history.call_of(event) is not None and type(event) is not RpcFailed
    return ExplanationStep(
        text=f"S{way[0]} → S{way[1]}  {text}" if way else text or event_text(history, event),
        at_ns=event.at_ns,
        line=history.line(event),
        is_about_message=bool(way) if text else is_message,
    )


def steps_of(history: RunHistory, events: Iterable[Event]) -> list[ExplanationStep]:
    """Return events as moments, each once, in their order."""
    steps = {history.line(event): step_of(history, event) for event in events}
    return [steps[line] for line in sorted(steps) if steps[line].text]


def who_lacks_what(history: RunHistory) -> list[ExplanationStep]:
    """Return a sentence on the living servers; nothing if there is none."""
    reached = history.reached
    if not reached:
        return []
    most = max(index for index, _ in reached.values())
    behind = {server: place for server, place in sorted(reached.items()) if place[0] < most}
    if not most:
        if any(type(event) is Applied for event in history.events):
            return [ExplanationStep(text="no running server has applied anything since it started")]
        return [ExplanationStep(text="no server has applied anything")]
    if not behind:
        last = max((event for _, event in reached.values()), key=history.line)
        return [ExplanationStep(text=f"since {at(last)}, no server has applied anything after index {most}")]
    lacking = "; ".join(
        f"S{server} has applied nothing after index {index}, which it reached at {at(event)}"
        for server, (index, event) in behind.items()
    )
    others = ", ".join(f"S{server}" for server in sorted(reached.keys() - behind.keys()))
    return [ExplanationStep(text=f"{lacking}; {others} applied index {most}")]


def who_uses_what(history: RunHistory) -> list[ExplanationStep]:
    """Return a sentence on the members that the running servers have reported last; nothing in most tests."""
    last = {
        event.server: event.members for event in history.all(MembersRead) if event.server in history.reached
    }
    users: dict[Configuration, list[str]] = {}
    for server, members in sorted(last.items()):
        users.setdefault(members, []).append(f"S{server}")
    text = "; ".join(f"{listed(names)} used {members}" for members, names in users.items())
    return [ExplanationStep(text=f"when last asked, {text}")] if users else []


def terms_of(history: RunHistory, server: int) -> list[ExplanationStep]:
    """Tell how a server came from term to term."""
    told = steps_of(history, filter(_is_crash_or_restart, history.of(server)))
    term = -1
    for shown in history.terms[server]:
        if shown.term != term:
            term = shown.term
            told.append(
                step_of(history, shown.by, f"S{server} {short_server_names(shown.action)} in term {term}")
            )
    return sorted(told, key=lambda moment: moment.line)[-MOST:]


def snapshots_of(history: RunHistory, server: int) -> list[ExplanationStep]:
    """Tell what became of the snapshots of a server."""
    told: list[Event] = []
    applied: list[Event] = []
    for event in history.of(server):
        call = history.call_of(event) if type(event) is RpcDelivered else None
        if type(event) is Applied:
            applied = [event]
        elif type(event) is SnapshotApplied:
            told += [*applied, event]  # how far the service had come before
        elif (
            isinstance(event, SnapshotTaken | Restored)
            or _is_crash_or_restart(event)
            or (call and call.is_snapshot)
        ):
            told.append(event)
    return steps_of(history, told[-MOST:])


def _is_crash_or_restart(event: Event) -> bool:
    return type(event) is ServerCrashed or (type(event) is ServerCreated and event.incarnation > 1)
