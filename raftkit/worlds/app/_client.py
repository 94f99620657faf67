"""The test's client of one server: it runs the adapter's ``submit``, and waits until the word is in the log."""

import errno
import json
import shlex
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from raftkit.contract import read_dotenv
from raftkit.contract.app_adapter import HttpAnswer
from raftkit.model import MS, SECOND
from raftkit.simulator import Wait
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._client_programs import ClientProgram
from raftkit.worlds.app._network import GRPC, AppRequest
from raftkit.worlds.app._state import Appended
from raftkit.worlds.app._words import word_of
from raftkit.worlds.app.packages import is_failed_call
from raftkit.worlds.messages import AppCommandTooLarge
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._tracebacks import safe_repr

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
