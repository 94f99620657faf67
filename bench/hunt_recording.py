"""Run a command of raftkit for a given CPU time, builds apart, and note when its output grew."""

import os
import signal
import subprocess
import time
from collections import defaultdict
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec
import psutil
from cost import adopt_orphans

SECONDS_BETWEEN_LOOKS = 0.2
CPU_SECONDS_TO_END = 60
"""A command that uses more than this after Ctrl-C is killed."""


class Moment(msgspec.Struct, frozen=True, array_like=True):
    """How much a command had written after some CPU time."""

    cpu_seconds: float
    screen_bytes: int
    journal_bytes: int


class Recording(msgspec.Struct, frozen=True):
    """The course of one command. Only ``build_seconds`` includes the time of builds.

    Attributes:
        interrupted_at: The CPU time at Ctrl-C, or None if the command ended before.
    """

    moments: list[Moment]
    cpu_seconds: float
    build_seconds: float
    interrupted_at: float | None
    exit_code: int


class CpuClock:
    """The CPU time of the caller's descendants from now on. A build is a process `go`, with all below it."""

    def __init__(self) -> None:
        adopt_orphans()
        self._caller = psutil.Process()
        self._builds: dict[psutil.Process, float] = {}
        self._before = self._of_ended_children()

    @property
    def build_seconds(self) -> float:
        return sum(self._builds.values())

    def read(self) -> float:
        """Return the time without builds. Of a build that has ended, only the time at the last reading is known."""
        total = self._of_ended_children() - self._before
        build_of: dict[int, psutil.Process] = {}
        running_builds: defaultdict[psutil.Process, float] = defaultdict(float)
        # Parents come first. So a child that ends meanwhile is missed once, and never counted twice.
        for process in self._caller.children(recursive=True):
            with suppress(psutil.NoSuchProcess), process.oneshot():
                seconds = sum(process.cpu_times()[:4])
                total += seconds
                if process.ppid() in build_of or process.name() == "go":
                    build_of[process.pid] = build_of.get(process.ppid(), process)
                    running_builds[build_of[process.pid]] += seconds
        for build, seconds in running_builds.items():
            self._builds[build] = max(seconds, self._builds.get(build, 0.0))
        return round(total - self.build_seconds, 2)

    def _of_ended_children(self) -> float:
        times = self._caller.cpu_times()
        return times.children_user + times.children_system


def record(
    command: Sequence[str], folder: Path, cpu_seconds: float, screen: Path, journal: Path
) -> Recording:
    """Run a command in a folder, and press Ctrl-C after ``cpu_seconds``. The caller must have no other children."""
    clock = CpuClock()
    moments = [Moment(0.0, 0, 0)]
    interrupted_at = None
    process = _start(command, folder, screen)
    try:
        while True:
            time.sleep(SECONDS_BETWEEN_LOOKS)
            has_ended = process.poll() is not None
            sizes = (_size(screen), _size(journal))
            now = max(clock.read(), moments[-1].cpu_seconds)
            if sizes != (moments[-1].screen_bytes, moments[-1].journal_bytes):
                moments.append(Moment(now, *sizes))
            if has_ended:
                return Recording(
                    moments, now, round(clock.build_seconds, 2), interrupted_at, process.returncode
                )
            if now >= cpu_seconds and interrupted_at is None:
                interrupted_at = now
                os.killpg(process.pid, signal.SIGINT)  # a terminal signals the whole group, too
            if now >= cpu_seconds + CPU_SECONDS_TO_END:
                process.kill()
    finally:
        _end_descendants()


def _start(command: Sequence[str], folder: Path, screen: Path) -> "subprocess.Popen[bytes]":
    def heed_ctrl_c() -> None:
        """A shell starts a job in the background with that signal ignored, and its children inherit this."""
        signal.signal(signal.SIGINT, signal.SIG_DFL)

    with screen.open("wb") as output:
        return subprocess.Popen(
            command,
            cwd=folder,
            env={**os.environ, "PYTHONUNBUFFERED": "1"},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            start_new_session=True,
            preexec_fn=heed_ctrl_c,
        )


def _size(file: Path) -> int:
    return file.stat().st_size if file.exists() else 0


def _end_descendants() -> None:
    """What a command has left behind would count towards the next one."""
    descendants = psutil.Process().children(recursive=True)
    for process in descendants:
        with suppress(psutil.NoSuchProcess):
            process.kill()
    psutil.wait_procs(descendants)
