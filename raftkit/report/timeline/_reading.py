"""What the page is told about a trace, so that its script needs no rule of Raft and no word of its own for an event.

The script's side of this format is ``Reading`` in ``page/load.js``.
"""

import sys
from collections.abc import Sequence
from typing import Any

from raftkit.explain.value_text import format_value
from raftkit.explain.wording import brief_reply, brief_request, event_text, name_of
from raftkit.support.text import shorten
from raftkit.trace import Event, RpcReplied, RpcSent, ServerCrashed, TestBegan
from raftkit.trace.calls import Call, CallReader, Handling
from raftkit.trace.causality import server_of
from raftkit.trace.history import TraceHistory
from raftkit.trace.known_log import KnownLog
from raftkit.trace.servers import Servers, ShownRole, ShownState

TAIL = 8
"""So many of the last entries of a log are shown."""
LONGEST_COMMAND = 24
_FIELDS = (
    *("role", "connected", "incarnation", "term", "votes", "votedFor"),
    *("commit", "applied", "snapshot", "members", "lastIndex", "maxIndex", "tail"),
)
"""What the script calls the values that ``_values`` returns."""


def read_for_page(events: Sequence[Event]) -> dict[str, Any]:
    """Return the words of each event, and each change of a server's state."""
    history, clerks = TraceHistory(events), CallReader()  # a history leaves out the calls of clerks
    has_clerks = any(type(event) is TestBegan and event.clerks for event in events[:1])
    servers = history.size if has_clerks else sys.maxsize
    states = _States(history)
    # Each text is stored once, and events have its number: most of a long trace is the same few heartbeats.
    texts = {"": 0}
    sentences: list[int] = []
    labels: list[int] = []  # for the arrow that leaves at an event
    methods: dict[str, str] = {}
    for number, event in enumerate(events):
        call, handling = history.call_of(event), history.handling_of(event)
        if call is None:
            call, handling = clerks.read(event), clerks.handling
        label = ""
        if type(event) is RpcSent and call is not None:
            label, methods[event.method] = brief_request(call, has_indexes=False), name_of(call)
        elif type(event) is RpcReplied and handling is not None and handling.call.kind is not None:
            label = brief_reply(handling)[0]
        sentence = event_text(event, call, handling, servers=servers)
        sentences.append(texts.setdefault(sentence, len(texts)))
        labels.append(texts.setdefault(label, len(texts)))
        states.add(number, event, call, handling)
    return {
        "texts": list(texts),
        "sentences": sentences,
        "labels": labels,
        "methods": list(methods.items()),
        "changes": states.changes,
    }


class _States:
    """Collects ``[event, server, the fields that change]``."""

    def __init__(self, history: TraceHistory) -> None:
        self._history = history
        self._servers = Servers()
        self._logs: dict[int, KnownLog] = {}
        self._told: dict[int, tuple[Any, ...]] = {}
        self.changes: list[tuple[int, int, dict[str, Any]]] = []

    def add(self, number: int, event: Event, call: Call | None, handling: Handling | None) -> None:
        server = server_of(event)
        if server is None or not 0 <= server < self._history.size:
            return
        if server not in self._logs:
            self._logs[server] = KnownLog(self._history)
            self._told[server] = self._values(ShownState(), self._logs[server])
        if type(event) is ServerCrashed and event.is_wiped:
            self._logs[server] = KnownLog(self._history)
        self._servers.read(event, call, handling)
        self._logs[server].see(event)
        before, now = self._told[server], self._values(self._servers[server], self._logs[server])
        if now != before:
            self._told[server] = now
            fields = zip(_FIELDS, before, now, strict=True)
            self.changes.append(
                (number, server, {name: _plain(name, new) for name, old, new in fields if new != old})
            )

    def _values(self, state: ShownState, log: KnownLog) -> tuple[Any, ...]:
        has_spoken_unstarted = state.incarnation == 0 and state.term is not None  # the trace lacks its start
        role = state.role or (ShownRole.FOLLOWER if state.is_running or has_spoken_unstarted else "down")
        tail = [(entry.index, entry.term, entry.command) for entry in log.last_entries(TAIL)]

        # The log ends between two bounds. The highest known entry is only the lower one: it also falls when the
        # trace leaves open whether a follower has deleted entries, as after a refusal.
        last_index = tail[-1][0] if tail else 0
        if state.applied_index > last_index and not self._history.has_own_indexes:
            # Where messages cannot be read, what the service has got still shows how far the log reaches at least.
            last_index, tail = state.applied_index, []
        max_index = log.max_length
        if max_index is not None and max_index < last_index:
            max_index = None  # the server has got entries in a way that the trace does not show

        return (
            *(role, state.is_connected, state.incarnation, state.term, state.votes, state.voted_for),
            *(state.commit_index, state.applied_index, state.snapshot_index, state.members),
            *(last_index, max_index, tail),
        )


def _plain(name: str, value: Any) -> Any:
    if name == "tail":
        return [
            (index, term, shorten(format_value(command), LONGEST_COMMAND)) for index, term, command in value
        ]
    return str(value) if name == "members" else value
