"""What an event is called in a viewer, in few words."""

import sys

from raftkit.model import machine_name
from raftkit.report.log_view.event_texts import event_texts
from raftkit.report.log_view.line import safe
from raftkit.report.log_view.rpc_texts import (
    duplicate_text,
    plain_fields,
    plain_name,
    reply_text,
    request_text,
)
from raftkit.trace import (
    Event,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcDropped,
    RpcDuplicated,
    RpcFailed,
    RpcReplied,
    RpcSent,
    TestBegan,
)
from raftkit.trace.causality import remember


class Labels:
    """Follows the events of a run: an answer is named after its question."""

    def __init__(self) -> None:
        self._calls: dict[int, str] = {}
        self._duplicates: dict[int, str] = {}
        self._servers = sys.maxsize

    def name(self, machine: int) -> str:
        """``S2`` or ``C0``."""
        return machine_name(machine, self._servers)

    def label(self, event: Event) -> str:
        """Return the words for an event; empty for one that says nothing by itself."""
        match event:
            case RpcSent():
                kind = plain_name(event.method)
                words = request_text(kind, event.method, event.args, plain_fields(event.args))[1]
                remember(self._calls, event.call, words)
                return f"→ S{event.target} {words}"
            case RpcDelivered():
                return f"from {self.name(event.source)} {self._name(event)}"
            case RpcReplied():
                answer = reply_text(plain_name(event.method), event.reply, None)[0]
                return f"answers {self.name(event.source)} {self._name(event)}: {answer}".rstrip(": ")
            case RpcDropped():
                return safe(
                    f"{event.lost} lost, {self.name(event.source)} → S{event.target} {self._name(event)}: {event.why}"
                )
            case RpcDuplicated():
                remember(self._duplicates, event.call, duplicate_text(self._name(event), event.at_ns))
                return f"duplicated, {self.name(event.source)} → S{event.target} {self._name(event)}"
            case RpcAnswered():
                return f"✓ S{event.target} {self._take(event)}"
            case RpcFailed():
                return safe(f"✗ S{event.target} {self._take(event)}: {event.why}")
            case RpcDelayed():
                return ""
            case TestBegan():
                self._servers = event.servers if event.clerks else sys.maxsize
                self._calls.clear()
                self._duplicates.clear()
        texts = event_texts(event)
        return "" if texts is None else texts[0].text

    def _name(self, event: RpcDelivered | RpcReplied | RpcDropped | RpcDuplicated) -> str:
        if isinstance(event, RpcDelivered | RpcReplied) and event.copy:
            return self._duplicates.get(event.call) or f"late {safe(event.method)}"
        return self._calls.get(event.call) or safe(event.method)

    def _take(self, event: RpcAnswered | RpcFailed) -> str:
        return self._calls.pop(event.call, "") or safe(event.method)
