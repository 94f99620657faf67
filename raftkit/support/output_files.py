"""The one way to write where the user could own a file.

raftkit replaces only an empty file, or its own earlier output of the same kind. If the user has named any other file,
``OutputFile`` refuses it. If raftkit chooses the name, ``free_path`` finds one that it may write.
"""

import errno
import os
import re
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import count
from pathlib import Path
from typing import BinaryIO
from zlib import crc32

from raftkit.support.files import AtomicFile
from raftkit.support.workflow_commands import escape_commands_in_json

STANDARD_OUTPUT = Path("/dev/stdout")
_STANDARD_STREAMS = {STANDARD_OUTPUT: 1, Path("/dev/stderr"): 2}
_used_streams: set[Path] = set()

# The kinds of files that raftkit writes where users keep their own files, and how it recognises each.
#
# The content decides, not the name or a list of earlier outputs. So a report is still recognised after it was copied,
# or restored from a CI cache, and a source file is safe under any name.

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


def take_standard_output() -> None:
    """Keep ``/dev/stdout`` for outputs alone, and send what people read to standard error instead."""
    if _STANDARD_STREAMS[STANDARD_OUTPUT] == 1:
        sys.stdout.flush()
        _STANDARD_STREAMS[STANDARD_OUTPUT] = os.dup(1)
        os.dup2(2, 1)


def may_replace(path: Path, kind: OutputKind) -> bool:
    """Whether a path has nothing, an empty file, or an output of this kind."""
    if not os.path.exists(path):
        return True
    if not os.path.isfile(path):
        return False
    try:
        with open(path, "rb") as file:
            return not file.peek(1) or kind.is_kind_of(file)
    except OSError:
        return False  # a file that cannot be read may hold anything


def free_path(path: Path, is_free: Callable[[Path], bool] = lambda path: not os.path.lexists(path)) -> Path:
    """Return the first free path of ``name.yaml``, ``name.2.yaml``, ``name.3.yaml`` and so on."""
    if is_free(path):
        return path
    numbered_paths = (path.with_stem(f"{path.stem}.{number}") for number in count(2))
    return next(filter(is_free, numbered_paths))


def parse_output_path(text: str) -> Path:
    """Return the path that the user has given for an output.

    Raises:
        ValueError: It is empty, or is probably the next option, as in ``--trace -j 1``.
    """
    if not text:
        raise ValueError("the path is empty")
    if text.startswith("-"):
        raise ValueError(
            f"{text} looks like an option, not a path\n"
            f"  try: add the path, or write ./{text} if that is its name"
        )
    return Path(text)


class OutputFile(AtomicFile):
    """A file that the user has named, or a device or a pipe in its place."""

    def __init__(self, path: Path, kind: OutputKind) -> None:
        super().__init__(path)
        self._kind = kind
        self._descriptor = _descriptor_named(path)
        is_device = os.path.exists(path) and (path.is_char_device() or path.is_fifo())
        self.is_stream = self._descriptor is not None or is_device
        if self.is_stream:
            self.path = path

    @property
    def is_unused_stream(self) -> bool:
        """Whether it is a device or a pipe to which this process has not written yet."""
        return self.is_stream and self.path not in _used_streams

    def check(self) -> None:
        """Find out before the work whether it can be written, and change nothing.

        Raises:
            FileExistsError: The file is the user's.
            OSError: It cannot be written for another reason.
        """
        if self._descriptor is not None:
            os.fstat(self._descriptor)
        elif not self.is_stream:
            self._refuse_users_file()
            tempfile.TemporaryFile(dir=self.path.parent).close()

    def remove(self) -> None:
        """Remove an earlier output, and leave anything else as it is."""
        if not self.is_stream and may_replace(self.path, self._kind):
            with suppress(OSError):  # the next write says what is wrong
                self.path.unlink()

    def write(self, data: bytes) -> None:
        """Replace its content; see :meth:`open`."""
        # As with `--json -`, a stream may lead to the log of a GitHub workflow.
        super().write(escape_commands_in_json(data) if self.is_stream else data)

    @contextmanager
    def open(self) -> Iterator[BinaryIO]:
        """Yield a file for the new content.

        Raises:
            FileExistsError: The file is the user's. They may have saved it there since the check.
            OSError: It cannot be written for another reason.
        """
        if not self.is_stream:
            with super().open() as file:
                yield file
                self._refuse_users_file()
            return
        _used_streams.add(self.path)
        # To open /dev/fd/3 anew would empty a file behind it, even after `--json - >> log`.
        target = self.path if self._descriptor is None else os.dup(self._descriptor)
        with open(target, "wb") as stream:
            yield stream

    def _refuse_users_file(self) -> None:
        if os.path.isdir(self.path):
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), str(self.path))
        if not may_replace(self.path, self._kind):
            raise FileExistsError(errno.EEXIST, f"it exists, and is not {self._kind.name}", str(self.path))


def _descriptor_named(path: Path) -> int | None:
    if path.parent in (Path("/dev/fd"), Path("/proc/self/fd")) and path.name.isdecimal():
        return int(path.name)
    return _STANDARD_STREAMS.get(path)


def refusal_of(path: Path, error: OSError) -> str:
    """Say why the user cannot have an output at this path, and what to do."""
    if isinstance(error, FileExistsError):
        return f"{path} cannot be written:\n  {error.strerror}\n  try: another name for the output"
    return (
        f"{path} cannot be written: {error.strerror}\n  try: a path in a folder that exists, and is writable"
    )


def make_folder(path: Path) -> None:
    """Make a folder for outputs, and find out before the work whether it can be written.

    Raises:
        OSError: It cannot.
    """
    path.mkdir(parents=True, exist_ok=True)
    tempfile.TemporaryFile(dir=path).close()


def remove_reports(json: Path | None, junit: Path | None = None) -> None:
    """Remove the reports of an earlier session. If this one is refused or killed, they would pass for its own."""
    if json is not None:
        OutputFile(json, JSON_REPORT).remove()
    if junit is not None:
        OutputFile(junit, JUNIT_REPORT).remove()


def refuse_taken_names(folder: Path, patterns: Iterable[str]) -> None:
    """Refuse a folder for new results if it has something under a name that they need. Other files do no harm.

    Args:
        patterns: Those names, for ``glob``.

    Raises:
        FileExistsError: One of them is taken.
    """
    for pattern in patterns:
        for path in folder.glob(pattern):
            is_empty_file = path.is_file() and path.stat().st_size == 0
            if not is_empty_file:
                reason = f"raftkit would replace {path.relative_to(folder)} there"
                raise FileExistsError(errno.EEXIST, reason, str(path))
