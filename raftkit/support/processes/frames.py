"""How messages travel between two processes: a length (four bytes, little endian) and a MessagePack body.

Each end decodes into types of its own and nothing else: bytes that do not fit raise MalformedFrame, and never
become an object.
"""

import os
import struct
import threading
from collections.abc import Callable
from functools import cache
from typing import Any

import msgspec

from raftkit.support.text import escape_surrogates

FRAME_LIMIT_BYTES = 64 * 2**20
"""The limit on the size of one frame; the lab's longest frames have a few kilobytes."""
HEAD_BYTES = 4
READ_BYTES = 1 << 16
"""What a pipe holds. Asking for much more costs: so large a buffer comes from the system, each time anew."""

_encode_into = msgspec.msgpack.Encoder().encode_into
_pack_head = struct.Struct("<I").pack_into
_unpack_head = struct.Struct("<I").unpack_from


class MalformedFrame(Exception):
    """Bytes that are no frame; nothing after them can be read."""


class FrameTooLong(Exception):
    """A frame beyond the limit."""


def encode(frame: msgspec.Struct) -> bytearray:
    """Return the bytes of a frame, its length first.

    Raises:
        FrameTooLong: It would have more than FRAME_LIMIT_BYTES.
    """
    data = bytearray(HEAD_BYTES)
    try:
        _encode_into(frame, data, HEAD_BYTES)
    except UnicodeEncodeError:  # an implementation's text may hold half a character
        _encode_into(escape_surrogates(msgspec.to_builtins(frame, builtin_types=[bytes])), data, HEAD_BYTES)
    length = len(data) - HEAD_BYTES
    if length > FRAME_LIMIT_BYTES:
        raise FrameTooLong(
            f"{length / 2**20:.0f} MiB at once, but the limit is {FRAME_LIMIT_BYTES // 2**20} MiB"
        )
    _pack_head(data, 0, length)
    return data


@cache
def decoder_for(frame_type: Any) -> Callable[[bytes | memoryview], Any]:
    """Return the function that decodes such frames. Making it is slow, so a process can do that for all its forks."""
    return msgspec.msgpack.Decoder(frame_type).decode


class FrameReader:
    """Cuts a stream of bytes, as it arrives, into frames."""

    def __init__(self, frame_type: Any) -> None:
        self._decode = decoder_for(frame_type)
        self._bytes: bytes | bytearray = b""

    def feed(self, data: bytes) -> Any:
        """Take bytes; return the oldest complete frame, or None.

        Raises:
            MalformedFrame: What came is none.
        """
        if not self._bytes:
            self._bytes = data  # as a rule one read is one frame
        else:
            if isinstance(self._bytes, bytes):
                self._bytes = bytearray(self._bytes)
            self._bytes += data
        return self.next()

    def next(self) -> Any:
        """The oldest complete frame of what came; None when there is none yet.

        Raises:
            MalformedFrame: What came is none.
        """
        data = self._bytes
        size = len(data)
        if size < HEAD_BYTES:
            return None
        (length,) = _unpack_head(data)
        if length > FRAME_LIMIT_BYTES:
            raise MalformedFrame(f"bytes that are not a message: {bytes(data[:40])!r}")
        end = HEAD_BYTES + length
        if size < end:
            return None
        self._bytes = data[end:] if size > end else b""
        try:
            return self._decode(memoryview(data)[HEAD_BYTES:end])
        except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
            raise MalformedFrame(f"a message that cannot be decoded: {error}") from None

    @property
    def pending(self) -> bool:
        """Whether there are bytes that are not read yet."""
        return bool(self._bytes)


class ChildPipe:
    """A child's end of its two pipes. Frames are written whole, whichever thread writes them."""

    def __init__(self, requests: int, answers: int, request_type: Any) -> None:
        self._requests = requests
        self._answers = answers
        self._reader = FrameReader(request_type)
        self._lock = threading.Lock()

    def receive(self) -> Any:
        """Wait for the next request; None when the parent has gone."""
        while data := os.read(self._requests, READ_BYTES):  # the parent sends one at a time
            if (frame := self._reader.feed(data)) is not None:
                return frame
        return None

    def send(self, frame: msgspec.Struct) -> None:
        """Write a frame.

        Raises:
            FrameTooLong: It is beyond the limit; nothing was written.
        """
        data = encode(frame)
        with self._lock:
            written = os.write(self._answers, data)
            while written < len(data):
                written += os.write(self._answers, memoryview(data)[written:])
