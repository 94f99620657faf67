"""Records a key/value service: which command or request a thread works on, and which fields it reads and changes."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from raftkit.invariants.recording.records import Changed, PathRead, Took
from raftkit.worlds.messages import ApplySeen
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python.recorder._fields import ClassLayout
from raftkit.worlds.python.recorder._hooks import ENTER
from raftkit.worlds.python.recorder._recorder import Recorder
from raftkit.worlds.python.recorder._service_data import ServiceData
from raftkit.worlds.python.recorder._service_hooks import ServiceHooks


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

    __slots__ = ("_firsts", "_is_of_raft", "_recorder", "_service")

    def __init__(self, recorder: ServiceRecorder, service: _RecordedService, first_argument: Any) -> None:
        if service.instance is None and type(first_argument) is getattr(service.server, "kv_class", None):
            service.instance = first_argument
        self._recorder, self._service = recorder, service
        self._is_of_raft = type(first_argument) is service.server.cls  # the two may share files
        self._firsts: list[Any] = []

    def wrote(self, site: int, names: tuple[str, ...] | None, value: Any = None) -> Any:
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

    note = ran = returned = ended = locked = caught = suppressing = suppressed = raised = _pass_on
