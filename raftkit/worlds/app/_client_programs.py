"""Runs the app's own client, with modules of its own, on the machine of the server that is to get a command.

A real client looks for the leader, and tries again. But a test offers a command to one server, once. So every address
of a server leads to this one, and the client is ended when it sends its word again.
"""

import io
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NoReturn
from weakref import WeakSet

from raftkit.model import SECOND
from raftkit.simulator import NETWORK_PACKAGES, ModuleSpace, Task, TaskKilled, Wait, random_stream
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._process import AppProcess, Terminal
from raftkit.worlds.app._words import find_word
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._tracebacks import describe_error, safe_str

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

LIFETIME_NS = 10 * SECOND
"""A client may wait for the commit of its command, or for more input."""
MOST_CALLS = 50
"""A client that looks for a leader may never pause, and this server may no longer lead."""
_CLIENT, _END = Wait("the app's client"), Wait("the end of its client")


class _TypedLines(Terminal):
    """Some lines, after which nobody types. At a real end of input, many a client would prompt again for ever."""

    def __init__(self, server: "AppServer", text: str, on_empty: Callable[[], None]) -> None:
        super().__init__(server)
        self._text = io.StringIO(text)
        self._on_empty = on_empty

    def readline(self, *_: Any) -> Any:
        if line := self._text.readline():
            return line
        self._on_empty()
        return super().readline()

    def read(self, *_: Any) -> Any:
        return self._text.read()

    def readlines(self, *_: Any) -> Any:
        return self._text.readlines()


class ClientProgram(AppProcess):
    """One run of the client.

    Attributes:
        tasks: The serial numbers of its threads.
    """

    def __init__(
        self, server: "AppServer", serial: int, argv: Sequence[object], typed: str, env: Mapping[str, object]
    ) -> None:
        world, host = server.world, server.space
        space = ModuleSpace(
            world.kernel,
            world.locks,
            random_stream(f"{world.seed}/client/{server.number}/{server.incarnation}/{serial}"),
            group=server.group,
            roots=world.location.all_roots,
            on_print=lambda text, _: self._print(text),
            on_record=lambda record: self._print(f"{safe_str(record.message)}\n"),
            on_thread_error=lambda _, error: self._on_error(error),
        )
        host.take_over_group()  # the running thread is still the server's
        space.app, space.stand_ins, space.shared_packages = server, host.stand_ins, NETWORK_PACKAGES
        space.real_folder, space.on_shared_import = host.real_folder, host.on_shared_import
        space.ahead_ns, space.wall_ahead_ns = host.ahead_ns, host.wall_ahead_ns
        space.on_spawn = lambda serial, _: self.tasks.add(serial)
        space.logs.has_folder = True
        super().__init__(server, space, argv, env)
        self._stdin = _TypedLines(server, typed, self._finish)
        self.tasks: set[int] = set()
        self.sockets: WeakSet[Any] = WeakSet()
        self.has_sent_word = self.has_ended = False
        self.calls = 0
        self._waiter = world.kernel.current
        self._default_timeout: float | None = None

    def enter(self) -> None:
        super().enter()
        self._space.take_over_group()
        self._swap_timeouts()

    def leave(self) -> None:
        super().leave()
        self._server.space.take_over_group()
        self._swap_timeouts()

    def start_and_wait(self) -> None:
        """Return when the client has ended, or waits for more input."""
        kernel = self._space.kernel
        main = spawn(self._server, "the client's MainThread", self._run_main)
        main.served = False
        self.tasks.add(main.id)
        kernel.call_at(kernel.now_ns + LIFETIME_NS, self.end)
        kernel.park(_CLIENT)

    def end(self) -> None:
        """Close its sockets, and end its threads once the running one waits."""
        if self.has_ended:
            return
        self.has_ended = True
        kernel = self._space.kernel
        for socket in sorted(self.sockets, key=hash):
            socket.close_with_files()
        self._finish()
        kernel.call_at(kernel.now_ns, self._clear_away)

    def stop(self) -> NoReturn:
        """End it from one of its own threads."""
        self.end()
        while True:
            self._space.kernel.park(_END)

    def close(self) -> None:
        """Forget its modules."""
        self.has_ended = True
        self._space.close()

    def _clear_away(self) -> None:
        for task in self._threads():
            self._space.kernel.kill(task)
        self.close()
        self._server.programs.forget(self)

    def _threads(self) -> list[Task]:
        return [task for task in self._space.kernel.tasks(self._server.group) if task.id in self.tasks]

    def _swap_timeouts(self) -> None:
        network = self._server.network
        network.default_timeout, self._default_timeout = self._default_timeout, network.default_timeout

    def _run_main(self) -> None:
        kernel = self._space.kernel
        try:
            self.run()
        except TaskKilled:
            raise
        except SystemExit as error:
            if isinstance(error.code, str):
                self._print(error.code)
        except Exception as error:
            self._on_error(error)
        for task in self._threads():
            if task is not kernel.current and not getattr(task.owner, "daemon", True):
                kernel.join(task)
        self.end()

    def _on_error(self, error: BaseException) -> None:
        """A client that fails says nothing against the Raft. Its last words are shown if no command ever gets in."""
        if isinstance(error, ModuleNotFoundError):
            self._server.report(_mistakes.cannot_start(error, self.argv, ""))
        summary, details, _ = describe_error(error)
        self._print(f"{details}{summary}\n")

    def _exit(self, status: int) -> NoReturn:
        self.stop()

    def _print(self, text: str) -> None:
        self.output.write(text)

    def _finish(self) -> None:
        if self._waiter is not None and self._waiter.waits_for is _CLIENT:
            self._space.kernel.wake(self._waiter)


class ClientPrograms:
    """The clients on one server's machine.

    Attributes:
        running: The one whose thread is taking a step.
    """

    def __init__(self, server: "AppServer") -> None:
        self._server = server
        self._live: list[ClientProgram] = []
        self._runs = 0
        self.running: ClientProgram | None = None

    def add(self, argv: Sequence[object], typed: str, env: Mapping[str, object]) -> ClientProgram:
        """Return a new client, which has yet to start."""
        self._runs += 1
        self._live.append(ClientProgram(self._server, self._runs, argv, typed, env))
        return self._live[-1]

    def forget(self, program: ClientProgram) -> None:
        """A client has gone."""
        self._live.remove(program)

    def close(self) -> None:
        """The machine has gone."""
        for program in self._live:
            program.close()

    def owner_of(self, task: Task) -> ClientProgram | None:
        """Return the client to which a thread belongs."""
        for program in self._live:
            if task.id in program.tasks:
                return program
        return None

    def note_thread(self, serial: int) -> None:
        """Note a thread that a shared package starts, perhaps for a client."""
        if self.running is not None:
            self.running.tasks.add(serial)

    def note_socket(self, socket: Any) -> None:
        """Note a new socket."""
        if self.running is not None:
            self.running.sockets.add(socket)

    def before_bind(self, port: int) -> None:
        """If a client always takes the same port, end the one before it."""
        for program in self._live if self.running is not None else ():
            ports = [socket.getsockname()[1] for socket in program.sockets if socket.fileno() >= 0]
            if program is not self.running and port in ports:
                program.end()

    def before_sending(self, data: bytes) -> None:
        """End a client that sends its word again."""
        if self.running is not None and find_word(data) is not None:
            if self.running.has_sent_word:
                self.running.stop()
            self.running.has_sent_word = True

    def redirect(self, address: tuple[str, int]) -> tuple[str, int]:
        """Return where a call of the running thread goes. Only a client's goes elsewhere."""
        if self.running is None:
            return address
        self.running.calls += 1
        if self.running.calls > MOST_CALLS:
            self.running.stop()
        network, port = self._server.network, address[1]
        own_ports = self._server.ports
        if port not in own_ports and port in network.ports_of_servers:
            port = network.port
        elif port not in own_ports and port in self._server.shared.port_owners:
            port = next((own for own in own_ports if own != network.port), port)  # the one for clients
        return network.host_of(self._server.number), port
