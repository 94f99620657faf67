"""The kinds of files that raftkit writes where users keep their own files, and how it recognises each.

The content decides, not the name or a list of earlier outputs. So a report is still recognised after it was copied, or
restored from a CI cache, and a source file is safe under any name.
"""

import re
from dataclasses import dataclass
from typing import BinaryIO
from zlib import crc32

BEGINNING_BYTES = 4096
LARGEST_SIGNED_BYTES = 16 << 20
"""raftkit writes no suite or page of this size, so there is no need to read more of a user's file."""


@dataclass(frozen=True, slots=True)
class GeneratedKind:
    """Files that only programs read or change. Their beginning is enough to recognise them.

    Attributes:
        name: For messages, such as "a trace from raftkit".
        beginning: A regular expression that fits no other program's files.
    """

    name: str
    beginning: bytes

    def is_kind_of(self, file: BinaryIO) -> bool:
        """Whether an open file is of this kind."""
        return re.match(self.beginning, file.read(BEGINNING_BYTES)) is not None


@dataclass(frozen=True, slots=True)
class SignedKind:
    """Text that users keep and edit. One of its lines has a checksum, because an edit makes it the user's own file.

    Attributes:
        line: A comment in the file's language, with ``{}`` for the checksum of the other lines.
        is_on_top: Whether that line comes first. Otherwise it comes last.
    """

    name: str
    line: str
    is_on_top: bool = False

    def sign(self, text: bytes) -> bytes:
        """Return the text with that line."""
        line = self.line.format(f"{crc32(text):08x}").encode()
        return line + text if self.is_on_top else text + line

    def is_kind_of(self, file: BinaryIO) -> bool:
        """Whether an open file is signed, and has not changed since."""
        data = file.read(LARGEST_SIGNED_BYTES).replace(b"\r\n", b"\n")  # git on Windows changes line ends
        line_length = len(self.sign(b""))
        text = data[line_length:] if self.is_on_top else data[:-line_length]
        return data == self.sign(text)


OutputKind = GeneratedKind | SignedKind

JSON_REPORT = GeneratedKind(
    "a JSON report from raftkit",
    # After `--json - > FILE`, the file may also have the report of a refusal.
    rb'\{\s*("schema_version": \d+,\s*"raftkit": "|"raftkit": "[^"]+",\s*"refused": )',
)
JUNIT_REPORT = GeneratedKind(
    "a JUnit report from raftkit",
    rb'<\?xml [^>]*>\s*<testsuites [^>]*>\s*<testsuite [^>]*>\s*<properties>\s*<property name="verdict" ',
)
GRADESCOPE_RESULTS = GeneratedKind(
    "a Gradescope result from raftkit",
    rb'\{\n  "score": [^,]+,\n  "output": "([^\n]*\Z|[^\n]*\n  "output_format": "text",\n  "visibility": )',
)
TIMELINE = GeneratedKind(
    "a timeline from raftkit", rb"<!doctype html>\n(<[^\n]*\n)*<title>[^<]* raftkit timeline</title>"
)
EXPORT = GeneratedKind(
    "a trace that raftkit has exported",
    rb'\{"displayTimeUnit":"ms","traceEvents":\[\n\{"ph":"M","pid":\d+,"name":"process_name",'  # Perfetto
    rb"|\(\?<event>[^\n]*\n\n(\d+\.\d+s  |\Z)",  # ShiViz
)
TRACE = GeneratedKind("a trace from raftkit", rb'\{"event":"\w+","at_ns":')
STATES = GeneratedKind("a list of servers' states", rb'\{("histories":\[|"server":\d+,"line":)')
ZOO_MATRIX = GeneratedKind("a matrix of raftkit zoo", rb'\{\s*"schema_version": \d+,\s*"is_complete": ')
ZOO_JOURNAL = GeneratedKind("a journal of raftkit zoo", rb'\n\{"mutant":"[^"]*","column":')

ZOO_PAGE = SignedKind(
    "an unedited page of raftkit zoo",
    "\n<!-- If you edit this file, raftkit will not replace it. Checksum: {} -->\n",
)
APP_ADAPTER = SignedKind(
    "an unedited adapter from raftkit",
    "# `raftkit new --adapter` writes this file again, unless you have changed it ({}).\n",
    is_on_top=True,
)
SUITE = SignedKind(
    "an unedited suite from raftkit", "\n# If you edit this file, raftkit will not replace it. Checksum: {}\n"
)
