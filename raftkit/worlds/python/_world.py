"""The Python world: the implementation runs in this process, its threads as tasks of one kernel."""

import sys
from collections.abc import Callable, Mapping
from typing import Any

import msgspec

from raftkit.contract import Location
from raftkit.model import Instrumentation
from raftkit.model.log_topics import LogLevel
from raftkit.simulator import (
    ChosenDraws,
    Kernel,
    Pauses,
    Task,
    guard,
    unguard,
)
from raftkit.simulator.injected_pauses import PauseInjector
from raftkit.support.own_errors import own_errors
from raftkit.worlds.messages import (
    AfterKillState,
    CreateServer,
    DeliverReply,
    DeliverRequest,
    FailReads,
    FailSave,
    FreezeServer,
    GetState,
    GrownList,
    HeldAtPlace,
    Idle,
    Invoke,
    KillServer,
    NumberDrawn,
    ReportLocks,
    Role,
    SetClock,
    SetInjectedPauses,
    Snapshot,
    StallService,
    Start,
    StuckThread,
    TakeApply,
    ThawServer,
    ToWorld,
)
from raftkit.worlds.python._after_kill import kill_and_inspect
from raftkit.worlds.python._calls import ask, ask_for_snapshot, spawn
from raftkit.worlds.python._current_folder import RunElsewhere, folder_for
from raftkit.worlds.python._deadlock import WaitingThreads
from raftkit.worlds.python._lifetime import construct, end
from raftkit.worlds.python._reports import place_of, report_raised, report_refused, report_spin
from raftkit.worlds.python._requests import handle_request
from raftkit.worlds.python._runtime import Debugger, Runtime
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._service import ClerkMachine, ServiceServer

STEP_NS = 10_000
"""Virtual time of one scheduling step: a loop that retries without pause still moves the clock."""

_decode = msgspec.msgpack.Decoder().decode


class PythonWorld(Runtime):
    """A world in this process.

    Args:
        debugger: May stop inside the implementation's code, or None.
        deviations: How many choices of the next thread and of a lock's next owner the seed makes; None
            for all.
        delays: Whether code takes time, and clocks differ.
        log_level: The level down to which the servers' ``logging`` is turned on.
    """

    cpu_seconds = 0.0
    """Processor time beyond this process's own: none."""
    _machines: Mapping[Role, Callable[..., Server]] = {
        Role.RAFT: Server,
        Role.KV_SERVER: ServiceServer,
        Role.CLERK: ClerkMachine,
    }

    def __init__(
        self,
        location: Location,
        seed: str,
        *,
        instrument: Instrumentation = Instrumentation.BUDGET,
        debugger: Debugger | None = None,
        deviations: int | None = None,
        delays: bool = True,
        log_level: LogLevel = msgspec.UNSET,
    ) -> None:
        kernel = Kernel(
            f"{seed}/world",
            step_ns=STEP_NS,
            has_quick_steps=not delays,  # all servers share the steps, which under load would outweigh the network
            on_error=self._on_error,
            on_spin=self._on_spin,
            pauses=Pauses(seed) if delays else None,
        )
        super().__init__(kernel, location, seed, instrument, debugger, deviations, delays, log_level)
        if debugger is not None:
            self.kernel.observe(debugger.before_step)
        guard(self.kernel, self._on_refused, self._allows)
        folder = folder_for(location.path, self.file_use)
        self._elsewhere = RunElsewhere(self.kernel.run_until, folder) if folder else None
        self._inbox: list[ToWorld] = []
        self._takers: dict[type, Callable[[Any], None]] = {
            CreateServer: self._create,
            KillServer: self._kill,
            FreezeServer: self._freeze,
            ThawServer: self._thaw,
            SetClock: self._set_clock,
            FailSave: self._fail_save,
            FailReads: self._fail_reads,
            StallService: self._stall,
            SetInjectedPauses: self._set_injected_pauses,
            Start: self._start,
            GetState: self._get_state,
            Snapshot: lambda message: ask_for_snapshot(self._servers[message.server], message),
            Invoke: self._call_method,
            DeliverRequest: lambda message: handle_request(self._servers[message.target], message),
            DeliverReply: self._deliver_reply,
            TakeApply: self._take_apply,
            ReportLocks: self._report_locks,
        }

    # -- the World protocol --------------------------------------------------

    def send(self, message: ToWorld) -> None:
        """Take a message; it takes effect when the world next runs."""
        self._inbox.append(message)

    def run_until(self, at_ns: int) -> Idle:
        """Run up to a moment, or to the first output."""
        if self._inbox:
            inbox, self._inbox = self._inbox, []
            for message in inbox:
                self._takers[type(message)](message)
        kernel = self.kernel
        if len(self._outputs) == self._waiting_lines:
            (self._elsewhere or kernel.run_until)(at_ns)
        if own_errors:
            raise own_errors.pop()
        while self.unfinished_logs:
            self.unfinished_logs.popitem()[0].finish_lines()
        has_stopped = len(self._outputs) > self._waiting_lines
        outputs, self._outputs = self._outputs, []
        self._waiting_lines = 0
        if not has_stopped and at_ns > kernel.now_ns:
            kernel.now_ns = at_ns  # nothing happened, so catch up with the harness's clock
        if self.recorder is not None:
            outputs += self.recorder.at_stop()
        return Idle(kernel.now_ns, outputs)

    def next_ns(self) -> int:
        """The moment before which nothing happens without a message."""
        return self.kernel.next_ns()

    def advance(self, to_ns: int) -> None:
        """Move the clock forward to the harness's time; nothing can have happened here before it."""
        self.kernel.advance(to_ns)

    def threads(self) -> list[StuckThread]:
        """Every thread of every live server; instead of an event loop that waits, its coroutines."""
        return WaitingThreads(self.kernel, self._servers.values()).describe_all()

    def deadlock(self, *, certain: bool) -> list[StuckThread]:
        """Return the threads, or the tasks of an event loop, that are in a deadlock."""
        return WaitingThreads(self.kernel, self._servers.values()).find_deadlock(certain=certain)

    def grown_lists(self) -> list[GrownList]:
        """Return the lists in recent requests that have grown since they were sent."""
        servers = self._servers.values()
        return [
            grown
            for server in servers
            for sent in server.answered
            for grown in sent.grown_lists(server.number)
        ]

    def kill_and_inspect(self, now_ns: int, *, holdings: bool) -> list[AfterKillState]:
        """Call every server's ``kill``, and return what remains of the server some time later."""
        self._inbox.clear()
        self.kernel.pause_injector = None
        self.kernel.advance(now_ns)
        states = kill_and_inspect(self, self._servers.values(), holdings=holdings)
        if own_errors:
            raise own_errors.pop()
        return states

    def close(self) -> None:
        """End all threads and release all servers."""
        for server in self._servers.values():
            server.cut = True
        self.kernel.close()
        unguard(self.kernel)
        for server in self._servers.values():
            server.close()
        self._outputs.clear()
        own_errors.clear()
        if self._elsewhere is not None:
            self._elsewhere.close()

    def progress(self) -> int:
        """A number that changes with each scheduling step, and each module: on a busy machine, an import takes long."""
        return self.kernel.steps + self.kernel.imports + len(sys.modules)

    # -- messages ------------------------------------------------------------

    def _create(self, message: CreateServer) -> None:
        server = self._machines[message.role](self, message.server, message.incarnation, message.servers)
        self._servers[message.server] = server
        server.saved_folder, server.flushed = message.folder, message.flushed
        server.is_called_after_kill = message.is_called_after_kill and message.role is Role.RAFT
        if message.is_instrumented and message.role is not Role.CLERK:
            # Other runs do not pay for the import.
            from raftkit.worlds.python.recorder import FieldRecorder, Recorder, ServiceRecorder

            of_raft = FieldRecorder if message.fields_only else Recorder
            kind = ServiceRecorder if message.records_service else of_raft
            self.recorder = self.recorder or kind(self.kernel, self.locks, self.location)
            self.recorder.enter(server)
        if message.ahead_ns or message.drift_ppm:
            server.set_clock(message.ahead_ns, message.drift_ppm)
        if message.draws is not None:
            server.space.draws = ChosenDraws(
                message.draws,
                now=lambda: self.kernel.now_ns,
                tell=lambda: self.emit(NumberDrawn(message.server, message.incarnation)),
            )
        server.constructor = spawn(server, "constructor", construct, server, message)

    def _kill(self, message: KillServer) -> None:
        if (server := self._servers.pop(message.server, None)) is not None:
            server.end_slowness()
            end(server)

    def _freeze(self, message: FreezeServer) -> None:
        if (server := self._servers.get(message.server)) is not None:
            self.kernel.freeze(server.group)

    def _thaw(self, message: ThawServer) -> None:
        if (server := self._servers.get(message.server)) is not None:
            self.kernel.thaw(server.group)

    def _set_clock(self, message: SetClock) -> None:
        if (server := self._servers.get(message.server)) is not None:
            server.set_clock(message.ahead_ns, message.drift_ppm)

    def _fail_save(self, message: FailSave) -> None:
        if (server := self._servers.get(message.server)) is not None:
            server.saves_left, server.fails_partly = message.after, message.is_partial

    def _fail_reads(self, message: FailReads) -> None:
        if (server := self._servers.get(message.server)) is not None:
            server.fails_reads = message.is_failing

    def _stall(self, message: StallService) -> None:
        if isinstance(server := self._servers.get(message.server), ServiceServer):
            server.apply_ch.is_stalled = message.is_stalled

    def _set_injected_pauses(self, message: SetInjectedPauses) -> None:
        kernel, server = self.kernel, self._servers[message.server]
        if message.seed is None:
            server.end_slowness()
            return
        kernel.pause_injector = kernel.pause_injector or PauseInjector(
            kernel, message.seed, message.last, holds_calls=message.holds_calls
        )
        kernel.pause_injector.groups[server.group] = lambda *pause: self.emit(
            HeldAtPlace(server.number, server.incarnation, *pause)
        )

    def _start(self, message: Start) -> None:
        ask(self._servers[message.server], message.call, "start", _decode(message.command))

    def _get_state(self, message: GetState) -> None:
        ask(self._servers[message.server], message.call, "get_state")

    def _call_method(self, message: Invoke) -> None:
        ask(self._servers[message.server], message.call, message.method, *_decode(message.args))

    def _deliver_reply(self, message: DeliverReply) -> None:
        answer = self._calls.pop(message.call, None)
        if answer is not None:
            if self.recorder is not None:
                self.recorder.expect_reply(message)
            answer(message.reply)

    def _take_apply(self, message: TakeApply) -> None:
        server = self._servers.get(message.server)
        if server is not None and server.puts:
            server.puts.popleft()()

    def _report_locks(self, message: ReportLocks) -> None:
        if self.recorder is not None and (server := self._servers.get(message.server)) is not None:
            self._outputs.append(self.recorder.report_locks(server))

    # -- trouble -------------------------------------------------------------

    def _on_refused(self, what: str, call: str) -> None:
        if (task := self.kernel.current) is not None and (server := self._server_of(task)) is not None:
            report_refused(server, task, what, call)

    def _allows(self, event: str, arguments: tuple[Any, ...]) -> bool:
        server = self._server_of(self.kernel.current) if self.has_folders and self.kernel.current else None
        return server is not None and server.folder is not None and server.folder.allows(event, arguments)

    def _on_error(self, task: Task, error: BaseException) -> None:
        server = self._server_of(task)
        if server is not None:
            report_raised(server, place_of(server, task), error)

    def _on_spin(self, task: Task) -> None:
        if (server := self._server_of(task)) is not None:
            report_spin(server, task)
