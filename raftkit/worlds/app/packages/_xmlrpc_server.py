"""``xmlrpc.server`` turns an exception of a handler into a ``Fault``, so no server of HTTP ever sees it."""

from typing import Any
from xmlrpc.client import Fault
from xmlrpc.server import SimpleXMLRPCDispatcher

from raftkit.worlds.app._server import AppServer
from raftkit.worlds.app.packages.seams import replaces

_dispatch = SimpleXMLRPCDispatcher._dispatch


@replaces(SimpleXMLRPCDispatcher, "_dispatch")
def _note_exception(server: AppServer, dispatcher: Any, method: str, params: Any) -> Any:
    try:
        return _dispatch(dispatcher, method, params)
    except Exception as error:
        if not isinstance(error, Fault):
            server.on_handler_error(error)
        raise
