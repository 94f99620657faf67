"""Compares two runs of one seed without the text of their prints.

A Raft that prints a pointer, as in ``fmt.Printf("%v", rf.peers)``, prints another address in each process. It does the
same all the same. When and on which server it prints still counts, because a recording refers to lines of the trace.
"""

import hashlib
import re
from pathlib import Path

from raftkit.trace.prose import lines_without_prose

_PRINT = re.compile(rb'^(\{"event":"logged","at_ns":\d+,"server":-?\d+),.*', re.MULTILINE)


class DigestWithoutPrints:
    """The digest of a trace, also without the topic, the text and the fields of what was logged or printed."""

    def __init__(self) -> None:
        self._hash = hashlib.sha256()

    def add(self, lines: bytes) -> None:
        """Take in whole lines of the trace."""
        self._hash.update(_PRINT.sub(rb"\1", lines_without_prose(lines)))

    def matches(self, trace_file: str) -> bool:
        """Whether a file has the lines so far, apart from the text of prints. One that cannot be read has not."""
        return _digest_of(trace_file) == self.digest()

    def digest(self) -> bytes:
        """Return the hash of the lines so far."""
        return self._hash.digest()


def are_same_run(trace_file: Path, other_file: Path) -> bool:
    """Whether two traces can be read, and differ at most in the text of prints."""
    digest = _digest_of(trace_file)
    return digest is not None and digest == _digest_of(other_file)


def _digest_of(trace_file: str | Path) -> bytes | None:
    lines = DigestWithoutPrints()
    try:
        with open(trace_file, "rb") as file:
            for line in file:
                lines.add(line)
    except OSError:
        return None
    return lines.digest()
