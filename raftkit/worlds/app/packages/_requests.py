"""requests: it and urllib3 run as they are, with their retries, on a socket in memory."""

from typing import Any

import requests.sessions
import urllib3.connection
import urllib3.util.retry
import urllib3.util.timeout
from urllib3.exceptions import ConnectTimeoutError, NewConnectionError

from raftkit.model import SECOND
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages._http_client import ClientSocket, refuse_tls
from raftkit.worlds.app.packages.seams import replaces, turn_off, use_servers_module

use_servers_module(urllib3.util.retry, "time")
use_servers_module(urllib3.util.timeout, "time")
if hasattr(urllib3.util.retry, "random"):  # since urllib3 2
    use_servers_module(urllib3.util.retry, "random")
if hasattr(urllib3.util.timeout, "getdefaulttimeout"):
    replaces(urllib3.util.timeout, "getdefaulttimeout")(lambda server: server.network.default_timeout)
replaces(urllib3.connection.HTTPSConnection, "connect")(refuse_tls)
turn_off(requests.sessions, "get_netrc_auth")  # it would read the real home folder at each request


@replaces(urllib3.connection.HTTPConnection, "_new_conn")
def _connect(server: AppServer, connection: Any) -> ClientSocket:
    timeout = connection.timeout

    def connect_error(error: OSError) -> Any:
        """After these two, urllib3 may retry even a POST. The real ones name the connection by its memory address."""
        host = connection.host
        if isinstance(error, TimeoutError):
            return ConnectTimeoutError(host, f"Connection to {host} timed out. (connect timeout={timeout})")
        return NewConnectionError(host, f"Failed to establish a new connection: {error}")

    return ClientSocket(server, connection, waits_to_send=False, connect_error=connect_error)


@replaces(requests.sessions, "get_environ_proxies")
def _no_proxies(*_: object, **__: object) -> dict[str, str]:
    return {}


@replaces(requests.sessions, "preferred_clock")
def _clock(server: AppServer) -> float:
    return server.space.clock_ns() / SECOND
