"""Records a key/value service: which command or request a thread works on, and which fields it reads and changes."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache, partial
from typing import Any

from raftkit.invariants.recording.records import ABSENT, Changed, PathRead, Took
from raftkit.support.own_errors import observer
from raftkit.support.text import pluralize
from raftkit.worlds.messages import ApplySeen
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python._tracebacks import presentable
from raftkit.worlds.python.recorder._fields import LONGEST_STRING, UNRECORDED, ClassLayout, scalar
from raftkit.worlds.python.recorder._hooks import ENTER, ServiceHooks
from raftkit.worlds.python.recorder._recorder import Recorder

# This part finds the changes in a service's data. Each value in it has a path, such as ``state.values["x"]``.
#
# No code of the implementation runs. ``worlds/go/source/recorder/service_data.go`` gives the same texts for Go.

DEEPEST = 8
MOST_ELEMENTS = 256
"""Of a larger container, only the size is recorded."""
SHOWN_TAIL = 24
"""Characters of a long string. An append changes its end."""


class ServiceData:
    """The values that could be reached from a service's object at the last scan, by their paths."""

    def __init__(self, layout_of: Callable[[type], ClassLayout]) -> None:
        self.values: dict[str, Any] = {}
        self._layout: Callable[[type], ClassLayout] = cache(layout_of)
        self._owners: dict[int, tuple[str, Any]] = {}
        """The path of each object and container, by its address. The object is kept, so that no other gets that."""
        self._before: dict[str, Any] = {}
        self._too_large: list[str] = []

    @observer
    def scan(self, service: Any) -> list[tuple[str, Any]]:
        """Return the path and the new value of each change."""
        before = self._before = self.values
        known = self._owners
        self.values, self._owners, self._too_large = {}, {}, []
        self._visit("", service, ())
        for address, (path, _) in self._owners.items():
            # An empty map in the place of an empty one: that is how a snapshot without it shows.
            if address not in known and self.values.get(path) == "empty":
                before.pop(path, None)
        abandoned = tuple(self._too_large)
        gone = [path for path in before if path not in self.values]
        return [
            *((path, "not recorded" if path.startswith(abandoned) else ABSENT) for path in gone),
            *((path, value) for path, value in self.values.items() if before.get(path, UNRECORDED) != value),
        ]

    @observer
    def find_attribute(self, owner: Any, name: str) -> str | None:
        """Return the path of an attribute, if it is recorded."""
        known = self._owners.get(id(owner))
        path = known and f"{known[0]}.{name}".removeprefix(".")
        return path if path in self.values else None

    @observer
    def find_element(self, container: Any, key: Any) -> str | None:
        """Return the path of an element, if its container is recorded."""
        known, kind = self._owners.get(id(container)), self._layout(type(container)).container
        if known is None or kind is None:
            return None
        has_key = kind in (dict, set, frozenset) and (text := self._key_text(key))
        return f"{known[0]}[{text}]" if has_key else known[0]

    def _visit(self, path: str, value: Any, outer: tuple[int, ...]) -> None:
        kind = type(value)
        if kind is str:
            self.values[path] = _quoted_tail(value)
        elif kind is float:
            self.values[path] = repr(value)
        elif kind is bytes:
            self.values[path] = pluralize(len(value), "byte")
        elif (shown := scalar(value)) is not UNRECORDED:
            self.values[path] = shown
        elif len(outer) >= DEEPEST or id(value) in outer:
            return
        elif (layout := self._layout(kind)).container:
            self._visit_elements(path, value, layout.container, (*outer, id(value)))
        elif layout.has_fields:
            self._owners[id(value)] = path, value
            if path:
                self.values[path] = presentable(layout.name, LONGEST_STRING)
            for name, each in layout.fields(value).items():
                if type(name) is str and len(name) <= LONGEST_STRING:
                    self._visit(f"{path}.{name}" if path else name, each, (*outer, id(value)))
        elif path.endswith("]") or path in self._before:  # such as a queue in a table of waiters
            self.values[path] = "present"

    def _visit_elements(self, path: str, value: Any, kind: Any, outer: tuple[int, ...]) -> None:
        size = kind.__len__(value)
        if size > MOST_ELEMENTS:
            self._too_large.append(f"{path}[")
        else:
            self._owners[id(value)] = path, value
            for key, each in _elements(value, kind):
                if text := self._key_text(key):
                    self._visit(f"{path}[{text}]", each, outer)
        self.values[path] = pluralize(size, "key" if kind is dict else "element") if size else "empty"

    def _key_text(self, key: Any, depth: int = 0) -> str:
        """Return ``7`` or ``"x"``, or the parts of a tuple or an object; nothing for any other key."""
        if type(key) is int and key.bit_length() <= 128:  # such as the number of a UUID
            return str(key)
        if (shown := scalar(key)) is not UNRECORDED:
            return f'"{shown}"' if type(key) is str else str(shown)
        layout = self._layout(type(key))
        if depth > 1 or not (type(key) is tuple or layout.has_fields or layout.name == "UUID"):
            return ""
        parts = key if type(key) is tuple else layout.fields(key).values()
        return " ".join(self._key_text(each, depth + 1) for each in parts)[:LONGEST_STRING]


def _elements(value: Any, kind: Any) -> Any:
    if kind is dict:
        return dict.items(value)
    if kind in (set, frozenset):
        return ((each, True) for each in kind.__iter__(value))
    return enumerate(kind.__iter__(value))


def _quoted_tail(text: str) -> str:
    tail = presentable(text[-SHOWN_TAIL:])
    return f'"{tail}"' if len(text) <= SHOWN_TAIL else f'"…{tail}" ({len(text)})'


class ServiceRecorder(Recorder):
    """Records the services of a world, and not their Rafts."""

    _hooks = ServiceHooks

    def _follow(self, server: Incarnation, layout_of: Callable[[type], ClassLayout]) -> None:
        server.space.builtins[ENTER] = partial(
            _ServiceCall, self, _RecordedService(server, ServiceData(layout_of))
        )

    def call_ended(self, server: Incarnation, call: int) -> None:
        """Forget the line of the reply: only the Raft makes calls."""
        self._reply_lines.pop(call, None)

    def before(self, output: Any, server: Incarnation | None, error: BaseException | None) -> list[Any]:
        """Return the outputs that go before an output of the running server."""
        if server is not None and type(output) is ApplySeen:
            self.add(server, self.running_thread(), Took(output.index, output.command is None))
        return self.at_stop()  # the next record gets a new turn, which has the line after this output


@dataclass(slots=True)
class _RecordedService:
    server: Incarnation
    data: ServiceData
    instance: Any = None


class _ServiceCall:
    """Like ``RecordedCall``. The methods that get a value return it."""

    def __init__(self, recorder: ServiceRecorder, service: _RecordedService, first_argument: Any) -> None:
        if service.instance is None and type(first_argument) is getattr(service.server, "kv_class", None):
            service.instance = first_argument
        self._recorder, self._service = recorder, service
        self._is_of_raft = type(first_argument) is service.server.cls  # the two may share files
        self._firsts: list[Any] = []

    def wrote(self, site: int, names: tuple[str, ...] | None, value: Any = None, only: Any = None) -> Any:
        service, recorder = self._service, self._recorder
        if service.instance is not None and not self._is_of_raft and recorder.is_recording(service.server):
            for path, new in service.data.scan(service.instance):
                recorder.add(service.server, recorder.running_thread(), Changed(path, new, (site,)))
        return value

    def owner(self, name: str, owner: Any) -> Any:
        self._read(self._service.data.find_attribute(owner, name))
        return owner

    def first(self, operand: Any) -> Any:
        self._firsts.append(operand)
        return operand

    def key(self, key: Any) -> Any:
        if self._firsts:
            self._read(self._service.data.find_element(self._firsts.pop(), key))
        return key

    def container(self, container: Any) -> Any:
        if self._firsts:
            self._read(self._service.data.find_element(container, self._firsts.pop()))
        return container

    def _read(self, path: str | None) -> None:
        if path:
            self._recorder.add(self._service.server, self._recorder.running_thread(), PathRead(path))

    def _pass_on(self, _: Any = None, value: Any = None) -> Any:
        return value

    note = ran = returned = ended = locked = suppressing = suppressed = raised = _pass_on
