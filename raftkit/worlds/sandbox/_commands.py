"""Isolated commands: running one to its end, and measuring and removing the folder in which one has written."""

import os
import resource
import shutil
import subprocess
import time
from contextlib import suppress

from raftkit.model import Limits
from raftkit.support.processes.own_work import own_work
from raftkit.support.processes.stats import ProcessSample
from raftkit.worlds.sandbox._spawn_request import FOLDER_FILES, SpawnRequest
from raftkit.worlds.sandbox._zygote_client import Files, LockedProcess

LOOK_SECONDS = 0.5
MOST_OUTPUT_BYTES = 1 << 16


def run_command(
    order: SpawnRequest, *, given: bytes, seconds: float, folder_bytes: int
) -> tuple[int, str, str]:
    """Run a command; return its exit code, and the beginnings of its stderr and its stdout, untrusted.

    Args:
        given: A few bytes for its stdin.
        seconds: Real time after which it is killed.
        folder_bytes: It is also killed when its folder holds more.
    """
    return CommandProcess(order, given).finish(seconds, folder_bytes)


class _NoWatchdog:
    """A command answers no requests, so only the kernel's limits and those of ``finish`` apply."""

    others_bytes = 0

    def beat(self, now: float, sample: ProcessSample | None) -> None: ...
    def look(self, now: float, sample: ProcessSample | None) -> None: ...


class CommandProcess(LockedProcess):
    """A command that has been started with a few bytes on its stdin. The caller watches it."""

    def __init__(self, order: SpawnRequest, given: bytes, files: Files | None = None) -> None:
        super().__init__(order, Limits(), lambda now, sample: _NoWatchdog(), files=files)
        self.pid = self._pid
        with suppress(BrokenPipeError):
            os.write(self._requests, given)

    @property
    def code(self) -> int:
        """Its exit code, negative for a signal."""
        return 1 if self._status is None else os.waitstatus_to_exitcode(self._status)

    def ends_within(self, seconds: float) -> bool:
        """Wait for its end."""
        self._wait_for_end(seconds)
        return self._status is not None

    def finish(self, seconds: float, folder_bytes: int) -> tuple[int, str, str]:
        """See ``run_command``."""
        assert self._order.command is not None
        deadline, printed = time.monotonic() + seconds, b""
        try:
            while self._status is None and time.monotonic() < deadline:
                files, size = folder_use(self._order.command.folder)
                if files > FOLDER_FILES or size > folder_bytes:
                    break
                self._wait_for_end(LOOK_SECONDS)
                with suppress(BlockingIOError):
                    printed = (printed + os.read(self._answers_fd, MOST_OUTPUT_BYTES))[:MOST_OUTPUT_BYTES]
            said = os.pread(self._pipes.output.fileno(), MOST_OUTPUT_BYTES, 0)
        finally:
            self.end()
        return self.code, said.decode("utf-8", "replace").strip(), printed.decode("utf-8", "replace")


def folder_use(folder: str) -> tuple[int, int]:
    """Count a folder's files and bytes, up to just above ``FOLDER_FILES``. An unreadable part counts as too many."""
    files, size, waiting = 0, 0, [folder]
    while waiting:
        try:
            with os.scandir(waiting.pop()) as entries:
                for entry in entries:
                    if (files := files + 1) > FOLDER_FILES:
                        return files, size
                    if entry.is_dir(follow_symlinks=False):
                        waiting.append(entry.path)
                    with suppress(FileNotFoundError):
                        state = entry.stat(follow_symlinks=False)
                        size += max(state.st_size, 512 * state.st_blocks)
        except (FileNotFoundError, NotADirectoryError):
            continue  # the command has just removed it
        except OSError:
            return FOLDER_FILES + 1, size
    return files, size


def stop_writes(pid: int, folder: str) -> None:
    """Let all further writes of a command fail, as on a full disk."""
    user, group = os.getuid(), os.getgid()
    with suppress(OSError):  # it may have ended just now
        owner = os.stat(folder).st_uid
        try:
            # A container's root lacks CAP_SYS_RESOURCE, so it may set limits only for its own real user and group.
            if owner != os.geteuid():
                os.setresgid(owner, -1, -1)
                os.setresuid(owner, -1, -1)
            resource.prlimit(pid, resource.RLIMIT_FSIZE, (0, 0))
        finally:
            os.setresuid(user, -1, -1)
            os.setresgid(group, -1, -1)


@own_work()
def remove_folder(folder: str) -> None:
    """Remove a command's folder. Unlike ``shutil.rmtree``, the system's programs handle any depth and any mode."""
    try:
        shutil.rmtree(folder)
    except (OSError, RecursionError):
        for command in (["chmod", "-R", "u+rwx"], ["rm", "-rf"]):
            subprocess.run([*command, folder], stderr=subprocess.DEVNULL, check=False)
