"""The process of a Go lab's world under ``--isolate``: the same program, started by the sandbox.

Below the level sealed, the size of the lab's folder is measured ten times a second, and can be exceeded in between.
"""

import contextlib
import os
import signal
import tempfile
from collections.abc import Sequence
from hashlib import sha256
from pathlib import Path

from raftkit.errors import RunFailed
from raftkit.model import Clock, Limits, Verdict
from raftkit.worlds.go import _crash_dump
from raftkit.worlds.go._crash_dump import CrashDump, read_dump
from raftkit.worlds.go._lab_files import LabFile, is_graded, make_working_folder
from raftkit.worlds.go._process import DUMP_SECONDS, Delays, pause_arguments, read_records, runtime_settings
from raftkit.worlds.sandbox import (
    ADDRESS_FACTOR,
    FOLDER_BYTES,
    FOLDER_FILES,
    Command,
    CrashOutput,
    LockedProcess,
    MakeWatchdog,
    SpawnRequest,
    SupervisedChild,
    folder_use,
    kill_running_thread,
    remove_folder,
    stop_writes,
)

RESERVED_BYTES = 2 << 30
"""Address space that Go's runtime may reserve without using it. An empty program reserves more than half of this."""
TIME_ZONES = "/usr/share/zoneinfo"


class IsolatedGoProcess(LockedProcess, SupervisedChild):
    """Like :class:`GoProcess`, but it reads only its module, and writes only in a small folder that ends with it.

    Args:
        hidden: Files and folders that it must not see, even in its module.
    """

    def __init__(
        self,
        program: Path,
        root: Path,
        seed: str,
        clock: Clock,
        limits: Limits,
        make_watchdog: MakeWatchdog,
        *,
        delays: Delays,
        is_instrumented: bool,
        hidden: tuple[str, ...],
        processes: int = 1,
        files: Sequence[LabFile] = (),
    ) -> None:
        self._root = root
        self._is_instrumented = is_instrumented
        self._crash_dump = CrashDump(None, "", "", "")
        self.last_records = b""
        self._folder = os.path.realpath(tempfile.mkdtemp(prefix="raftkit-go-"))
        working = str(make_working_folder(Path(self._folder), files))
        arguments = [
            str(root),
            *pause_arguments(seed, delays=delays),
            *(["records=3"] if is_instrumented else []),
        ]
        settings = runtime_settings(clock, limits, processes) | _time_zone() | {"TMPDIR": working}
        order = SpawnRequest(
            path=str(program.resolve()),
            roots=[] if is_graded(root) else [str(root)],  # a student's code must not read the tests
            cwd=working,
            hidden=[str(Path(name).resolve()) for name in hidden if name],
            memory_bytes=RESERVED_BYTES + ADDRESS_FACTOR * limits.memory_bytes,
            cpu_seconds=int(min(limits.cpu_seconds * 2 + 10, 1 << 30)),  # real time has no limit
            tools=[TIME_ZONES, os.path.realpath("/etc/localtime")],
            command=Command(arguments, settings, self._folder),
        )
        try:
            super().__init__(order, limits, make_watchdog)
        except BaseException:
            remove_folder(self._folder)
            raise
        if clock is Clock.VIRTUAL:
            with contextlib.suppress(BrokenPipeError):  # the first request reports the end
                os.write(self._requests, sha256(seed.encode()).digest())

    def _look(self) -> None:
        """Also limit the folder. At the level sealed the kernel does that, and the folder looks empty from here."""
        files, size = folder_use(self._folder)
        if files > FOLDER_FILES:
            self.end()
            raise RunFailed.of(
                "TooManyFiles",
                "the lab made too many files, or a folder that raftkit cannot read",
                expected=f"at most {FOLDER_FILES:,} files and folders",
                observed="more than that, as far as raftkit can count them",
                advice="write one log file for each server, or print to stdout",
                verdict=Verdict.CRASHED,
            )
        if size > FOLDER_BYTES:
            stop_writes(self._pid, self._folder)
        super()._look()

    # -- ends ----------------------------------------------------------------

    def _read_remains(self) -> CrashOutput:
        self._crash_dump = read_dump(self._pipes.output, self._root)
        if self._is_instrumented:
            self.last_records = read_records(self._pipes.faults.fileno())
        remove_folder(self._folder)
        return self._crash_dump.words

    def _gone(self) -> RunFailed:
        self._wait_for_end(DUMP_SECONDS)  # by itself, so that its status is its own
        self.end()
        code = -signal.SIGKILL if self._status is None else os.waitstatus_to_exitcode(self._status)
        return _crash_dump.died(code, self._crash_dump, self._limits)

    def _dump(self) -> None:
        with contextlib.suppress(OSError):  # it may have ended just now
            kill_running_thread(self._pid, signal.SIGQUIT)
        self._wait_for_end(DUMP_SECONDS)

    def _ended_by(self, strike: str, grown_bytes: int) -> RunFailed:
        if strike != "idle":
            return super()._ended_by(strike, grown_bytes)
        self.end()
        return _crash_dump.looped(self._crash_dump, self._limits)


def _time_zone() -> dict[str, str]:
    """Name the machine's time zone: /etc is hidden, and a lab may print local times."""
    return {} if "TZ" in os.environ else {"TZ": os.path.realpath("/etc/localtime")}
