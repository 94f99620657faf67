"""Starts a test program, as a child of this process or in the sandbox, and ends it with all that it has started."""

import os
import select
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from raftkit.model import Limits
from raftkit.support.processes.group import GroupLeader, end_group, has_ended
from raftkit.worlds.go import RESERVED_BYTES
from raftkit.worlds.sandbox import (
    ADDRESS_FACTOR,
    FOLDER_BYTES,
    FOLDER_FILES,
    Command,
    CommandProcess,
    SpawnRequest,
    folder_use,
    remove_folder,
)

LONGEST_OUTPUT = 1 << 30
"""Bytes. An implementation that logs everything has been seen to print 300 MB in one test."""
SHARED = "RAFTKIT_SHARED"
"""Names the descriptor of the file with the clock and the notes."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Launch:
    """What is started.

    Attributes:
        settings: Environment variables besides the user's. An isolated program gets hardly any of those.
        given: A few bytes for its stdin.
        folder: For its temporary files. An isolated program has only ``place``, its working folder, and the
            folder above that.
    """

    program: Path
    arguments: list[str]
    settings: dict[str, str]
    given: bytes
    folder: Path
    place: Path
    printed: IO[bytes]
    shared: IO[bytes]


class ChildTest:
    """A test that may do what the user may."""

    has_full_folder = False

    def __init__(self, launch: Launch) -> None:
        shared = launch.shared.fileno()
        self._process = GroupLeader(
            [str(launch.program), *launch.arguments],
            stdin=subprocess.PIPE,
            stdout=launch.printed,
            stderr=launch.printed,
            bufsize=0,
            cwd=launch.place,
            env=os.environ | launch.settings | {"TMPDIR": str(launch.folder), SHARED: str(shared)},
            pass_fds=(shared,),
        )
        self.pid = self._process.pid
        self._pidfd = os.pidfd_open(self.pid) if hasattr(os, "pidfd_open") else None
        assert self._process.stdin is not None
        with suppress(BrokenPipeError), self._process.stdin as requests:
            requests.write(launch.given)

    def ends_within(self, seconds: float) -> bool:
        """Wait for its end. Without a pidfd, the end would not stop the wait, so that is shorter."""
        ending = select.poll()
        if self._pidfd is not None:
            ending.register(self._pidfd)
        return bool(ending.poll(seconds * (100 if self._pidfd is None else 1000))) or has_ended(self.pid)

    def finish(self) -> tuple[int, float]:
        """End it; return its exit code and its processor time."""
        if self._pidfd is not None:
            os.close(self._pidfd)
        cpu_seconds = end_group(self._process)
        return self._process.returncode, cpu_seconds


class IsolatedTest:
    """A test that sees no source file, reads its ``testdata``, and writes only in a small folder that ends with it."""

    def __init__(self, launch: Launch, limits: Limits, hidden: tuple[str, ...]) -> None:
        folder = os.path.realpath(launch.place)
        self._folder = os.path.dirname(folder)
        settings = launch.settings | {"TMPDIR": folder, SHARED: "3"}
        order = SpawnRequest(
            path=str(launch.program.resolve()),
            roots=[],
            module="",
            class_name="",
            seed="",
            cwd=folder,
            hidden=list(hidden),
            memory_bytes=RESERVED_BYTES + ADDRESS_FACTOR * limits.memory_bytes,
            cpu_seconds=int(min(limits.cpu_seconds * 2 + 10, 1 << 30)),  # real time has no limit
            tools=[str(link.resolve()) for link in launch.place.iterdir() if link.is_symlink()],
            command=Command(launch.arguments, settings, self._folder, 2 * LONGEST_OUTPUT, joins_output=True),
        )
        self._process = CommandProcess(order, launch.given, files=(launch.shared, launch.printed))
        self.pid = self._process.pid
        self.ends_within = self._process.ends_within

    @property
    def has_full_folder(self) -> bool:
        """At the level sealed the kernel limits the folder, which looks empty from here."""
        files, size = folder_use(self._folder)
        return files > FOLDER_FILES or size > FOLDER_BYTES

    def finish(self) -> tuple[int, float]:
        """End it; return its exit code and its processor time."""
        self._process.end()
        remove_folder(self._folder)
        return self._process.code, self._process.cpu_seconds
