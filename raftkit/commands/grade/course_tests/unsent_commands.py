"""Finds a server that applies a command which it cannot know, unless it shares memory with another server.

A server learns a command from a ``Start`` that it accepts, from a message, or from what it has saved before a crash.
Every doubt counts for the lab: a message has brought a command as soon as it is sent, and one that cannot be read has
brought all.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any

import msgspec

from raftkit.runner.gotest.tracing import taps
from raftkit.runner.gotest.tracing.layout import Name, RunLayout

_WORDS = re.compile(r"[A-Za-z ]{0,20}")
"""A text such as ``ErrWrongLeader``. Any other text may be an encoded command."""
_UNREADABLE = object()


@dataclass
class _Knowledge:
    """The numbers and texts that have reached a server."""

    values: set[object] = field(default_factory=set)

    def has(self, values: set[object]) -> bool:
        return _UNREADABLE in self.values or values <= self.values


class UnsentCommands:
    """Reads the taps of one run.

    Attributes:
        judged: How often a server has applied a command that was given to another one.
        first: The first of these that nothing has brought, in words; empty if there is none.
    """

    def __init__(self, run: Sequence[taps.Tap]) -> None:
        self.judged, self.first = 0, ""
        self._layout = RunLayout(run)
        self._known: defaultdict[Name, _Knowledge] = defaultdict(_Knowledge)
        self._of_all = _Knowledge()  # from messages whose receiver is not known
        self._forgetful: set[Name] = set()
        self._calls: dict[int, tuple[taps.Sent, set[object]]] = {}
        self._started: defaultdict[bytes, set[Name | None]] = defaultdict(set)
        self._in_commands: set[object] = set()
        for tap in run:  # first, since a server may apply a command before its Start returns
            if type(tap) is taps.StartReturned and tap.accepted:
                self._started[msgspec.msgpack.encode(tap.command)].add(self._name(tap.server))
                self._in_commands.update(_values(tap.command))
        if any(type(tap) is taps.Configured for tap in run):  # else the taps do not know this network
            for position, tap in enumerate(run):
                self._take(position, tap)

    def _take(self, position: int, tap: taps.Tap) -> None:
        match tap:
            case taps.Making(state_bytes=0, snapshot_bytes=0) if name := self._name(tap.server):
                if self._known.pop(name, None):
                    self._forgetful.add(name)
            case taps.Sent():
                self._calls[tap.call] = tap, (values := self._contents(tap.args))
                self._give(self._layout.targets.get(self._layout.links[position]), values)
            case taps.Delivered() if tap.call in self._calls and (name := self._name(tap.server)):
                self._give(name, self._calls[tap.call][1])  # it may have restarted meanwhile
            case taps.Replied() if tap.call in self._calls:
                sent = self._calls[tap.call][0]
                is_for_clerk = sent.server < 0 and sent.operation != 0
                if not is_for_clerk:
                    self._give(self._name(sent.server), self._contents(tap.reply))
            case taps.TookCommand() if name := self._name(tap.server):
                self._judge(name, tap)

    def _judge(self, name: Name, tap: taps.TookCommand) -> None:
        started_at = self._started.get(msgspec.msgpack.encode(tap.command))
        if not started_at or name in started_at:
            return  # a Raft may add commands of its own, such as a no-op
        self.judged += 1
        # A message need not have the fields that are zero.
        values = {value for value in _values(tap.command) if value and value is not _UNREADABLE}
        if not (self.first or self._known[name].has(values) or self._of_all.has(values)):
            since = " since it restarted with no persisted state" if name in self._forgetful else ""
            server = self._layout.instances[tap.server].group.index(name)
            applied = f"server {server} applied the command at index {tap.index}"
            self.first = f"{applied}, although it had not received that command{since}"

    def _name(self, server: int) -> Name | None:
        return self._layout.instances[server].name if server in self._layout.instances else None

    def _give(self, name: Name | None, values: set[object]) -> None:
        (self._known[name] if name else self._of_all).values |= values

    def _contents(self, message: msgspec.Raw) -> set[object]:
        values = set(_values(msgspec.msgpack.decode(message)))
        texts = (each for each in values - self._in_commands if isinstance(each, str | bytes))
        may_be_encoded = any(
            each and (isinstance(each, bytes) or not _WORDS.fullmatch(each)) for each in texts
        )
        return values | {_UNREADABLE} if may_be_encoded else values


def _values(data: Any) -> Iterator[object]:
    """Yield the numbers and texts in a message or a command."""
    if data == {}:
        yield _UNREADABLE  # a struct with private fields only, which encodes itself
    elif isinstance(data, dict | list):
        for each in data.values() if isinstance(data, dict) else data:
            yield from _values(each)
    else:
        yield data
