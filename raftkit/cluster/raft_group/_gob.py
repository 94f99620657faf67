"""Writes and reads the snapshots of the course's testers in Go's format gob, because some labs decode them.

This is only as much of gob as those snapshots need: an int, a string, and a ``[]interface{}`` of them. The format is
described in Go's ``encoding/gob/doc.go``. A stream is a series of messages, each with its length and the id of a type.
"""

from typing import Any

import msgspec

_INT, _STRING, _INTERFACE = 2, 6, 8
"""The ids of Go's own types."""
_SLICE = 65
"""Each stream numbers its other types itself."""
_PACKED = b"main.command"
"""The type of a command that is neither an int nor a string. It is a string of MessagePack; see ``commands.go``."""
_SINGLE = b"\x00"
"""Stands before a value that is no struct."""
_INT_RANGE = range(-(1 << 63), 1 << 63)


def encode_command(command: Any) -> bytes:
    """Return a stream with one command, in its own type."""
    _, type_id, value = _typed(command)
    return _counted(_signed(type_id) + _SINGLE + value)


def encode_log(index: int, commands: list[Any]) -> bytes:
    """Return a stream with an index, and then with all commands as a ``[]interface{}``."""
    # A negative id begins the description of a type: wireType{SliceT: {CommonType{Id: 65}, Elem: interface}}.
    # Each field of a struct follows the distance to the field before it, and a 0 ends the struct.
    slice_type = b"\x02\x01\x02" + _signed(_SLICE) + b"\x00\x01" + _signed(_INTERFACE) + b"\x00\x00"
    elements = b"".join(map(_as_interface, commands))
    return (
        encode_command(index)
        + _counted(_signed(-_SLICE) + slice_type)
        + _counted(_signed(_SLICE) + _SINGLE + _unsigned(len(commands)) + elements)
    )


def begins_with_int(data: bytes) -> bool:
    """Whether Go can decode an int from the beginning of a stream."""
    try:
        _Reader(data).index()
    except ValueError:
        return False
    return True


def decode_log(data: bytes) -> tuple[int, list[Any], bytes] | None:
    """Return the index and the commands of ``encode_log``, and the bytes after them; None if it has another form."""
    stream = _Reader(data)
    try:
        index = stream.index()
        stream.counted()  # the description of the slice; a lab that has encoded it anew has another id in it
        message = _Reader(stream.counted())
        message.signed()
        message.take(len(_SINGLE))
        commands = [message.interface() for _ in range(message.unsigned())]
    except (ValueError, RecursionError):  # the errors of UTF-8 and of MessagePack are among these
        return None
    return index, commands, stream.rest()


def _typed(command: Any) -> tuple[bytes, int, bytes]:
    """Return the name of a command's type in Go, the id of the underlying type, and the value."""
    if type(command) is int and command in _INT_RANGE:
        return b"int", _INT, _signed(command)
    if type(command) is str:
        return b"string", _STRING, _counted(command.encode())
    return _PACKED, _STRING, _counted(msgspec.msgpack.encode(command))


def _as_interface(command: Any) -> bytes:
    if command is None:
        return _counted(b"")  # nil has only an empty name
    name, type_id, value = _typed(command)
    return _counted(name) + _signed(type_id) + _counted(_SINGLE + value)


def _unsigned(number: int) -> bytes:
    """A small number is one byte. A larger one follows its negated length: 256 is FE 01 00."""
    if number < 128:
        return number.to_bytes()
    length = (number.bit_length() + 7) // 8
    return (256 - length).to_bytes() + number.to_bytes(length)


def _signed(number: int) -> bytes:
    """The lowest bit says whether the others are complemented."""
    return _unsigned(number << 1 if number >= 0 else (~number << 1) | 1)


def _counted(data: bytes) -> bytes:
    return _unsigned(len(data)) + data


class _Reader:
    """Reads values in order. Each method raises ValueError if the bytes are something else."""

    def __init__(self, data: bytes) -> None:
        self._data = data
        self._position = 0

    def rest(self) -> bytes:
        return self._data[self._position :]

    def take(self, length: int) -> bytes:
        start = self._position
        self._position += length
        if self._position > len(self._data):
            raise ValueError("the data ends too early")
        return self._data[start : self._position]

    def unsigned(self) -> int:
        (first,) = self.take(1)
        if first < 128:
            return first
        if first < 256 - 8:
            raise ValueError("a number has at most eight bytes")
        return int.from_bytes(self.take(256 - first))

    def signed(self) -> int:
        number = self.unsigned()
        return ~(number >> 1) if number & 1 else number >> 1

    def counted(self) -> bytes:
        return self.take(self.unsigned())

    def index(self) -> int:
        """Read a message with one int."""
        message = _Reader(self.counted())
        if message.signed() != _INT or message.take(len(_SINGLE)) != _SINGLE:
            raise ValueError("it is no int")
        return message.signed()

    def interface(self) -> Any:
        name = self.counted()
        if not name:
            return None
        self.signed()  # the id of its type, which the name tells as well
        self.unsigned()  # the length of its value
        self.take(len(_SINGLE))
        if name == b"int":
            return self.signed()
        if name == b"string":
            return self.counted().decode()
        if name == _PACKED:
            return msgspec.msgpack.decode(self.counted())
        raise ValueError("no service makes such a command")
