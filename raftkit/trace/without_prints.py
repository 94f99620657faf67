"""Compares two runs of one seed without the text of their prints.

A Raft that prints a pointer, as in ``fmt.Printf("%v", rf.peers)``, prints another address in each process. It does the
same all the same. When and on which server it prints still counts, because a recording refers to lines of the trace.
"""

import hashlib
import re

_PRINT = re.compile(rb'^(\{"event":"logged","at_ns":\d+,"server":-?\d+),.*', re.MULTILINE)


class DigestWithoutPrints:
    """The SHA-256 of a trace, without the topic, the text and the fields of what was logged or printed."""

    def __init__(self) -> None:
        self._hash = hashlib.sha256()

    def add(self, lines: bytes) -> None:
        """Take in whole lines of the trace."""
        self._hash.update(_PRINT.sub(rb"\1", lines))

    def matches(self, trace_file: str) -> bool:
        """Whether a file has the lines so far, apart from the text of prints. One that cannot be read has not."""
        other = DigestWithoutPrints()
        try:
            with open(trace_file, "rb") as file:
                for line in file:
                    other.add(line)
        except OSError:
            return False
        return other._hash.digest() == self._hash.digest()
