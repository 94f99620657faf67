"""One server of an app: starts it, waits until it is up, and says what its errors mean."""

import sys
import traceback
from collections.abc import Callable, Iterator
from types import FrameType, TracebackType
from typing import Any, NoReturn

from raftkit.model import MS, SECOND
from raftkit.simulator import LogRecord, Refused, Task, TaskKilled
from raftkit.support.own_errors import observer
from raftkit.support.paths import is_library_file
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._client import AppClient, ClientPrograms
from raftkit.worlds.app._getters import Getters, StateReading
from raftkit.worlds.app._machine import AppMachine, last_place
from raftkit.worlds.app._network import AppLinks, AppNetwork
from raftkit.worlds.app._process import AppProcess
from raftkit.worlds.app._state import AppState, is_in_motion
from raftkit.worlds.app._variables import AppVariables
from raftkit.worlds.app._words import find_word
from raftkit.worlds.app.packages import connect_imported, is_failed_call
from raftkit.worlds.app.sockets import SOCKET_MODULES, SocketHost
from raftkit.worlds.messages import AppStarted, CreateServer
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._reports import is_from_disk, report_raised
from raftkit.worlds.python._tracebacks import causes, describe_error, presentable, safe_str, stack_of
from raftkit.worlds.python.folder import ProjectFiles

START_NS = 30 * SECOND
"""Some apps sleep for ten seconds before they listen, so that a person can start the other servers."""
LOOKS_NS = (MS // 10, 100 * MS)
"""The shortest and the longest time between two looks at an app that is starting."""


class AppServer(AppMachine):
    """An incarnation of a server that runs an app."""

    network: AppNetwork

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.state = AppState(self)
        self.links = AppLinks()
        self._client = AppClient(self)
        self.programs = ClientPrograms(self)
        self._process: AppProcess | None = None
        self._holdings: list[tuple[str, Any]] = []
        self._objects: dict[str, Any] = {}
        self._early_kinds: set[tuple[str, type]] = set()
        self.sockets = SocketHost(self)
        self.space.app = self
        self.space.stand_ins = self.space.stand_ins | SOCKET_MODULES
        self.space.on_shared_import = lambda: connect_imported(self)

    # -- for the world -------------------------------------------------------------

    @property
    def is_async(self) -> bool:
        """An app starts its event loops itself."""
        return False

    def construct(self, message: CreateServer) -> None:
        """Start the app, and return when it listens and its state is known."""
        assert self.cls is not None
        try:
            self.adapter = self.cls(self._client, self.number, message.servers)
            self.network = self._make_network()
            files = ProjectFiles(
                self.open_folder().files, self.world.location.path.parent, self.adapter.files()
            )
            self._process = AppProcess(self, self.space, self.adapter.argv(), self.adapter.env())
        except Exception as error:
            self.refuse(_mistakes.adapter_raised(error))
        self.open_folder().files.project = files
        self.space.real_folder = files.real_path
        self.sockets.calls.follow_threads()
        main = spawn(self, "MainThread", self._run_main, self._process)
        main.served = False
        self._come_up(message, main, files)

    def _make_network(self) -> AppNetwork:
        return AppNetwork(self, self.adapter)

    def _come_up(self, message: CreateServer, main: Task, files: ProjectFiles) -> None:
        """Return when the state is known, or earlier if the app needs the next server for that."""
        looks = self._looks(main, lambda: message.awaits_load and files.may_load_later)
        is_new = self.incarnation == 1 and message.folder is None

        def wait_for_state() -> None:
            for is_late in looks:
                if self._try_to_begin(message, files, is_late=is_late):
                    return

        for is_late in looks:
            if self._try_to_begin(message, files, is_late=is_late):
                return
            if is_new and self.network.has_called_later_server:
                spawn(self, "the search for its state", wait_for_state).served = False
                return

    @observer
    def _try_to_begin(self, message: CreateServer, files: ProjectFiles, *, is_late: bool) -> bool:
        """Look for the state, and begin to follow it if it is there."""
        variables = self._variables()
        getters = Getters(self.adapter, variables, needs_log=message.needs_log)
        first = None if getters.missing else getters.read_within_step(self.kernel)
        if first is not None:
            if variables.is_own_list(first.log):
                getters.has_own_numbering = False
            self._begin(message, files, getters, first)
        elif is_late and getters.missing:
            self.refuse(_mistakes.not_found(getters.missing, variables))
        elif is_late:
            self.refuse(_mistakes.unreadable(*getters.error))
        return first is not None

    def _begin(
        self, message: CreateServer, files: ProjectFiles, getters: Getters, first: StateReading
    ) -> None:
        offset = message.commit_offset
        if offset is None:
            if files.read and (first.term > 1 or first.length > 1):
                self.refuse(_mistakes.old_state(first, files.read))
            # All of a new log counts as committed, whether it is empty or has a placeholder, from 0 or from 1.
            offset = first.length - first.commit_index
        self.instance = self.adapter
        self.world.emit(
            AppStarted(
                self.number,
                self.incarnation,
                presentable(getters.text),
                offset,
                files.was_searched,
                first.term,
                first.length,
                reads_own_file=bool(files.read_back),
                reads_commands=any(map(find_word, files.read_back)),
            )
        )
        if self.world.recorder is not None:
            self.world.recorder.begin_at(self, next(iter(self._objects.values()), getters.node))
        self.state.begin(getters, first, offset)

    def method(self, name: str) -> Any:
        """Return a method of the contract."""
        return {"start": self._client.start, "get_state": self.state.get_state}[name]

    def call_kill(self) -> None:
        """Do nothing: a crash ends an app without telling it."""

    def close(self) -> None:
        """Release the resources of the server and of its clients."""
        self.programs.close()
        super().close()

    def before_step(self, task: Task) -> None:
        """One of its threads is about to run."""
        self.programs.running = self.programs.owner_of(task)
        if (process := self.programs.running or self._process) is not None:
            process.enter()

    def after_step(self, task: Task) -> None:
        """That thread has stopped."""
        if (process := self.programs.running or self._process) is not None:
            process.leave()
        self.programs.running = None
        if not self.cut:
            self.sockets.after_step()
            self.state.after_step(task)

    def on_refused(self, what: str, call: str) -> None:
        """The running thread has reached past the simulation."""
        self.report(_mistakes.not_simulated(what, call, sys._getframe(1)))

    def expects(self, error: BaseException) -> bool:
        """Whether catching an exception hides nothing: on the contract, that call would have returned None."""
        return is_failed_call(error)

    def on_polling(self, task: Task) -> None:
        """A thread loops without waiting. A real program may do that, as in ``while True: pass``."""
        self.warn(
            f"a loop never waits, which makes runs slow: {last_place(stack_of(self.world.kernel, task))}"
        )

    # -- for its parts, and for the packages -----------------------------------------

    def refuse_wrong_port(self) -> None:
        """End the run if a new server listens, but not at its address. That explains a call to an unknown one."""
        ports = self.ports
        if self.instance is None and self._process and ports and self.network.port not in ports:
            self.refuse(_mistakes.never_listens(self.network.port, ports, self._process.argv, "", ""))

    def exit(self, status: int, frame: FrameType) -> NoReturn:
        """End the process, as ``os._exit`` does. After an error of the disk, that is a crash like any other."""
        error = SystemExit(status)
        error.__context__ = sys.exception()
        error.__traceback__ = TracebackType(None, frame, frame.f_lasti, frame.f_lineno)
        self._on_crash("os._exit()", error)
        self._stop_thread()

    @observer
    def on_listening(self, loop: Any, *holdings: Any) -> None:
        """Remember where the state may be: the function that starts a server often has the node in a variable."""
        if self.programs.running is not None:
            return
        self.loop = self.loop or loop
        found = [*(("app", each) for each in holdings), *_variables_of(sys._getframe(1))]
        # A socket or a server of gRPC ends when the app drops it, so raftkit must not keep it alive.
        self._holdings += [
            each for each in found if not type(each[1]).__module__.startswith(str(__package__))
        ]

    def on_handler_error(self, error: BaseException) -> None:
        """Note an exception that a package turns into a reply. The server goes on, as it really would."""
        summary, details, _ = describe_error(error)
        self.log.on_topic("ERRO", f"a handler raised {summary}", {})
        if isinstance(error, ModuleNotFoundError | Refused):
            self.report(_mistakes.cannot_start(error, [], ""))
        elif not is_failed_call(error) and not is_from_disk(self, error):
            self.warn(f"a handler raised {type(error).__name__} at {last_place(details)}, so its call failed")

    def find_object(self, name: str) -> Any:
        """Return the app's object of a class, or the module of a file."""
        if name not in self._objects:
            if (found := self._variables().find_object(name)) is None:
                raise LookupError(f"the app has no object of a class {name!r}, and has loaded no such file")
            self._objects[name] = found
        return self._objects[name]

    @property
    def ports(self) -> list[int]:
        """Those at which it listens."""
        return [*self.network.listeners, *self.sockets.ports]

    # -- inside --------------------------------------------------------------------

    def _listens(self) -> bool:
        return self.network.port in self.ports

    def _run_main(self, process: AppProcess) -> None:
        try:
            process.run()
        except TaskKilled:
            raise
        except SystemExit as error:
            if error.code:
                self._on_crash("its main thread", error)
        except Exception as error:
            self._on_crash("its main thread", error)

    def _looks(self, main: Task, awaits_load: Callable[[], bool]) -> Iterator[bool]:
        """Wait for each moment at which the app listens and is at rest, and yield whether its time is up.

        While a thread is in motion, it may still be loading the saved state, and term 0 would be a false alarm.
        """
        kernel, process = self.world.kernel, self._process
        assert process is not None
        began_ns = kernel.now_ns
        while True:
            kernel.sleep(min(max(LOOKS_NS[0], (kernel.now_ns - began_ns) // 4), LOOKS_NS[1]))
            threads = [task for task in kernel.tasks(self.group) if task is not kernel.current]
            is_late = kernel.now_ns - began_ns > START_NS
            if not self._listens():
                if is_late or not threads:
                    self._on_not_listening(process, stack_of(kernel, main))
            elif is_late or not (any(map(is_in_motion, threads)) or awaits_load()):
                yield is_late

    def _on_not_listening(self, process: AppProcess, stack: str) -> NoReturn:
        if self.incarnation == 1:
            ports = self.ports
            if process.waits_for_input and not ports:
                self.refuse(_mistakes.waits_for_input(process.argv, stack))
            self.refuse(
                _mistakes.never_listens(self.network.port, ports, process.argv, stack, process.output.text)
            )
        raise RuntimeError("after its restart, the app does not listen again")

    @observer
    def _variables(self) -> AppVariables:
        frames = [task.glet.gr_frame for task in self.world.kernel.tasks(self.group) if task.glet]
        for task in self.loop.live_tasks() if self.loop else ():
            frames += self.loop.standing(task).frames
        running = [variable for frame in frames if frame for variable in _variables_of(frame)]
        if not self.state.has_sent:
            self._early_kinds |= {(name, type(value)) for name, value in running}
        elif self.instance is None:
            # By now, functions have messages in their variables, whose terms are not the server's.
            running = [
                (name, value)
                for name, value in running
                if (name, type(value)) in self._early_kinds or name == "self"
            ]
        return AppVariables(self.space, [*self._holdings, *running])

    def _on_print(self, text: str, is_error: bool) -> None:
        if self.instance is None and self._process is not None:
            self._process.output.write(text)
        super()._on_print(text, is_error)

    def _on_record(self, record: LogRecord) -> None:
        if self.instance is None and self._process is not None:
            self._process.output.write(f"{safe_str(record.message)}\n")
        super()._on_record(record)

    def _on_thread_error(self, name: str, error: BaseException) -> None:
        self._on_task_error(f"thread {name}", error)

    def _on_task_error(self, place: str, error: BaseException) -> None:
        """Many apps start a thread for each call, and let it end with the call's exception. That alone does no harm."""
        if is_failed_call(error):
            self.log.on_topic("WARN", f"{place} ends with {type(error).__name__}", {})
            self.ended[:] = [*self.ended[-2:], self._describe_end(place.removeprefix("thread "), error)]
        else:
            self._on_crash(place, error)

    def _on_crash(self, place: str, error: BaseException) -> None:
        """An app that cannot start for the first time has the wrong arguments. Later, its saved state is to blame."""
        is_first_start = self.instance is None and self.incarnation == 1
        lacks_module = any(isinstance(each, ModuleNotFoundError | Refused) for each in causes(error))
        if (is_first_start or lacks_module) and self._process is not None:
            argv, output = self._process.argv, self._process.output.text
            self.report(_mistakes.cannot_start(error, argv, output, self.space.refused_imports))
        else:
            report_raised(self, place, error)


def _variables_of(innermost: FrameType) -> Iterator[tuple[str, Any]]:
    """Yield the local variables of the app's functions in a stack."""
    for frame, _ in traceback.walk_stack(innermost):
        if frame.f_code.co_name != "<module>" and not is_library_file(frame.f_code.co_filename):
            yield from (each for each in frame.f_locals.items() if not each[0].startswith("__"))
