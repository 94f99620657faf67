"""The base class of an adapter for an *app*: a Raft in Python with a command line, which has its own network.

The app runs unchanged, once for each server. The adapter says how to start it, and how a client gives it a command::

    from raftkit.contract.app_adapter import AppAdapter

    class Raft(AppAdapter):
        def argv(self):
            return ["node.py", str(self.me), *map(self.address, self.servers)]

        def submit(self, word):
            self.grpc("ServeClient", request=f"SET k {word}")

raftkit finds the app's term, role, log and commit index by their names. If it does not, write a getter::

        def term(self):
            return self.find("Node").epoch

The other getters are ``is_leader``, ``log`` and ``commit_index``. raftkit calls them between the steps of the app's
threads, so a getter only reads variables, and takes no lock.
"""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar, NamedTuple, Protocol

__all__ = ["AppAdapter", "HttpAnswer"]

FIRST_PORT = 5000


class HttpAnswer(NamedTuple):
    """What the app has answered to :meth:`AppAdapter.http`."""

    status: int
    text: str


class _RunningApp(Protocol):
    def grpc(self, method: str, fields: Mapping[str, Any]) -> Any: ...

    def http(self, method: str, path: str, body: Any, headers: Mapping[str, str]) -> HttpAnswer: ...

    def run_client(self, argv: Sequence[object], typed: str, env: Mapping[str, object]) -> None: ...

    def find(self, name: str) -> Any: ...

    def dotenv(self, name: str) -> str: ...

    def dotenv_values(self) -> dict[str, str]: ...


class AppAdapter:
    """Starts one server of an app, and is its client.

    Attributes:
        me: This server's number.
        servers: The numbers of all servers, from 0.
        others: The same without ``me``.
        cluster_size: The only number of servers with which the app can run, as in ``cluster_size = 5``.
        saves: Whether the app is meant to keep its term, vote and log over a restart. With False, the tests with
            restarts are left out. By default, raftkit restarts the app to find out.
        compacts: Whether the app drops the beginning of its log for a snapshot. With True, a test ends there as not
            applicable, and with False it fails. By default, the run must show that it was a snapshot.
        unreachable: Other addresses that the app calls, such as a dashboard's. They refuse each call.
    """

    cluster_size: ClassVar[int | None] = None
    saves: ClassVar[bool | None] = None
    compacts: ClassVar[bool | None] = None
    unreachable: ClassVar[Sequence[str]] = ()

    def __init__(self, app: _RunningApp, me: int, servers: int) -> None:
        self._raftkit = app
        self.me = me
        self.servers = list(range(servers))
        self.others = [server for server in self.servers if server != me]

    # -- for the subclass to write ---------------------------------------------

    def argv(self) -> Sequence[object]:
        """Return the command line: ``["node.py", ...]``, ``["-m", "package", ...]`` or ``["uvicorn", "main:app"]``."""
        raise NotImplementedError

    def submit(self, word: str) -> None:
        """Ask this server, which leads, to add a command with this word to its log. It may wait for the commit."""
        raise NotImplementedError

    def address(self, server: int) -> str:
        """Return the "host:port" at which the other servers call a server."""
        return f"127.0.0.1:{FIRST_PORT + server}"

    def env(self) -> Mapping[str, object]:
        """Return this server's environment variables. It gets no others."""
        return {}

    def files(self) -> Mapping[str, str | bytes | None]:
        """Return this server's config files, by their paths. None hides a file or a folder of the project."""
        return {}

    def decode(self, data: bytes) -> Mapping[str, Any] | None:
        """Return the fields of a message on a socket, as ``{"type": "request_vote", "term": 3}``.

        raftkit reads JSON and pickle by itself. Return None for those, and if the message is not whole yet.
        """
        return None

    # -- for the subclass to call ----------------------------------------------

    def grpc(self, method: str, /, **fields: Any) -> Any:
        """Call a unary method of this server, with a request that has these fields, and return its reply.

        If two services have such a method, write ``"KeyValue/Put"``. A failed call raises ``ConnectionError``.
        """
        return self._raftkit.grpc(method, fields)

    def http(
        self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None
    ) -> HttpAnswer:
        """Send a request to this server. A body of text or bytes is sent as it is, and any other as JSON.

        If the app has no such path, or does not take such a body, this raises ``ConnectionError``.
        """
        return self._raftkit.http(method, path, body, headers or {})

    def run_client(
        self, argv: Sequence[object], input: str = "", env: Mapping[str, object] | None = None
    ) -> None:
        """Run the app's own client, such as ``["client.py", "set", "k", word]``, and wait until it has finished.

        Whichever server it calls, it reaches this one. It is ended if it sends the word a second time.
        """
        self._raftkit.run_client(argv, input, env or {})

    def find(self, name: str) -> Any:
        """Return this server's object of a class, such as ``"Node"``, or a module, such as ``"node.py"``."""
        return self._raftkit.find(name)

    def dotenv(self, name: str) -> str:
        """Return the value of a variable in the project's file ``.env``."""
        return self._raftkit.dotenv(name)

    def dotenv_values(self) -> dict[str, str]:
        """Return all variables in the project's file ``.env``, or none if there is no such file."""
        return self._raftkit.dotenv_values()
