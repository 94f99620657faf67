r"""Finds a message of JSON or pickle in the bytes that an app has written, and returns it as plain data.

A length, a word or both may stand before it, and a short mark behind it: ``\0\0\0\x11VOTE {"term": 3}\n``.
"""

import pickle
import re
from collections.abc import Iterator
from contextlib import suppress

from raftkit.support.payloads import LARGEST_MESSAGE, Decoded, read_json, read_pickle

LONGEST_MARK = 16
"""Bytes behind a message that still belong to it, such as ``<END>``."""
_SPACE = rb"[\s:|#;,]{0,64}+"
_PREFIX = re.compile(
    _SPACE + rb"\d{0,20}+" + _SPACE + rb"([A-Za-z][\w.-]{0,59}+)?" + _SPACE + rb"(?=[{\[]|\x80[\x02-\x05])"
)
_OPENING = re.compile(rb'[{\[]\s{0,64}"\w|\x80[\x02-\x05][\x95}\](c]')
_LENGTH_WIDTHS = (4, 8, 0, 2)
"""In this order, because the first two letters of a long text may look like a length."""
_LINE_END = re.compile(rb"\r?\n|")


def decode_first(data: bytes) -> Decoded | None:
    """Return the message with which the bytes begin; None if it is not whole, too large, or of another format."""
    for start, end in _frames(data):
        if prefix := _PREFIX.match(data, start):
            with suppress(Exception):  # a damaged pickle can raise anything
                size, label, value = _read(data[prefix.end() : min(end, LARGEST_MESSAGE)])
                end = end if start else _end_of_mark(data, prefix.end() + size)
                return Decoded(end, (prefix[1] or b"").decode() or label, value)
    return None


def begins_message(data: bytes) -> bool:
    """Whether bytes begin as a message does, whole or not. A checksum hardly ever does."""
    prefixes = (_PREFIX.match(data, width) for width in _LENGTH_WIDTHS)
    has_opening = any(prefix and _OPENING.match(data, prefix.end()) for prefix in prefixes)
    return has_opening or decode_first(data) is not None


def _frames(data: bytes) -> Iterator[tuple[int, int]]:
    """Yield where a message may begin and end: behind a length that fits, or else at the first byte."""
    for width in _LENGTH_WIDTHS:
        if not width:
            yield 0, len(data)
        for length in sorted({int.from_bytes(data[:width], "big"), int.from_bytes(data[:width], "little")}):
            if 0 < length <= len(data) - width:
                yield width, width + length


def _end_of_mark(data: bytes, end: int) -> int:
    if len(data) - end <= LONGEST_MARK and not _PREFIX.match(data, end):
        return len(data)
    line_end = _LINE_END.match(data, end)
    return line_end.end() if line_end else end


def _read(data: bytes) -> Decoded:
    return read_pickle(data, may_be_cut=True) if data.startswith(pickle.PROTO) else read_json(data)
