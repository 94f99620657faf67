"""Gives a request to its handler, and sends the reply."""

import json
import pickle
from typing import Any

import msgspec

from raftkit.errors import ContractError
from raftkit.worlds.messages import DeliverRequest, RpcReply
from raftkit.worlds.python._calls import invoke
from raftkit.worlds.python._handler import Handler
from raftkit.worlds.python._reports import report_out_of_shape
from raftkit.worlds.python._rpc_codec import view_of
from raftkit.worlds.python._sent_lists import fields_of
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._service import ServiceServer
from raftkit.worlds.python._tracebacks import definition


def handle_request(server: Server, message: DeliverRequest) -> None:
    """Run the handler of a request: the Raft's, or the service's if a clerk has sent it."""
    clerk = message.source - len(server.peers)
    service = server if clerk >= 0 and type(server) is ServiceServer else None
    try:
        handler = service.clerk_handler(message.method) if service else server.handler(message.method)
    except ContractError:
        return  # server.handler() has reported the error

    def handle() -> Any:
        if server.world.recorder is not None:
            server.world.recorder.received(server, message.line)
        method = getattr(service.kv, message.method) if service else server.rpc_method(message.method)
        args = handler.args.decode(message.args)
        if message.numbers:
            args = _with_numbers(args, message.numbers)
        if server.world.debugger is not None:
            return server.world.debugger.handle(server.number, message.method, args, method)
        return method(args)

    name = f"{message.method} from C{clerk}" if service else handler.names[message.source]
    invoke(
        server,
        name,
        handle,
        lambda reply: _reply(server, handler, message, reply),
        may_be_late=True,
        in_thread=service is not None,
    )


def _with_numbers(args: Any, numbers: dict[str, Any]) -> Any:
    """Return the arguments with other values in some fields. A name that they lack raises, and ends the side run."""
    if isinstance(args, bytes) and args.startswith(pickle.PROTO):
        return pickle.dumps(_with_numbers(pickle.loads(args), numbers))
    if isinstance(args, bytes):
        return _with_numbers(args.decode(), numbers).encode()
    if isinstance(args, str):
        return json.dumps(_with_numbers(json.loads(args), numbers))
    fields = fields_of(args)
    if (
        len(fields) == 1 and fields.keys() != numbers.keys()
    ):  # the only field has the request as JSON or pickle
        numbers = {name: _with_numbers(payload, numbers) for name, payload in fields.items()}
    if isinstance(args, tuple):
        return args._replace(**numbers)  # type: ignore[attr-defined]
    for name, value in numbers.items():
        if isinstance(args, dict):
            del args[name]
            args[name] = value
        elif isinstance(args, msgspec.Struct):
            msgspec.structs.force_setattr(args, name, value)
        else:
            getattr(args, name)
            object.__setattr__(args, name, value)  # it may be frozen
    return args


def _reply(server: Server, handler: Handler, message: DeliverRequest, reply: Any) -> None:
    if reply is None:
        report_out_of_shape(
            server,
            f"the handler {message.method} returned nothing",
            "a handler returns its reply, and never None: for the caller, None means that the message was lost",
            f"{message.method}() must always return a reply, even if it ends early",
            definition(handler.cls, message.method),
            variant=message.method,
        )
        return
    data = handler.reply.encode(reply, "reply")
    server.world.emit(
        RpcReply(
            message.call,
            server.number,
            server.incarnation,
            data,
            view_of(data, reply),
        )
    )
