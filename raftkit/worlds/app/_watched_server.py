"""A server of an app about which nothing is known but its command line. ``raftkit new`` learns the rest from it.

It is not judged. It writes what it sees into the trace, as lines of JSON with the topic ``WATCH``::

    ["listens", 7101, null]
    ["calls", "localhost:7202", null]
    ["set", "self.find(\\"Node\\").epoch", ["int", 2]]     a variable has changed; null if it is gone
    ["append", 2, 0]                                      it sends such a request, with a term and a commit index
    ["rests", null, null]                                 some time has passed
    ["raised", "server 0 raised ...", null]               an exception; "tolerated" if it may be harmless
"""

import json
import keyword
import re
from collections import deque
from collections.abc import Iterator
from enum import Enum
from types import ModuleType
from typing import Any

from raftkit.model import MS, Verdict
from raftkit.model.log_topics import WATCH_TOPIC
from raftkit.simulator import Refused, Task
from raftkit.support.own_errors import observer
from raftkit.trace.messages import MessageKind, number
from raftkit.worlds.app._network import AppNetwork, host_and_port
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app._state import AppState
from raftkit.worlds.app._variables import DEEPEST, AppVariables
from raftkit.worlds.app._views import kind_of_request
from raftkit.worlds.app._words import command_of, find_word, word_of
from raftkit.worlds.app.packages import is_failed_call
from raftkit.worlds.messages import AppStarted, CreateServer, ServerRaised
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._tracebacks import describe_error, first_in_group, presentable
from raftkit.worlds.python.folder import ProjectFiles

LOOK_NS = 200 * MS
MOST_VALUES = 2_000
MOST_ENTRIES = 200
MOST_STEPS = 1_000_000
"""Scheduling steps of all servers in one run. Unlike a time, their number does not depend on the machine's load."""
TRACEBACK_LINES = 7
LONGEST_TRACEBACK_LINE = 300
_PLAIN_NAME = re.compile(r"[A-Za-z_]\w{0,79}", re.ASCII)
_KINDS = {MessageKind.APPEND_ENTRIES: "append", MessageKind.REQUEST_VOTE: "vote"}


class _OpenNetwork(AppNetwork):
    """Finds a server by the port at which it listens. Any other address refuses the call."""

    _server: "WatchedServer"

    def find(self, address: str) -> tuple[int | None, int]:
        if self._server.programs.running is None and (end := host_and_port(address)):
            self._server.note_once("calls", f"{end[0]}:{end[1]}")
        return super().find(address)

    def _find_known(self, host: str, port: int) -> tuple[int | None, int] | None:
        if (host, port) in self._ends:
            return self._ends.index((host, port)), port
        owners = [*self._server.shared.port_owners.get(port, ())]
        # Containers all have the same port, so another host with this server's port is another server.
        is_clear = len(owners) == 1 and (owners != [self._server.number] or host == "localhost")
        return (owners[0], port) if is_clear else None

    def _on_unknown(self, address: str) -> tuple[int | None, int]:
        return None, -1


class _WatchedState(AppState):
    """Takes the sender of AppendEntries for a leader, and notes the variables beside each request."""

    _server: "WatchedServer"

    def __init__(self, server: "WatchedServer") -> None:
        super().__init__(server)
        self._led_term: int | None = None
        self._stood_in_term: int | None = None
        self._last_request: tuple[object, ...] = ()

    def get_state(self) -> tuple[int, bool]:
        # The tests want terms from 1, and a request may say 0.
        return (0, False) if self._led_term is None else (self._led_term + 1, True)

    @observer
    def on_sent(self, target: int, title: str, view: Any) -> None:
        if type(view) is dict and number(view, "term") is None:  # it may lie in an envelope
            view = next((inner for inner in view.values() if number(inner, "term") is not None), view)
        kind, term = kind_of_request(title, view), number(view, "term")
        if kind not in _KINDS:
            return
        if kind is MessageKind.REQUEST_VOTE:
            self._stood_in_term = term
        elif self._stood_in_term not in (None, term):
            return  # a deposed leader's thread may send once more, with the new term
        else:
            self._led_term = term or 0
        request = _KINDS[kind], term, number(view, "commit")
        if (*request, self._kernel.now_ns // LOOK_NS) != self._last_request:
            self._last_request = *request, self._kernel.now_ns // LOOK_NS
            self._server.look(*request)


class WatchedServer(AppServer):
    """An incarnation of a server whose app is watched."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.state = _WatchedState(self)
        self._noted: set[tuple[object, ...]] = set()
        self._reader: AppVariables | None = None
        self._roots: dict[str, Any] = {}
        self._values: dict[str, Any] = {}
        self._has_spoken = self._has_given_up = self._watches_futures = False

    def method(self, name: str) -> Any:
        """Return a method of the contract."""
        return self._start if name == "start" else super().method(name)

    def on_listening(self, loop: Any, *holdings: Any) -> None:
        """Note the ports, too."""
        super().on_listening(loop, *holdings)
        for port in self.ports if self.programs.running is None else ():
            self.note_once("listens", port)

    def after_step(self, task: Task) -> None:
        """End the run at its limit of steps."""
        super().after_step(task)
        if not self._watches_futures:
            self._watch_futures()
        if self.world.kernel.steps >= MOST_STEPS and not self.cut:
            summary = f"more than {MOST_STEPS:,} thread switches"
            verdict = Verdict.BUSY.value
            self.world.emit(
                ServerRaised(self.number, self.incarnation, verdict, "TooManySteps", summary, "", "")
            )

    def on_polling(self, task: Task) -> None:
        """Note that a loop polls, besides the warning."""
        super().on_polling(task)
        self.note_once("polls", None)

    def on_handler_error(self, error: BaseException) -> None:
        """Note the exception with its traceback, in place of a warning."""
        if isinstance(error, ModuleNotFoundError | Refused):
            super().on_handler_error(error)
        else:
            self._note_error("a handler", error)

    def warn(self, text: str) -> None:
        """Write it into the trace, which outlasts a run that ends without a result."""
        self.note_once("warns", text)

    def note_once(self, kind: str, subject: object) -> None:
        """Write a line, unless this server has written it before."""
        if (kind, subject) not in self._noted:
            self._noted.add((kind, subject))
            self._note(kind, subject)

    @observer
    def look(self, occasion: str, term: int | None = None, commit: int | None = None) -> None:
        """Write the variables that have changed, and then the occasion."""
        # Later, the functions that run have messages in their variables, which a test would not find at its start.
        if self._reader is None or not self._has_spoken:
            self._reader = self._variables()
            self._roots = self._reader.roots() | self._roots
        self._has_spoken |= occasion != "rests"
        values = dict(_values_below(self._roots, self._reader))
        for path in {**self._values, **values}:
            if values.get(path) != self._values.get(path):
                self._note("set", path, values.get(path))
        self._values = values
        self._note(occasion, term, commit)

    def _note(self, kind: str, subject: object, detail: object = None) -> None:
        self.log.on_topic(WATCH_TOPIC, json.dumps([kind, subject, detail]), {})

    def _start(self, command: int) -> tuple[int, int, bool]:
        self._client.offer(word_of(command, command), -1)
        self._note("answer", self._client.last_answer)
        return -1, self.state.get_state()[0], False

    def _make_network(self) -> AppNetwork:
        return _OpenNetwork(self, self.adapter)

    def _listens(self) -> bool:
        return bool(self.ports) or self._has_given_up

    def _come_up(self, message: CreateServer, main: Task, files: ProjectFiles) -> None:
        next(self._looks(main, bool))
        self.instance = self.adapter
        self.world.emit(AppStarted(self.number, self.incarnation, "", 0, False, 0, 0, False, False))
        spawn(self, "the watch", self._watch).served = False

    def _watch(self) -> None:
        while True:
            self.look("rests")
            # A gather() with return_exceptions, for example, keeps a task's exception for ever.
            for name, error in self.loop.unread_errors() if self.loop else ():
                self._note_error(f"task {name}", error)
            self.world.kernel.sleep(LOOK_NS)

    # -- exceptions ----------------------------------------------------------------

    def _on_task_error(self, place: str, error: BaseException) -> None:
        self._note_error(place, error)
        super()._on_task_error(place, error)

    def _on_thread_exit(self, name: str, error: SystemExit) -> None:
        if error.code:
            self._note_error(f"thread {name}", error)
        super()._on_thread_exit(name, error)

    def _on_crash(self, place: str, error: BaseException) -> None:
        """As in a real process, an exception ends only its thread. The tests will judge it."""
        self._note_error(place, error)
        if self.instance is not None and not isinstance(error, ImportError):
            return
        # While the addresses are unknown, a server that has yet to start refuses calls. A test lets them wait.
        if is_failed_call(error) and any(fact[0] == "listens" for fact in self._noted):
            self._has_given_up = True
        else:
            super()._on_crash(place, error)

    def _watch_futures(self) -> None:
        """An executor keeps an exception in its future, where many apps never look. Each server has its own class."""
        future_class = getattr(self.space.modules.get("concurrent.futures._base"), "Future", None)
        if future_class is None:
            return
        self._watches_futures = True
        set_exception = future_class.set_exception

        def note_and_set(future: Any, error: BaseException) -> None:
            self._note_error("a future", error, may_be_handled=True)
            set_exception(future, error)

        future_class.set_exception = note_and_set

    def _note_error(self, place: str, error: BaseException, *, may_be_handled: bool = False) -> None:
        error = first_in_group(error)
        summary, details, _ = describe_error(error)
        # The trace would cut a long note, and so break its JSON.
        lines = [
            presentable(line, LONGEST_TRACEBACK_LINE) for line in details.splitlines()[-TRACEBACK_LINES:]
        ]
        heading = f"{self.name} raised {summary} in {presentable(place, LONGEST_TRACEBACK_LINE)}"
        # A typo is never meant, also not in the `except` block of a call, where the failed call is its context.
        is_typo = isinstance(error, NameError | AttributeError | TypeError)
        kind = "tolerated" if (may_be_handled or is_failed_call(error)) and not is_typo else "raised"
        self.note_once(kind, "\n".join([heading, *lines]))


def _values_below(roots: dict[str, Any], reader: AppVariables) -> Iterator[tuple[str, list[Any]]]:
    """Yield each variable by every way that leads to it, since an object on one of them may be out of date."""
    waiting = deque[tuple[str, Any, tuple[int, ...]]](
        (f'self.find("{name}")', root, (id(root),)) for name, root in roots.items()
    )
    count = 0
    while waiting and count < MOST_VALUES:
        path, holder, way = waiting.popleft()
        for name, value in reader.values_in(holder):
            kind = type(value)
            is_code = issubclass(kind, type | ModuleType | property) or callable(value)
            if is_code or not _PLAIN_NAME.fullmatch(name) or keyword.iskeyword(name):
                continue
            step = f'["{name}"]' if issubclass(type(holder), dict) else f".{name}"
            count += 1
            yield path + step, _summary(value)
            if len(way) < DEEPEST and id(value) not in way and kind not in (int, str, float, bool):
                waiting.append((path + step, value, (*way, id(value))))


def _summary(value: Any) -> list[Any]:
    """Return the kind of a value, and what tells it from others of that kind."""
    kind = type(value)
    if (
        value is None
        or kind is bool
        or (kind is int and abs(value) < 1 << 63)
        or (kind is str and len(value) < 80)
    ):
        return [kind.__name__, value]
    if issubclass(kind, Enum):
        return ["enum", value._name_]
    if issubclass(kind, list | deque | dict):
        is_dict = issubclass(kind, dict)
        entries = [*(dict.values(value) if is_dict else value)]
        words = filter(None, map(find_word, entries[:MOST_ENTRIES]))
        commands = [command for command in map(command_of, words) if type(command) is int]
        return [_kind_of_dict(value) if is_dict else "list", [len(entries), *commands]]
    return ["object", kind.__name__]


def _kind_of_dict(value: dict[Any, Any]) -> str:
    """Only a "dict" has indexes as its keys. A "table", such as a cache of all that is saved, cannot be a log."""
    has_indexes = all(type(key) is int or (type(key) is str and key.isdecimal()) for key in dict.keys(value))
    return "dict" if has_indexes else "table"
