"""The lines of a trace. Today's pass through untouched, because a trace can have millions."""

import re
from collections.abc import Iterator
from itertools import chain, islice

from raftkit.model.log_topics import PRINTED

_FIRST_EVENT = b'{"event":"test_began"'
_SIMULATOR_VERSION = re.compile(rb'"schedule":(\d{1,9})')
_LAST_WITHOUT_VARIANT = 9
"""Up to this simulator version, only the ``reason`` of a crash's last event had the exception's message."""
_LAST_WITH_TOPIC_OF_GO = 7
"""Up to this one, the prints of a Go lab had a topic of their own."""
_END_OF_CRASH = re.compile(rb'\{"event":"test_ended","at_ns":\d+,"verdict":"crashed","reason":(".*")\}')
_OLD_TOPIC, _TOPIC = b'"topic":"print"', f'"topic":"{PRINTED}"'.encode()


def upgrade_trace(lines: Iterator[bytes]) -> Iterator[bytes]:
    """Return the lines of a trace in today's format, and those of any other file as they are. It reads the first."""
    beginning = list(islice(lines, 1))
    if not beginning or not beginning[0].startswith(_FIRST_EVENT):
        return chain(beginning, lines)
    found = _SIMULATOR_VERSION.search(beginning[0])
    version = int(found[1]) if found else 1
    if version <= _LAST_WITH_TOPIC_OF_GO:
        lines = map(_with_todays_topic, lines)
    if version <= _LAST_WITHOUT_VARIANT:
        lines = map(_with_variant, lines)
    return chain(beginning, lines)


def _with_todays_topic(line: bytes) -> bytes:
    if line.startswith(b'{"event":"logged"'):
        return line.replace(_OLD_TOPIC, _TOPIC, 1)
    return line


def _with_variant(line: bytes) -> bytes:
    if end := _END_OF_CRASH.match(line):
        return end[0][:-1] + b',"variant":' + end[1] + b"}" + line[end.end() :]
    return line
