"""The RPC handlers of an implementation: finds and checks them, and reads the types of their messages."""

import inspect
import typing
from collections.abc import Sequence
from difflib import get_close_matches
from typing import Any

from raftkit.errors import ContractError
from raftkit.simulator import ModuleSpace, Wait
from raftkit.worlds.python._rpc_codec import Codec

LONGEST_NAME = 100
"""The length from which no similar name is suggested for a name."""
_NOT_RPC = frozenset({"start", "get_state", "kill", "snapshot"})


class Handler:
    """A public method that peers may call."""

    def __init__(self, space: ModuleSpace, servers: int, cls: Any, method: str) -> None:
        bound = (
            None
            if type(method) is not str or method.startswith("_")
            else adapters_handler(cls, method) or getattr(cls, method, None)
        )
        if not callable(bound):
            public = [
                name
                for name in dir(cls)
                if not name.startswith("_") and name not in _NOT_RPC and callable(getattr(cls, name))
            ]
            wanted = f"a method {method}(self, args) in the class, or a call of a method that exists"
            if type(method) is str and (own := method.rpartition(".")[2]) in public:  # as in the Go lab
                wanted = f"call({own!r}, args), without the name of the class"
            raise ContractError(
                f"there is no RPC handler {method!r}{_did_you_mean(method, public)}",
                found="public methods: " + (", ".join(public) or "none"),
                wanted=wanted,
            )
        signature = _signature(bound)
        if signature is not None:
            _check_parameters(cls, method, signature)
        args_type, reply_type = _annotations(space, bound, signature)
        self.args = Codec(args_type, space)
        self.reply = Codec(reply_type, space)
        self.wait = [Wait(f"the reply of S{peer} to {method}") for peer in range(servers)]
        self.names = [f"{method} from S{peer}" for peer in range(servers)]
        self.cls = cls
        self.method = method


def adapters_handler(cls: type | None, method: str) -> Any:
    """Return the handler that an adapter has made; None for any other class."""
    return getattr(cls, "_raftkit_handlers", {}).get(method)


def _did_you_mean(name: object, known: Sequence[str]) -> str:
    close = get_close_matches(name, known, 1) if type(name) is str and len(name) < LONGEST_NAME else []
    return f"; did you mean {close[0]!r}?" if close else ""


def _signature(method: Any) -> inspect.Signature | None:
    """Return a method's signature; None if it has none that can be inspected."""
    try:
        return inspect.signature(method)
    except (TypeError, ValueError):
        return None


def _check_parameters(cls: Any, method: str, signature: inspect.Signature) -> None:
    """Check that a handler accepts the sent arguments as one value."""
    is_static = isinstance(inspect.getattr_static(cls, method), staticmethod | classmethod)
    try:
        signature.bind(*([None] * (1 if is_static else 2)))
    except TypeError as error:
        raise ContractError(
            f"the RPC handler {method} cannot be called as peers call it: {error}",
            found=f"def {method}{signature}",
            wanted=f"def {method}(self, args): one argument; put several values into a dataclass or a tuple",
        ) from None


def _annotations(space: ModuleSpace, method: Any, signature: inspect.Signature | None) -> tuple[Any, Any]:
    """Return the annotated types of a handler's parameter and of its reply; None for a missing one."""
    if signature is None:
        return None, None
    parameters = list(signature.parameters)[1:]
    try:
        with space.present():
            hints = typing.get_type_hints(method)
    except Exception:
        return None, None
    args = hints.get(parameters[0]) if parameters else None
    return args, hints.get("return")
