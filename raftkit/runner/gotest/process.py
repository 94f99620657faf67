"""One test in a process of its own: started as a child or in the sandbox, watched, and ended with its group."""

import contextlib
import os
import select
import signal
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import IO, Self

from raftkit.course.go.course_files import DAEMONS
from raftkit.course.go.text import TEST_DATA
from raftkit.model import SECOND, BehaviourWarning, Clock, Limits
from raftkit.model.harshness import Harshness
from raftkit.model.injected_pauses import LastPause
from raftkit.runner.child.client import RunCancelled, never_cancel
from raftkit.runner.child.watchdog import SharedWatchdog
from raftkit.runner.gotest.build import BuiltProgram
from raftkit.runner.gotest.notes import CLOCK_BYTES, SHARED_FILE, TAP_BYTES, TAPS_AT, Note, read_notes
from raftkit.support.processes.group import GroupLeader, end_group, has_ended
from raftkit.worlds.go import (
    FIELDS_OF_ALL,
    NO_SERVERS,
    RECORDED_SERVERS,
    RESERVED_BYTES,
    make_working_folder,
    runtime_settings,
)
from raftkit.worlds.messages import SourceLoaded
from raftkit.worlds.sandbox import (
    ADDRESS_FACTOR,
    FOLDER_BYTES,
    FOLDER_FILES,
    Command,
    CommandProcess,
    SpawnRequest,
    folder_use,
    kill_running_thread,
    remove_folder,
    sample_of,
)

LONGEST_OUTPUT = 1 << 30
"""Bytes. An implementation that logs everything has been seen to print 300 MB in one test."""
SHARED = "RAFTKIT_SHARED"
"""Names the descriptor of the file with the clock and the notes."""
LOOK_SECONDS = 0.1
DUMP_SECONDS = 2.0
"""How long a process that is to end may take to write down its stacks."""
EPOCH_NS = 1_257_894_000 * SECOND
"""When Go's fake time begins."""
OVERTIME_SECONDS = 10.0
"""In real time, how long after its limit a test may take to say that it was reached."""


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


@dataclass(frozen=True, slots=True, kw_only=True)
class ProcessResult:
    """How a process ended.

    Attributes:
        code: Its exit code, negative for a signal.
        strike: What ended it: ``idle``, ``cpu``, ``memory``, ``starved``, ``output``, ``files`` or ``time``;
            empty for its own end.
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
class HarshConditions:
    """How a run is made hard.

    Attributes:
        last_pause: Where the pauses end, in a run that looks for the pause that mattered.
    """

    kind: Harshness
    last_pause: LastPause | None = None


@dataclass(frozen=True, slots=True)
class GoTestProgram:
    """A package's tests, built, with the limits and the conditions of a run.

    Attributes:
        hidden: Folders that an isolated run must not see, even if they lie among Python's or the system's.
        recorded_servers: For a program with taps, the servers whose statements it records; see ``RECORDED_SERVERS``.
        stop_ns: When to end a test, in place of its limit.
        deadline_ns: When the tester gives up on an agreement, in place of its own deadline.
        harsh: None for a plain run.
        behaviour_warnings: What would keep ``go test`` from running these tests.
        tapped: The same tests with the taps that the oracles need, if they are built.
        sources: The files of Raft that this twin can record.
        why_untapped: Why there is no such twin, although one was wanted.
        skipped_checks: The checks that cannot run for that reason.
    """

    built: BuiltProgram
    clock: Clock
    limits: Limits
    isolate: bool = False
    hidden: tuple[str, ...] = ()
    recorded_servers: str | None = None
    stop_ns: int | None = None
    deadline_ns: int | None = None
    harsh: HarshConditions | None = None
    behaviour_warnings: tuple[BehaviourWarning, ...] = ()
    tapped: BuiltProgram | None = None
    sources: tuple[SourceLoaded, ...] = ()
    why_untapped: str = ""
    skipped_checks: frozenset[str] = frozenset()

    @property
    def path(self) -> Path:
        return self.built.path

    @property
    def records_fields(self) -> bool:
        return self.recorded_servers == FIELDS_OF_ALL

    def under(self, condition: Harshness | None) -> Self:
        """Return the program for a run with this harsh condition, or with none."""
        return replace(self, harsh=None if condition is None else HarshConditions(condition))

    def with_last_pause(self, last_pause: LastPause) -> Self:
        """Return the program for the same harsh run, up to one of its pauses."""
        assert self.harsh is not None
        return replace(self, harsh=replace(self.harsh, last_pause=last_pause))

    def with_taps(self, *, records_fields: bool = False) -> Self:
        """Return the twin that records what the oracles read, and perhaps the fields."""
        assert self.tapped is not None
        recorded_servers = FIELDS_OF_ALL if records_fields else NO_SERVERS
        return replace(self, built=self.tapped, recorded_servers=recorded_servers)

    def virtual_settings(self) -> dict[str, str]:
        """Return the environment variables of a run in virtual time."""
        settings = runtime_settings(Clock.VIRTUAL, self.limits)
        settings |= {"TZ": "UTC", "RAFTKIT_PAUSES": "", "RAFTKIT_LAST_PAUSE": ""}
        if self.harsh is not None:
            settings["RAFTKIT_PAUSES"] = self.harsh.kind.value
            settings["RAFTKIT_LAST_PAUSE"] = " ".join(map(str, self.harsh.last_pause or ()))
        settings["RAFTKIT_DEADLINE"] = str(self.deadline_ns or 0)
        return settings

    def scratch_folder(self) -> TemporaryDirectory[str]:
        """Return a folder for one run, beside the program. ``single_run.py`` knows its name."""
        return TemporaryDirectory(prefix="run-", dir=self.path.parent, ignore_cleanup_errors=True)

    def run_test(
        self, test: str, seed: int, folder: Path, should_stop: Callable[[], bool] = never_cancel
    ) -> ProcessResult:
        """Run one test; see :meth:`run`."""
        return self.run(self.arguments_for(test), f"{seed}/{test}", folder, should_stop)

    def arguments_for(self, test: str) -> list[str]:
        """Return the arguments that make the program run one test."""
        return [
            f"-test.run=^{test}$",
            "-test.v=test2json",
            f"-test.timeout={self.stop_ns or self.limits.test_ns}ns",
            "-test.paniconexit0",
        ]

    def run(
        self,
        arguments: list[str],
        chance: str,
        folder: Path,
        should_stop: Callable[[], bool] = never_cancel,
    ) -> ProcessResult:
        """Run the program until it ends, or exceeds a limit.

        Args:
            arguments: For Go's testing.
            chance: Names the random numbers of its runtime, in virtual time.
            folder: An empty folder for its output, its working folder and its temporary files.

        Raises:
            RunCancelled: ``should_stop`` has returned True.
        """
        output, is_virtual = folder / "output", self.clock is Clock.VIRTUAL
        with open(folder / SHARED_FILE, "w+b", 0) as shared, open(output, "a+b") as printed:
            shared.write(bytes(TAPS_AT))  # a hole would end the process on a full disk
            virtual = self.virtual_settings()
            if self.recorded_servers is not None:
                shared.truncate(TAPS_AT + TAP_BYTES)
                virtual[RECORDED_SERVERS] = self.recorded_servers
            launch = Launch(
                program=self.path,
                arguments=arguments,
                settings=virtual if is_virtual else {"GOTRACEBACK": "all"},
                given=sha256(chance.encode()).digest() if is_virtual else b"",
                folder=folder,
                place=self._place(folder),
                printed=printed,
                shared=shared,
            )
            # Before the start: a busy machine may run the test before that returns.
            began = time.monotonic()
            test = IsolatedTest(launch, self.limits, self.hidden) if self.isolate else ChildTest(launch)
            try:
                if strike := self._supervise(test, launch, should_stop):
                    _ask_for_stacks(test)
            finally:
                wall = time.monotonic() - began
                code, cpu_seconds = test.finish()
            return ProcessResult(
                code=code,
                strike=strike,
                output=output,
                lab_ns=_lab_ns(shared.fileno()) if is_virtual else round(wall * SECOND),
                wall_seconds=wall,
                cpu_seconds=cpu_seconds,
                notes=read_notes(shared.fileno()),
            )

    def _supervise(
        self, test: ChildTest | IsolatedTest, launch: Launch, should_stop: Callable[[], bool]
    ) -> str:
        """Wait for a process to end; return the limit that it exceeds before that, if any."""
        began = looked = time.monotonic()
        watchdog, seen_ns = SharedWatchdog(self.limits, {}, began, None), 0  # all that it uses is the test's
        while not test.ends_within(LOOK_SECONDS):
            if should_stop():
                raise RunCancelled
            if (now := time.monotonic()) - looked < LOOK_SECONDS:
                continue
            looked, sample = now, sample_of(test.pid)
            if os.fstat(launch.printed.fileno()).st_size > LONGEST_OUTPUT:
                return "output"
            if test.has_full_folder:
                return "files"
            if self.clock is not Clock.VIRTUAL:
                if now - began > self.limits.test_ns / SECOND + OVERTIME_SECONDS:
                    return "time"
                watchdog.beat(now, sample)  # it may sleep for as long as it likes
            elif (lab_ns := _lab_ns(launch.shared.fileno())) != seen_ns:
                seen_ns = lab_ns
                watchdog.beat(now, sample)
            if strike := watchdog.look(now, sample):
                return str(strike.value)
        return ""

    def _place(self, folder: Path) -> Path:
        """Make the folder in which a test runs. The tester of 2026 needs ``src`` in its path."""
        place = make_working_folder(folder / "src", self.built.files)
        if (servers := self.path.parent / DAEMONS).is_dir():
            (place.parent / DAEMONS).symlink_to(servers)
        if (data := self.path.with_name(TEST_DATA)).is_dir():
            (place / TEST_DATA).symlink_to(data)
        return place


def _lab_ns(shared: int) -> int:
    return max(0, int.from_bytes(os.pread(shared, CLOCK_BYTES, 0), "little") - EPOCH_NS)


def _ask_for_stacks(test: ChildTest | IsolatedTest) -> None:
    with contextlib.suppress(OSError):  # it may have ended just now
        kill_running_thread(test.pid, signal.SIGQUIT)
    deadline = time.monotonic() + DUMP_SECONDS
    while not test.ends_within(LOOK_SECONDS) and time.monotonic() < deadline:
        pass
