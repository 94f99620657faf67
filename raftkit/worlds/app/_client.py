"""The test's client of one server: it runs the adapter's ``submit``, and waits until the word is in the log."""

import errno
import io
import json
import shlex
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, NoReturn
from weakref import WeakSet

from raftkit.contract import read_dotenv
from raftkit.contract.app_adapter import HttpAnswer
from raftkit.model import MS, SECOND
from raftkit.simulator import NETWORK_PACKAGES, ModuleSpace, Task, TaskKilled, Wait, random_stream
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._network import GRPC, AppRequest
from raftkit.worlds.app._process import AppProcess, Terminal
from raftkit.worlds.app._state import Appended
from raftkit.worlds.app._words import find_word, word_of
from raftkit.worlds.app.packages import is_failed_call
from raftkit.worlds.messages import AppCommandTooLarge
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._tracebacks import describe_error, safe_repr, safe_str

if TYPE_CHECKING:
    from raftkit.worlds.app._server import AppServer

PATIENCE_NS = 2 * SECOND
"""How long a request may wait for a lock or a worker. After that, the command counts as refused."""
QUEUED_NS = 300 * MS
"""How long a word may take after the app has answered: a handler may only queue it for the next heartbeat."""
_IN_THE_LOG = Wait("the submitted command to appear in the log")
_WRONG_REQUESTS = frozenset({404, 405, 415, 422, 501})
"""By these, HTTP says that it has no such path, verb or body."""


class AppClient:
    """Offers the test's commands to one incarnation."""

    def __init__(self, server: "AppServer") -> None:
        self._server, self._kernel = server, server.world.kernel
        self._offers = 0
        self._overdue: dict[str, int] = {}  # words whose requests hang, each with the term of its offer
        self._answer = "nothing"
        self._program: ClientProgram | None = None
        self._has_appended = False

    def start(self, command: Any) -> tuple[int, int, bool]:
        """Do what ``start`` of the contract does."""
        server = self._server
        term, leads = server.state.get_state()
        # Behind a request that hangs, each of a test's fifty commands would take all of its patience.
        if not leads or term in self._overdue.values():
            return -1, term, False
        self._offers += 1
        word = word_of(command, int(f"{self._offers}{server.incarnation:03}{server.number:02}"))
        if (appended := self.offer(word, term)) is not None:
            self._has_appended = True
            return appended.index, appended.term, True
        term_now, leads = server.state.get_state()
        if leads and term_now == term and not self._has_appended:
            server.report(_mistakes.word_not_in_log(self.last_answer), is_certain=False)
        return -1, term_now, False

    @property
    def last_answer(self) -> str:
        """What came of the last command, for people."""
        if self._program is None:
            return f"the app answered {self._answer}"
        return f"{shlex.join(self._program.argv)} printed:\n{self._program.output.text.strip() or 'nothing'}"

    def offer(self, word: str, term: int) -> Appended | None:
        """Submit a word, and wait a while for it to appear in the log."""
        kernel, task, found = self._kernel, self._kernel.current, list[Appended]()
        assert task is not None

        def resume() -> None:
            self._overdue.pop(word, None)
            if task.waits_for is _IN_THE_LOG:
                kernel.wake(task)

        def take(appended: Appended) -> None:
            found.append(appended)
            resume()

        def submit() -> None:
            self._submit(word)
            resume()

        self._server.state.awaited[word] = take
        client = spawn(self._server, "client", submit)
        client.served = False
        kernel.park(_IN_THE_LOG, PATIENCE_NS)
        if not found and client.done:
            kernel.park(_IN_THE_LOG, QUEUED_NS)
            self._server.state.awaited.pop(word, None)
        elif not found:
            self._overdue[word] = term
        return found[0] if found else None

    def _submit(self, word: str) -> None:
        try:
            self._server.adapter.submit(word)
        except Exception as error:
            if isinstance(error, OSError) and error.errno == errno.EMSGSIZE:
                self._server.world.emit(AppCommandTooLarge(self._server.number, self._server.incarnation))
            elif not is_failed_call(error):
                self._server.refuse(_mistakes.adapter_raised(error))
            self._answer = safe_repr(error)

    # -- what the adapter calls ----------------------------------------------------

    def grpc(self, method: str, fields: Mapping[str, Any]) -> Any:
        """Call a method of this server. A status other than OK raises a ``ConnectionError``."""
        network = self._server.network
        methods = {
            path: (port, handler)
            for port, listener in network.listeners.items()
            for path, handler in (listener.grpc_methods or {}).items()
        }
        paths = [path for path in methods if path == method or path.endswith((f"/{method}", f".{method}"))]
        if len(paths) != 1:
            self._server.refuse(_mistakes.unknown_method(method, paths or list(methods)))
        port, handler = methods[paths[0]]
        empty = handler.request_deserializer(b"")
        try:
            body = type(empty)(**fields).SerializeToString()
        except (TypeError, ValueError) as error:
            self._server.refuse(_mistakes.wrong_fields(method, error, list(empty.DESCRIPTOR.fields_by_name)))
        reply = network.call_itself(port, AppRequest(GRPC, paths[0], [], body)).wait(None)
        if reply.status:
            raise ConnectionError(f"gRPC status {reply.status}: {reply.body.decode(errors='replace')}")
        answer = _reply_class(empty, paths[0]).FromString(reply.body)
        self._answer = safe_repr(" ".join(str(answer).split()))
        return answer

    def http(self, method: str, path: str, body: Any, headers: Mapping[str, str]) -> HttpAnswer:
        """Send a request to this server. One with two ports may have the path at either."""
        network = self._server.network
        is_json = body is not None and not isinstance(body, str | bytes)
        text = json.dumps(body) if is_json else body or b""
        named = {"content-type": "application/json"} if is_json else {}
        named |= {name.lower(): value for name, value in headers.items()}
        request = AppRequest(
            method.upper(), path, [*named.items()], text.encode() if isinstance(text, str) else text
        )
        self._answer = "nothing: the app has no HTTP server"
        for port in [port for port, each in network.listeners.items() if each.grpc_methods is None]:
            reply = network.call_itself(port, request).wait(None)
            answer = HttpAnswer(reply.status, reply.body.decode(errors="replace"))
            self._answer = f"HTTP {answer.status} {safe_repr(answer.text)}"
            if answer.status not in _WRONG_REQUESTS:
                return answer
        raise ConnectionError(self._answer)

    def run_client(self, argv: Sequence[object], typed: str, env: Mapping[str, object]) -> None:
        """Run the app's own client."""
        self._program = self._server.programs.add(argv, typed, env)
        self._program.start_and_wait()

    def find(self, name: str) -> Any:
        """Return an object or a module of the app."""
        return self._server.find_object(name)

    def dotenv(self, name: str) -> str:
        """Return a variable of the project's file ``.env``."""
        variables = self.dotenv_values()
        if name not in variables:
            raise LookupError(f"the project's file .env has no variable {name}")
        return variables[name]

    def dotenv_values(self) -> dict[str, str]:
        """Return all variables of that file."""
        return read_dotenv(self._server.world.location.path.parent)


def _reply_class(request: Any, path: str) -> Any:
    from google.protobuf.message_factory import GetMessageClass

    service, method = path.strip("/").split("/")
    return GetMessageClass(
        request.DESCRIPTOR.file.pool.FindServiceByName(service).methods_by_name[method].output_type
    )


# This part runs the app's own client, with modules of its own, on the machine of the server that is to get a command.
#
# A real client looks for the leader, and tries again. But a test offers a command to one server, once. So every address
# of a server leads to this one, and the client is ended when it sends its word again.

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
