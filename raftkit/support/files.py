"""Files that people name for results: refused before a run rather than after it, and written whole or not at all."""

import contextlib
import os
import sys
from pathlib import Path
from typing import Any, BinaryIO

import typer

from raftkit.support.workflow_commands import escape_commands_in_json


def encode_json(value: Any) -> bytes:
    """Return a value as JSON that people can read."""
    import msgspec  # ``raftkit --help`` loads this file, and answers at once

    return msgspec.json.format(msgspec.json.encode(value), indent=2)


_OPEN_FILES = Path("/dev/fd")
_used_streams: set[Path] = set()


def take_standard_output(path: Path | None) -> Path | None:
    """Let ``-`` mean standard output: it gets this file alone, and what people read goes to standard error."""
    if path != Path("-"):
        return path
    sys.stdout.flush()
    output = os.dup(1)
    os.dup2(2, 1)
    return _OPEN_FILES / str(output)


class AtomicFile:
    """A file that is always either absent or whole."""

    def __init__(self, path: Path) -> None:
        self.is_special = path.parent == _OPEN_FILES or (path.exists() and not path.is_file())
        """Whether it is a device or a pipe: written to once, at the end, and never replaced."""
        self.path = path if self.is_special else Path(os.path.realpath(path))  # a link stays a link

    @property
    def is_unused_stream(self) -> bool:
        """Whether it is a device or a pipe to which this process has not written yet."""
        return self.is_special and self.path not in _used_streams

    def check(self) -> None:
        """Try to write beside it.

        Raises:
            OSError: It cannot be written; better known now than after the run.
        """
        if self.path.is_dir():
            raise IsADirectoryError(21, "Is a directory", str(self.path))
        if self.is_special:
            return
        temporary = self._temporary
        with open(temporary, "wb"):
            pass
        temporary.unlink()

    def write_value(self, value: Any) -> None:
        """Replace its content by a value; see :meth:`write`."""
        self.write(encode_json(value) + b"\n")

    def write(self, data: bytes) -> None:
        """Replace its content.

        Raises:
            OSError: It could not; the content before is still there.
        """
        if self.is_special:
            _used_streams.add(self.path)
            with self._open_stream() as stream:
                stream.write(escape_commands_in_json(data))  # as with `--json -`, it may lead to the log
            return
        temporary = self._temporary
        try:
            temporary.write_bytes(data)
            os.replace(temporary, self.path)
        except OSError:
            with contextlib.suppress(OSError):
                temporary.unlink()
            raise

    def _open_stream(self) -> BinaryIO:
        # To open /dev/fd/3 anew would empty a file behind it, even after `--json - >> log`.
        if self.path.parent == _OPEN_FILES and self.path.name.isdecimal():
            return open(int(self.path.name), "wb", closefd=False)
        return open(self.path, "wb")

    @property
    def _temporary(self) -> Path:
        return self.path.with_name(f".{self.path.name}.{os.getpid()}.tmp")


def remove_reports(*paths: Path | None) -> None:
    """Remove the reports of an earlier run. If this one is refused or killed, they would pass for its own."""
    for path in filter(None, paths):
        with contextlib.suppress(OSError):  # check_writable says why a file cannot be replaced
            file = AtomicFile(path)
            # After `--junit /dev/stdout > log`, the path leads to a regular file that this run writes to.
            is_output = any(os.path.samestat(path.stat(), os.fstat(stream)) for stream in (1, 2))
            if not (file.is_special or is_output):
                file.path.unlink()


def check_writable(option: str, path: Path | None) -> None:
    """Refuse a file that cannot be written now, rather than after the run."""

    try:
        if path is not None:
            AtomicFile(path).check()
    except OSError as error:
        raise typer.BadParameter(
            f"{path} cannot be written: {error.strerror}; choose a file in a folder that exists",
            param_hint=option,
        ) from None
