"""One test in a process of its own: started, looked at now and then, ended with its group."""

import contextlib
import os
import resource
import select
import signal
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path

from raftkit.commands.gotest.build import DAEMONS
from raftkit.commands.gotest.notes import NOTES_BYTES, Note, read_notes
from raftkit.model import SECOND, Clock, Limits
from raftkit.runner.child.client import RunCancelled, never_cancel
from raftkit.runner.isolation import SharedWatchdog
from raftkit.support.processes.group import GroupLeader, end_group, has_ended, wait_for_end
from raftkit.worlds.go import environment
from raftkit.worlds.sandbox import die_with_parent, kill_running_thread, sample_of

LOOK_SECONDS = 0.1
_HAS_PIDFD = hasattr(os, "pidfd_open")
WAIT_SECONDS = LOOK_SECONDS if _HAS_PIDFD else LOOK_SECONDS / 10
"""Without a pidfd, the end of a process does not end the wait."""
DUMP_SECONDS = 2.0
"""How long a process that is to end may take to write down its stacks."""
LONGEST_OUTPUT = 1 << 30
"""Bytes. An implementation that logs everything has been seen to print 300 MB in one test."""
EPOCH_NS = 1_257_894_000 * SECOND
"""When Go's fake time begins."""
OVERTIME_SECONDS = 10.0
"""In real time, how long after its limit a test may take to say that it was reached."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ProcessResult:
    """How a process ended.

    Attributes:
        code: Its exit code, negative for a signal.
        strike: What ended it: ``idle``, ``cpu``, ``memory``, ``starved``, ``output`` or ``time``; empty for
            its own end.
        output: The file with all that it printed; untrusted.
        lab_ns: How long it took on its own clock.
        cpu_seconds: Processor time of it and its children.
        notes: What it has told raftkit, by kinds.
    """

    code: int
    strike: str
    output: Path
    lab_ns: int
    wall_seconds: float
    cpu_seconds: float
    notes: dict[str, list[str]] = field(default_factory=dict)

    def note(self, kind: Note) -> str:
        """The first note of a kind; empty if there is none."""
        return self.notes.get(kind, [""])[0]

    @property
    def has_stacks(self) -> bool:
        """Whether Go may have printed the goroutines: it was asked to, or it has exited with 2, as after a panic."""
        return bool(self.strike) or self.code == 2


@dataclass(frozen=True, slots=True)
class GoTestProgram:
    """A package's tests, built, and the limits of each run."""

    path: Path
    clock: Clock
    limits: Limits

    def run_test(
        self, test: str, seed: int, folder: Path, should_stop: Callable[[], bool] = never_cancel
    ) -> ProcessResult:
        """Run one test; see :meth:`run`."""
        arguments = [
            f"-test.run=^{test}$",
            "-test.v=test2json",
            f"-test.timeout={self.limits.test_ns // SECOND}s",
            "-test.paniconexit0",
        ]
        return self.run(arguments, f"{seed}/{test}", folder, should_stop)

    def run(
        self, arguments: list[str], chance: str, folder: Path, should_stop: Callable[[], bool] = never_cancel
    ) -> ProcessResult:
        """Run the program until it ends, or exceeds a limit.

        Args:
            arguments: For Go's testing.
            chance: Names the random numbers of its runtime, in virtual time.
            folder: An empty folder for its output, its working folder and its temporary files.

        Raises:
            RunCancelled: ``should_stop`` has returned True.
        """
        output = folder / "output"
        with (
            open(folder / "clock", "w+b") as clock,
            open(folder / "notes", "w+b", 0) as notes,
            open(output, "ab") as printed,
        ):
            notes.write(bytes(NOTES_BYTES))  # a hole in the file would end the process on a full disk
            clock.truncate(resource.getpagesize())
            began = (
                time.monotonic()
            )  # before the start: a busy machine may run the test before it returns here
            process = GroupLeader(
                [str(self.path), *arguments],
                stdin=subprocess.PIPE,
                stdout=printed,
                stderr=printed,
                bufsize=0,
                cwd=self._place(folder),
                env=self._environment(clock.fileno())
                | {"TMPDIR": str(folder), "RAFTKIT_NOTES": str(notes.fileno())},
                pass_fds=(clock.fileno(), notes.fileno()),
                preexec_fn=_born,
            )
            try:
                assert process.stdin is not None
                with contextlib.suppress(BrokenPipeError), process.stdin as requests:
                    if self.clock is Clock.VIRTUAL:
                        requests.write(sha256(chance.encode()).digest())
                strike = self._watch(process.pid, clock.fileno(), printed.fileno(), should_stop)
                if strike:
                    _ask_for_stacks(process.pid)
            finally:
                wall = time.monotonic() - began
                cpu_seconds = end_group(process)
            return ProcessResult(
                code=process.returncode,
                strike=strike,
                output=output,
                lab_ns=_lab_ns(clock.fileno()) if self.clock is Clock.VIRTUAL else round(wall * SECOND),
                wall_seconds=wall,
                cpu_seconds=cpu_seconds,
                notes=read_notes(notes.fileno()),
            )

    def _watch(self, pid: int, clock: int, printed: int, should_stop: Callable[[], bool]) -> str:
        """Wait for a process to end; return the limit that it exceeds before that, if any."""
        began = looked = time.monotonic()
        watchdog, seen_ns = SharedWatchdog(self.limits, {}, began, None), 0  # all that it uses is the test's
        with contextlib.ExitStack() as stack:
            ending = select.poll()
            if _HAS_PIDFD:
                ending.register(pidfd := os.pidfd_open(pid))
                stack.callback(os.close, pidfd)
            while not ending.poll(WAIT_SECONDS * 1000) and not has_ended(pid):
                if should_stop():
                    raise RunCancelled
                if (now := time.monotonic()) - looked < LOOK_SECONDS:
                    continue
                looked, sample = now, sample_of(pid)
                if os.fstat(printed).st_size > LONGEST_OUTPUT:
                    return "output"
                if self.clock is not Clock.VIRTUAL:
                    if now - began > self.limits.test_ns / SECOND + OVERTIME_SECONDS:
                        return "time"
                    watchdog.beat(now, sample)  # it may sleep for as long as it likes
                elif (lab_ns := _lab_ns(clock)) != seen_ns:
                    seen_ns = lab_ns
                    watchdog.beat(now, sample)
                if strike := watchdog.look(now, sample):
                    return str(strike.value)
        return ""

    def _place(self, folder: Path) -> Path:
        """Make the empty folder in which a test runs. The tester of 2026 needs ``src`` in its path."""
        place = folder / "src" / "package"
        place.mkdir(parents=True)
        if (servers := self.path.parent / DAEMONS).is_dir():
            (place.parent / DAEMONS).symlink_to(servers)
        return place

    def _environment(self, clock: int) -> dict[str, str]:
        """The user's, in which labs look for VERBOSE and the like, with what virtual time needs."""
        if self.clock is not Clock.VIRTUAL:
            return os.environ | {"GOTRACEBACK": "all"}
        return environment(Clock.VIRTUAL, self.limits) | {"RAFTKIT_CLOCK": str(clock), "TZ": "UTC"}


def _lab_ns(clock: int) -> int:
    return max(0, int.from_bytes(os.pread(clock, 8, 0), "little") - EPOCH_NS)


def _ask_for_stacks(pid: int) -> None:
    with contextlib.suppress(OSError):  # it may have ended just now
        kill_running_thread(pid, signal.SIGQUIT)
    wait_for_end(pid, DUMP_SECONDS)


def _born() -> None:
    """In the new process: end with the parent, and write no core dump."""
    die_with_parent(signal.SIGKILL)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
