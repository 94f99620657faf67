"""What the servers of a Python world share: the kernel, the locks, the open calls, and the way to the harness."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any, Protocol

import msgspec

from raftkit.contract import Location
from raftkit.model import Instrumentation
from raftkit.model.log_topics import LogLevel
from raftkit.simulator import BoundedRandom, Kernel, Task, make_locks, random_stream
from raftkit.simulator.race import SyncPoint, ThreadMonitor
from raftkit.worlds.messages import MOST_WAITING_LINES, Answer, ApplyMessage, LogLine, RpcReply, RpcRequest
from raftkit.worlds.python._current_folder import FileUse
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._server_log import ServerLog

if TYPE_CHECKING:
    from raftkit.worlds.python.recorder import Recorder

CUT_OFF_NS = 10_000_000
"""The delay after which a call fails once ``kill()`` has been called on all servers."""


class Debugger(Protocol):
    """May stop inside an implementation's code; virtual time stands still meanwhile."""

    def before_step(self, task: Task) -> None:
        """A thread is about to run."""
        ...

    def on_log(self, server: int, topic: str, fields: dict[str, Any]) -> None:
        """The running thread logs a line."""
        ...

    def on_breakpoint(self) -> None:
        """The running thread has called ``breakpoint()``."""
        ...

    def before_handler(self, server: int, method: str, call: int) -> None:
        """A package is about to call an app's handler for this call."""
        ...

    def handle(self, server: int, method: str, args: Any, handler: Callable[[Any], Any]) -> Any:
        """Call a handler, and return its reply."""
        ...


class Runtime:
    """The side of a world that its servers see. ``PythonWorld`` adds the other side, and explains the arguments."""

    def __init__(
        self,
        kernel: Kernel,
        location: Location,
        seed: str,
        instrument: Instrumentation,
        debugger: Debugger | None,
        deviations: int | None,
        delays: bool,
        log_level: LogLevel,
    ) -> None:
        self.kernel = kernel
        self.location = location
        self.is_app = location.is_app
        self.debugger = debugger
        self.seed = seed
        self.instrument = instrument
        self.has_delays = delays
        self.log_level = log_level
        self.watch: ThreadMonitor | None = None
        if instrument in (Instrumentation.PREEMPT, Instrumentation.RACE):
            self.watch = ThreadMonitor(self.kernel, instrument, random_stream(f"{seed}/preemption"))
        if deviations is None:
            self.locks = make_locks(self.kernel, random_stream(f"{seed}/locks"), self.watch)
        else:
            self.kernel.bound_deviations(deviations)
            self.locks = make_locks(self.kernel, BoundedRandom(f"{seed}/locks", deviations), self.watch)
        self.has_folders = False
        self.file_use = FileUse.of(location.raft.path)
        self._outputs: list[Any] = []
        self.unfinished_logs: dict[ServerLog, None] = {}
        """Those with a line that lacks its newline, in order. Such a line ends when the world stops."""
        self._waiting_lines = 0
        """The log lines among the outputs that do not stop the world."""
        self._servers: dict[int, Server] = {}
        self._calls: dict[int, Callable[[bytes | None], object]] = {}
        self.last_call = 0
        self.recorder: Recorder | None = None
        """Only an instrumented run has one."""
        self.reported_locks: set[tuple[str, str]] = set()
        """The locks already reported as held during a call, by place and by what the call waited for."""
        self.resume_cut_off: Callable[[Callable[[], object]], None] = lambda tell: None
        """Takes the callback that would resume a thread whose server is cut off. By default it is dropped."""

    def emit(self, output: Any, error: BaseException | None = None) -> None:
        """Queue an output for the harness, which may report an error; the world stops after the current step."""
        if self.has_folders and type(output) in (RpcRequest, RpcReply, ApplyMessage, Answer):
            server = self._servers.get(output.source if type(output) is RpcRequest else output.server)
            if server is not None and server.folder is not None:
                server.folder.before_message()
        self._queue(output, error)
        self.kernel.stop = True

    def _queue(self, output: Any, error: BaseException | None = None) -> None:
        if self.recorder is not None:
            task = self.kernel.current
            self._outputs += self.recorder.before(
                output, None if task is None else self._server_of(task), error
            )
        self._outputs.append(output)

    def log(self, line: LogLine) -> None:
        """Queue a log line. It waits for the next output, because a stop can change the order of what follows."""
        if self._waiting_lines >= MOST_WAITING_LINES:
            self.emit(line)
            return
        self._queue(msgspec.structs.replace(line, at_ns=self.kernel.now_ns))
        self._waiting_lines += 1

    def fail_all_calls(self) -> None:
        """Make all pending and future calls fail after a short delay, and let every ``put`` return."""
        kernel = self.kernel
        self.resume_cut_off = lambda tell: kernel.call_at(kernel.now_ns + CUT_OFF_NS, tell)
        for answer in self._calls.values():
            self.resume_cut_off(partial(answer, None))
        for server in self._servers.values():
            for taken in server.puts:
                self.resume_cut_off(taken)
        self._calls.clear()

    def hand_over(self, mark: SyncPoint) -> None:
        """Record the running thread's past in a sync point, for threads that later call ``take_over``."""
        if self.watch is not None:
            self.watch.clocks.leave(mark)

    def take_over(self, mark: SyncPoint) -> None:
        """Make the past recorded in a sync point happen before what the running thread does next."""
        if self.watch is not None:
            self.watch.clocks.take_up(mark)

    def begin_call(self, answer: Callable[[bytes | None], object]) -> int:
        """Number a call; ``answer`` takes its reply, or None when it has failed."""
        self.last_call += 1
        self._calls[self.last_call] = answer
        return self.last_call

    def _server_of(self, task: Task) -> Server | None:
        for server in self._servers.values():
            if server.group == task.group:
                return server
        return None
