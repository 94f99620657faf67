"""How far each server came: from index to index, and from term to term."""

from collections.abc import Sequence

from raftkit.model import ExplanationStep, seconds
from raftkit.trace import (
    Applied,
    Event,
    Restored,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
)
from raftkit.trace.terms import TermEvidence, term_evidence


def reached_by(events: Sequence[Event]) -> dict[int, tuple[int, int]]:
    """Return the last index that each server that lives has applied, and when."""
    reached: dict[int, tuple[int, int]] = {}
    for event in events:
        match event:
            case ServerCreated():
                reached[event.server] = 0, event.at_ns
            case ServerCrashed():
                reached.pop(event.server, None)
            case Applied() | SnapshotApplied() | Restored():
                reached[event.server] = event.index, event.at_ns
    return reached


def who_lacks_what(events: Sequence[Event]) -> list[ExplanationStep]:
    """Return a sentence on the servers that live; nothing where none does."""
    reached = reached_by(events)
    if not reached:
        return []
    most = max(index for index, _ in reached.values())
    behind = {server: place for server, place in sorted(reached.items()) if place[0] < most}
    if not most:
        return [ExplanationStep(text="no server has applied anything")]
    if not behind:
        last_ns = max(at_ns for _, at_ns in reached.values())
        return [
            ExplanationStep(
                text=f"since t={seconds(last_ns)}, no server has applied anything after index {most}"
            )
        ]
    lacking = "; ".join(
        f"S{server} has applied nothing after index {index}, which it reached at t={seconds(at_ns)}"
        for server, (index, at_ns) in behind.items()
    )
    others = ", ".join(f"S{server}" for server in sorted(reached.keys() - behind.keys()))
    return [ExplanationStep(text=f"{lacking}; {others} applied index {most}")]


MOST = 8
"""The last moments are told."""


def terms_of(events: Sequence[Event], server: int) -> list[ExplanationStep]:
    """Tell how a server came from term to term."""
    told: list[ExplanationStep] = []
    requests: dict[int, TermEvidence] = {}
    term = -1
    for line, event in enumerate(events, 1):
        shown = term_evidence(event, requests.get(event.call) if type(event) is RpcReplied else None)
        if type(event) is RpcSent and event.target == server and shown is not None:
            requests[event.call] = shown
        if shown is not None and shown.server == server and shown.term != term:
            term = shown.term
            text = f"S{server} {shown.deed.replace('server ', 'S')} in term {term}"
            told.append(ExplanationStep(text=text, at_ns=event.at_ns, line=line))
        elif isinstance(event, ServerCrashed | ServerCreated) and event.server == server:
            told.extend(_life(event, line))
    return told[-MOST:]


def _life(event: ServerCrashed | ServerCreated, line: int) -> list[ExplanationStep]:
    if type(event) is ServerCrashed:
        return [ExplanationStep(text=f"S{event.server} crashed", at_ns=event.at_ns, line=line)]
    if type(event) is ServerCreated and event.incarnation > 1:
        text = f"S{event.server} restarted with {event.state_bytes} bytes of saved state"
        return [ExplanationStep(text=text, at_ns=event.at_ns, line=line)]
    return []
