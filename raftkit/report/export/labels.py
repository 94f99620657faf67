"""What an event is called in a viewer, in few words."""

import sys

from raftkit.explain.wording import brief_reply, brief_request, brief_text, duplicate_mark, safe
from raftkit.model import machine_name
from raftkit.trace import (
    Connected,
    Disconnected,
    Event,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcDuplicated,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    TestBegan,
)
from raftkit.trace.calls import Call, Handling

_Passing = RpcSent | RpcDelivered | RpcReplied | RpcDropped | RpcDuplicated | RpcAnswered | RpcFailed


class Labels:
    """Labels the events of a run, whose first event says which machines are clerks."""

    def __init__(self) -> None:
        self._servers = sys.maxsize

    def name(self, machine: int) -> str:
        """``S2`` or ``C0``."""
        return machine_name(machine, self._servers)

    def label(self, event: Event, call: Call | None, handling: Handling | None) -> str:
        """Return the words for an event; empty for one that says nothing by itself."""
        if isinstance(event, _Passing):
            return self._of_call(event, call, handling)
        if type(event) is RpcDelayed:
            return ""
        if type(event) is TestBegan:
            self._servers = event.servers if event.clerks else sys.maxsize
        if isinstance(event, ServerCreated | ServerCrashed | Connected | Disconnected):
            return f"S{event.server} {brief_text(event)}"
        return brief_text(event)

    def _of_call(self, event: _Passing, call: Call | None, handling: Handling | None) -> str:
        """Each event of a call is named after its request."""
        if call is None:
            request = safe(event.method)
        else:
            request = duplicate_mark(call) if handling and handling.is_duplicate else brief_request(call)
        source, target = self.name(event.source), f"S{event.target}"
        match event:
            case RpcSent():
                return f"→ {target} {request}"
            case RpcDelivered():
                return f"from {source} {request}"
            case RpcReplied():
                return f"answers {source} {request}: {brief_reply(handling)[0] if handling else ''}".rstrip(
                    ": "
                )
            case RpcDropped():
                return safe(f"{event.lost} lost, {source} → {target} {request}: {event.why}")
            case RpcDuplicated():
                return f"duplicated, {source} → {target} {request}"
            case RpcAnswered():
                return f"✓ {target} {request}"
            case RpcFailed():
                return safe(f"✗ {target} {request}: {event.why}")
