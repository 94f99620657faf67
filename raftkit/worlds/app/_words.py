"""A test's command as a marked word, which raftkit finds again in whatever the app makes of it.

The command 101 becomes ``rk7n3x101``: a serial number, the kind of the command, the length of its text, and that text.
A word has only letters and digits, so it survives ``split()``, JSON and a URL. The serial number tells two offers of
one command apart, since some apps drop a request that they have seen.
"""

import re
from collections import deque
from collections.abc import Iterable
from types import FunctionType, MethodType, ModuleType
from typing import Any

import msgspec

DEEPEST = 5
"""An entry, its command, a list of operations, one of them, and its value."""
_WORD = re.compile(r"rk\d{1,20}([nsh])(\d{1,9})x([A-Za-z0-9]*)", re.ASCII)
_WITHOUT_WORDS = (int, float, type(None), type, ModuleType, FunctionType, MethodType)


def word_of(command: Any, serial: int) -> str:
    """Return the word for a command. Numbers and plain texts keep their length, because a test counts bytes."""
    if type(command) is int and command >= 0:
        kind, text = "n", str(command)
    elif type(command) is str and command.isascii() and command.isalnum():
        kind, text = "s", command
    else:
        kind, text = "h", msgspec.msgpack.encode(command).hex()
    return f"rk{serial}{kind}{len(text)}x{text}"


def command_of(word: str) -> Any:
    """Return the command of a word. One that the app has damaged stands for itself, and so differs from any command."""
    match = _WORD.fullmatch(word)
    if match is None or len(match[3]) != int(match[2]):
        return word
    kind, text = match[1], match[3]
    try:
        return (
            int(text) if kind == "n" else text if kind == "s" else msgspec.msgpack.decode(bytes.fromhex(text))
        )
    except (ValueError, msgspec.DecodeError):
        return word


def find_word(value: Any, depth: int = 0) -> str | None:
    """Return the first word in a log entry of any form; None for a no-op."""
    if isinstance(value, bytes | bytearray):
        value = value.decode("latin-1")
    if isinstance(value, str):
        match = _WORD.search(value)
        return None if match is None else match[0][: match.start(3) - match.start() + int(match[2])]
    if depth < DEEPEST and not isinstance(value, _WITHOUT_WORDS):
        for part in _parts_of(value):
            if type(part) is not int and (word := find_word(part, depth + 1)) is not None:
                return word
    return None


def has_word(value: Any, word: str, depth: int = 0) -> bool:
    """Whether a log entry has a certain word, be it the first or not."""
    if isinstance(value, bytes | bytearray):
        return word.encode() in value
    if isinstance(value, str):
        return word in value
    has_parts = depth < DEEPEST and not isinstance(value, _WITHOUT_WORDS)
    return has_parts and any(has_word(part, word, depth + 1) for part in _parts_of(value))


def _parts_of(value: Any) -> Iterable[Any]:
    if isinstance(value, dict):
        return (*value.values(), *value)
    if isinstance(value, list | tuple | deque):
        return value
    if hasattr(type(value), "SerializePartialToString"):  # a message of protobuf
        return (value.SerializePartialToString(),)
    if str(type(value).__module__).startswith("raftkit."):
        return ()  # a simulated channel, socket or lock leads to the whole simulation, which knows every word
    return attributes_of(value).values()


def attributes_of(value: Any) -> dict[str, Any]:
    """Return what an object has in its dictionary and its slots."""
    slots = (name for base in type(value).__mro__ for name in vars(base).get("__slots__", ()))
    in_slots = {name: getattr(value, name, None) for name in slots if not name.startswith("__")}
    # Some classes in C have room for a dictionary, but no attribute __dict__.
    in_dictionary = getattr(value, "__dict__", {}) if type(value).__dictoffset__ else {}
    return {**in_slots, **in_dictionary}
