"""TCP and UDP for an app. No real socket is ever opened.

::

    the app ──▶ socketserver, makefile, asyncio's transports     the standard library's own code
                   ▼
                _socket, _modules          the calls, with Linux's results and errors
                   ▼
                _host                      one server's ports, and its ends of connections (_connection);
                                           it keeps out what only confirms that a request has come
                   ▼
                _calls                     turns what is written into the requests and replies of the harness:
                                           it decodes a message and finds its request, and _message names it

The harness keeps the order of each connection, and sends again what it has lost (``cluster/network/_tcp.py``).

A reply is matched to its request by the connection, by a field such as ``request_id``, by the thread that has read
the request, and last by the order. If a doubt remains, the trace shows the reply's fields under ``data``.

``docs/reference/apps.md`` has the main differences from Linux, and these are the minor ones:

- A random delay above 200 ms hits each direction of a connection at most once. TCP would pause longer after each
  loss.
- After ``close``, another thread that waits in ``recv`` gets nothing more. It would still get what arrives.
- A datagram to a closed port of a running server is lost. A connected socket would get an error.
"""

from raftkit.worlds.app.sockets._calls import is_from_socket
from raftkit.worlds.app.sockets._host import SocketHost
from raftkit.worlds.app.sockets._modules import SOCKET_MODULES, SocketSelector
from raftkit.worlds.app.sockets._socket import resolve_host

__all__ = [
    "SOCKET_MODULES",
    "SocketHost",
    "SocketSelector",
    "is_from_socket",
    "resolve_host",
]
