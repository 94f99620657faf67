"""How far each server came: from index to index, from term to term, and from snapshot to snapshot."""

from collections.abc import Iterable

from raftkit.explain.cause import at
from raftkit.explain.server_names import short_server_names
from raftkit.explain.wording import event_text
from raftkit.model import Configuration, ExplanationStep
from raftkit.support.text import listed
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    Event,
    FileSynced,
    MembersRead,
    RanOn,
    Restored,
    RpcFailed,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    TimeoutDrawn,
)
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory

MOST = 8
"""So many of a server's last moments are told."""
_UNTOLD = (Connected, Disconnected, FileSynced, RanOn, TimeoutDrawn)
"""Events that belong to a server, but say nothing of what it did as a part of Raft."""


def step_of(
    history: RunHistory, event: Event, text: str = "", way: tuple[int, int] | None = None
) -> ExplanationStep:
    """Return an event as a moment of the story, in the usual words or with a text of its own.

    A text about the event's message comes with a ``way``: the sender and the receiver, which are put in front of it.
    """
    call = history.call_of(event)
    if way:
        text, is_about_message = f"S{way[0]} → S{way[1]}  {text}", True
    elif text:
        is_about_message = False
    else:
        text = event_text(event, call, history.handling_of(event), is_past=True)
        is_about_message = call is not None and type(event) is not RpcFailed
    return ExplanationStep(
        text=text, at_ns=event.at_ns, line=history.line(event), is_about_message=is_about_message
    )


def is_told(history: RunHistory, event: Event) -> bool:
    """Whether an event is worth a moment: it is a step of a server, and not of the test or of a clerk's call."""
    is_of_clerks_call = hasattr(event, "call") and history.call_of(event) is None
    return server_of(event) is not None and not is_of_clerks_call and not isinstance(event, _UNTOLD)


def steps_of(history: RunHistory, events: Iterable[Event]) -> list[ExplanationStep]:
    """Return the servers' steps among these events as moments, each once, in their order."""
    by_line = {history.line(event): event for event in events if is_told(history, event)}
    return [step_of(history, by_line[line]) for line in sorted(by_line)]


def who_lacks_what(history: RunHistory) -> list[ExplanationStep]:
    """Return a sentence on how far the running servers have applied the log; nothing if none runs."""
    return [ExplanationStep(text=_progress_text(history))] if history.reached else []


def _progress_text(history: RunHistory) -> str:
    """Say which servers are behind the one that has applied most; or else since when all stand at the same index."""
    reached = history.reached
    highest = max(index for index, _ in reached.values())
    if highest == 0:
        if history.all(Applied):
            return "no running server has applied anything since it started"
        return "no server has applied anything"
    lacking, others = [], []
    for server, (index, event) in sorted(reached.items()):
        if index < highest:
            lacking.append(
                f"S{server} has applied nothing after index {index}, which it reached at {at(event)}"
            )
        else:
            others.append(f"S{server}")
    if lacking:
        return f"{'; '.join(lacking)}; {', '.join(others)} applied index {highest}"
    last = max((event for _, event in reached.values()), key=history.line)
    return f"since {at(last)}, no server has applied anything after index {highest}"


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
    """Tell a server's last changes of term, with its crashes and restarts in between."""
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
    """Tell the last snapshots that a server made, got, applied or restored, with its crashes in between."""
    told: list[Event] = []
    last_applied: list[Event] = []
    for event in history.of(server):
        if type(event) is Applied:
            last_applied = [event]
        elif type(event) is SnapshotApplied:
            told += [*last_applied, event]  # with how far the service had come before
        elif _makes_or_gets_snapshot(history, event) or _is_crash_or_restart(event):
            told.append(event)
    return steps_of(history, told[-MOST:])


def _makes_or_gets_snapshot(history: RunHistory, event: Event) -> bool:
    """Whether a service makes a snapshot or starts from one, or an InstallSnapshot arrives."""
    call = history.delivered_call(event)
    return isinstance(event, SnapshotTaken | Restored) or (call is not None and call.is_snapshot)


def _is_crash_or_restart(event: Event) -> bool:
    return type(event) is ServerCrashed or (type(event) is ServerCreated and event.incarnation > 1)
