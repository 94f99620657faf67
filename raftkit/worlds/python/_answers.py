"""What the methods of a Raft or a clerk must return, and how that becomes plain data for the harness."""

from collections.abc import Callable
from typing import Any, NamedTuple


class WrongShape(Exception):
    """A method has returned something that the contract does not allow."""


class Shape(NamedTuple):
    """``convert`` takes a result and the number of servers."""

    text: str
    convert: Callable[[Any, int], Any]


def is_int(value: Any) -> bool:
    """Whether a value is an integer that fits into a message."""
    return isinstance(value, int) and type(value) is not bool and -(1 << 62) < value < 1 << 62


def _number(value: Any, allowed: range | None = None) -> int:
    if not is_int(value) or (allowed is not None and int(value) not in allowed):
        raise WrongShape
    return int(value)


def _flag(value: Any) -> bool:
    if not (isinstance(value, int) and value in (0, 1)):
        raise WrongShape
    return bool(value)


def _numbers_and_flag(value: Any, length: int) -> list[Any]:
    if not isinstance(value, tuple | list) or len(value) != length or not all(map(is_int, value[:-1])):
        raise WrongShape
    return [*map(int, value[:-1]), _flag(value[-1])]


def _members(value: Any, servers: int) -> list[list[int]]:
    if not isinstance(value, tuple | list) or len(value) != 3:
        raise WrongShape
    if not all(isinstance(each, tuple | list | set | frozenset) for each in value):
        raise WrongShape
    return [sorted({_number(server, range(servers)) for server in each}) for each in value]


def _text(value: Any) -> str:
    if not isinstance(value, str):
        raise WrongShape
    return str.encode(value, errors="replace").decode()  # MessagePack has no lone surrogates


SHAPES = {
    "start": Shape("(index: int, term: int, is_leader: bool)", lambda value, _: _numbers_and_flag(value, 3)),
    "get_state": Shape("(term: int, is_leader: bool)", lambda value, _: _numbers_and_flag(value, 2)),
    "read_index": Shape(
        "an index of 0 or more, or None",
        lambda value, _: None if value is None else _number(value, range(1 << 62)),
    ),
    "change_members": Shape("True or False", lambda value, _: _flag(value)),
    "get_members": Shape("Members(voters, learners, old_voters), with numbers of servers", _members),
    "transfer_leadership": Shape("anything", lambda value, _: None),
    "snapshot": Shape("anything", lambda value, _: None),
    "get": Shape('a str ("" for a missing key)', lambda value, _: _text(value)),
    "put": Shape("anything", lambda value, _: None),
    "append": Shape("anything", lambda value, _: None),
}
