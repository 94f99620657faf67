"""The world of an *app*: an unchanged Raft program with sockets, gRPC or HTTP, as an ``AppAdapter`` describes it.

It builds on ``raftkit/worlds/python/``: ``AppWorld`` is a ``PythonWorld`` with other servers.

::

    the harness ──▶ _server ──▶ _process    starts the app, with its arguments and environment
                       ├──────▶ _state      reads its term, role, log and commit index, which _variables finds
                       │        _log_check  notices committed entries that leave the log
                       ├──────▶ _client     gives it commands, as the marked words of _words,
                       │                    and may run the app's own client for that
                       └──────▶ _network    carries its real bytes; _views says what the oracles see of them
                                   ▲
    the app ──▶ grpc, flask, ... ──┴── packages/ has one file for each, which replaces its use of sockets
            ──▶ socket, asyncio, ... ── sockets/ has TCP and UDP

``_watched_server`` takes the place of ``_server`` while ``raftkit new`` learns about an app.
Only the run of an app imports this package.
"""

from raftkit.worlds.app._world import AppWorld
from raftkit.worlds.app.packages import import_packages_of

__all__ = ["AppWorld", "import_packages_of"]
