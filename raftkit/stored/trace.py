"""The lines of a trace. Today's pass through untouched, because a trace can have millions."""

import re
from collections.abc import Iterator
from itertools import chain, islice

from raftkit.model.log_topics import PRINTED

_FIRST_EVENT = b'{"event":"test_began"'
_SIMULATOR_VERSION = re.compile(rb'"schedule":(\d{1,9})')
_LAST_WITH_TOPIC_OF_GO = 7
"""Up to this simulator version, the prints of a Go lab had a topic of their own."""
_OLD_TOPIC, _TOPIC = b'"topic":"print"', f'"topic":"{PRINTED}"'.encode()


def upgrade_trace(lines: Iterator[bytes]) -> Iterator[bytes]:
    """Return the lines of a trace in today's format, and those of any other file as they are. It reads the first."""
    beginning = list(islice(lines, 1))
    if beginning and _is_old(beginning[0]):
        lines = map(_upgrade_event, lines)
    return chain(beginning, lines)


def _is_old(first_line: bytes) -> bool:
    if not first_line.startswith(_FIRST_EVENT):
        return False
    version = _SIMULATOR_VERSION.search(first_line)
    return version is None or int(version[1]) <= _LAST_WITH_TOPIC_OF_GO


def _upgrade_event(line: bytes) -> bytes:
    if line.startswith(b'{"event":"logged"'):
        return line.replace(_OLD_TOPIC, _TOPIC, 1)
    return line
