"""``http.client``, and so ``urllib``: their own code runs, on a socket in memory."""

import http.client
import io
from collections.abc import Callable
from typing import Any, NoReturn

from raftkit.worlds.app import _http, _mistakes
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages.seams import replaces


class ClientSocket:
    """Carries one request, and its reply.

    Args:
        waits_to_send: Whether ``sendall`` already waits for the reply. ``urllib`` turns a refusal into its ``URLError``
            only while it sends. But ``requests`` sets its timeout for the reply only afterwards.
        connect_error: Returns the package's exception for an attempt to connect that has failed.
    """

    def __init__(
        self,
        server: AppServer,
        connection: Any,
        *,
        waits_to_send: bool,
        connect_error: Callable[[OSError], Exception] = lambda error: error,
    ) -> None:
        self._server, self._address = server, f"{connection.host}:{connection.port}"
        self._waits_to_send, self._connect_error = waits_to_send, connect_error
        self._written = b""
        self._outcome: bytes | OSError | None = None
        self.settimeout(connection.timeout)
        self._connect_timeout = self._timeout

    def settimeout(self, timeout: object) -> None:
        """Limit the wait for the reply. For the default timeout, the packages pass an object of their own."""
        default = self._server.network.default_timeout
        self._timeout = timeout if timeout is None or isinstance(timeout, int | float) else default

    def sendall(self, data: bytes) -> None:
        """Take a part of the request."""
        self._written += data
        # Threads may share a ServerProxy. A second call closes its connection, which spares a first that already reads.
        is_xml_rpc = b"<methodCall>" in self._written
        if self._waits_to_send and not is_xml_rpc:
            self._exchange()
        if isinstance(self._outcome, ConnectionRefusedError):
            raise self._outcome

    def makefile(self, *_: object) -> io.BytesIO:
        """Return the reply; it is empty if the server has closed the connection."""
        if self._outcome is None:
            self._exchange()
        if isinstance(self._outcome, TimeoutError | ConnectionRefusedError):
            raise self._outcome
        return io.BytesIO(self._outcome if isinstance(self._outcome, bytes) else b"")

    def close(self, *_: object) -> None:
        """Do nothing: there is no descriptor."""

    shutdown = setsockopt = close

    def _exchange(self) -> None:
        if (call := _http.send_if_whole(self._server, self._address, self._written)) is not None:
            try:
                self._outcome = _http.to_bytes(
                    call.wait(self._timeout if call.is_connected else self._connect_timeout)
                )
            except OSError as error:
                if not call.is_connected:
                    raise self._connect_error(error) from None
                self._outcome = error


@replaces(http.client.HTTPConnection, "connect")
def _connect(server: AppServer, connection: Any) -> None:
    connection.sock = ClientSocket(server, connection, waits_to_send=True)


@replaces(http.client.HTTPSConnection, "connect")
def refuse_tls(server: AppServer, *_: object) -> NoReturn:
    """End the run: a URL begins with https."""
    server.refuse(_mistakes.unsupported("TLS"))
