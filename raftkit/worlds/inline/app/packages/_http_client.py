"""``http.client``, and so ``urllib``: their own code runs, on a socket in memory."""

import http.client
import io
from typing import TYPE_CHECKING, Any, NoReturn

from raftkit.worlds.inline.app import _http, _mistakes
from raftkit.worlds.inline.app.packages.seams import replaces

if TYPE_CHECKING:
    from raftkit.worlds.inline.app._server import AppServer


class ClientSocket:
    """Carries one request, and its reply.

    Args:
        waits_to_send: Whether ``sendall`` already waits for the reply. ``urllib`` turns a refusal into its ``URLError``
            only while it sends. But ``requests`` sets its timeout for the reply only afterwards.
    """

    def __init__(self, server: "AppServer", connection: Any, *, waits_to_send: bool) -> None:
        self._server, self._address = server, f"{connection.host}:{connection.port}"
        self._waits_to_send = waits_to_send
        self._written = b""
        self._outcome: bytes | OSError | None = None
        self.settimeout(connection.timeout)

    def settimeout(self, timeout: object) -> None:
        """Limit the wait for the reply. Without a timeout, the packages pass an object of their own."""
        self._timeout = timeout if isinstance(timeout, int | float) else None

    def sendall(self, data: bytes) -> None:
        """Take a part of the request."""
        self._written += data
        if self._waits_to_send:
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
                self._outcome = _http.to_bytes(call.wait(self._timeout))
            except OSError as error:
                self._outcome = error


@replaces(http.client.HTTPConnection, "connect")
def _connect(server: "AppServer", connection: Any) -> None:
    connection.sock = ClientSocket(server, connection, waits_to_send=True)


@replaces(http.client.HTTPSConnection, "connect")
def refuse_tls(server: "AppServer", *_: object) -> NoReturn:
    """End the run: a URL begins with https."""
    server.refuse(_mistakes.unsupported("TLS"))
