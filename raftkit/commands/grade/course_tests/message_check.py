"""Repeats a few tests that a lab has passed with taps, to see whether its servers get their commands by messages."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import msgspec

from raftkit.commands.grade.course_tests.runs import course_mode, package_of
from raftkit.commands.grade.gradebook import TestGrade
from raftkit.contract import has_make
from raftkit.course.editions import shared_name
from raftkit.course.go.text import package_code
from raftkit.errors import ContractError, MachineFault
from raftkit.model import Clock
from raftkit.runner.gotest.build import build_tests
from raftkit.runner.gotest.labs import WITHOUT_RAFT, raft_beside
from raftkit.runner.gotest.notes import SHARED_FILE
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.select import part_of
from raftkit.runner.gotest.tracing import taps
from raftkit.runner.gotest.tracing.layout import Name, RunLayout
from raftkit.runner.gotest.tracing.taps import read_taps
from raftkit.sessions.batch.workers.task import RunTask
from raftkit.support.processes.scratch_folder import ScratchFolder
from raftkit.worlds.go import NOT_OPTIMIZED, Replacements, Survey, put_taps

TESTS_OF_A_PART = 2
"""The second is repeated only if no follower has applied a command in the first."""
QUICK_SECONDS = 0.2
"""A test that needs more processor time is repeated only if its part has no other."""
ALL_SECONDS = 1.0
"""The processor time for all repeated runs of a lab. The beginning of a run that is cut off is read, too."""


class PassedRun(msgspec.Struct, frozen=True):
    """A run to repeat."""

    test: str
    seed: int


class MessageCheck(msgspec.Struct, frozen=True, kw_only=True):
    """What the check has found in a submission.

    Attributes:
        found: Which server has applied what without a message; empty if none has.
        obstacle: Why the messages could not be checked; empty if they were, or the lab has none.
    """

    found: str = ""
    obstacle: str = ""


def runs_to_repeat(tests: Iterable[tuple[str, TestGrade]]) -> tuple[str, list[PassedRun]]:
    """Choose among the graded tests, each with its lab; return a lab, and its passed runs from the shortest on.

    All labs of a submission have the same Raft, and each would need a build. So only the first one is repeated.
    """
    passed = [
        (lab, test.name, run)
        for lab, test in tests
        if lab and shared_name(lab) not in WITHOUT_RAFT
        if (run := next((run for run in test.runs if run.has_passed), None))
    ]
    first_lab = passed[0][0] if passed else ""
    passed.sort(key=lambda each: (each[2].cpu_seconds > QUICK_SECONDS, each[2].lab_seconds))
    return first_lab, [PassedRun(name, run.seed) for lab, name, run in passed if lab == first_lab]


def check_messages(
    task: RunTask,
    runs: Sequence[PassedRun],
    hidden: tuple[str, ...],
    should_stop: Callable[[], bool],
    *,
    calm: bool,
) -> MessageCheck:
    """Make the check; ``task.implementation`` is the lab's folder in a graded copy.

    Raises:
        RunCancelled: ``should_stop`` said so.
    """
    package = package_of(task)
    raft, mode = raft_beside(package), course_mode(task.mode, calm=calm)
    if raft is None or not has_make(raft.path.parent):
        return MessageCheck()
    if any(f") {name}(" in package_code(raft.path.parent) for name in ("GobEncode", "MarshalBinary")):
        return MessageCheck(obstacle="the Raft uses a custom encoding for its messages")

    def add_taps(seen: Replacements, survey: Survey, files: list[Path]) -> None:
        put_taps(seen, survey, files, raft, records=False)

    scratch = ScratchFolder()
    try:
        built = build_tests(
            package, mode, scratch.path.resolve(), add_taps, reuse=False, flags=[NOT_OPTIMIZED]
        )
        program = GoTestProgram(built, Clock.VIRTUAL, task.limits, mode.isolate, hidden, recorded_servers="")
        return _repeat(program, runs, should_stop)
    except ContractError:
        return MessageCheck(
            obstacle="the lab does not compile with the code that raftkit adds to record messages"
        )
    except MachineFault as fault:
        return MessageCheck(obstacle=fault.message)
    finally:
        scratch.close()


def _repeat(
    program: GoTestProgram, runs: Sequence[PassedRun], should_stop: Callable[[], bool]
) -> MessageCheck:
    """Repeat a run of each part: a lab may replicate by messages, and still keep its state in memory over a crash."""
    seconds, tries = ALL_SECONDS, Counter[str]()
    for run in runs:
        part = part_of(run.test)
        if seconds <= 0 or tries[part] >= TESTS_OF_A_PART:
            continue
        limited = replace(program, limits=replace(program.limits, cpu_seconds=seconds))
        with TemporaryDirectory(
            prefix="run-", dir=program.path.parent, ignore_cleanup_errors=True
        ) as scratch:
            seconds -= limited.run_test(run.test, run.seed, Path(scratch), should_stop).cpu_seconds
            try:
                commands = UnsentCommands(read_taps(Path(scratch, SHARED_FILE)))
            except (
                msgspec.DecodeError,
                LookupError,
                RecursionError,
                TypeError,
            ):  # the lab can write the taps
                return MessageCheck(obstacle=f"the record of its messages in {run.test} is damaged")
        if commands.first:
            return MessageCheck(found=f"in {run.test} with seed {run.seed}, {commands.first}")
        tries[part] += TESTS_OF_A_PART if commands.judged else 1
    return MessageCheck()


# This part finds a server that applies a command which it cannot know, unless it shares memory with another server.
#
# A server learns a command from a ``Start`` that it accepts, from a message, or from what it has saved before a crash.
# Every doubt counts for the lab: a message has brought a command as soon as it is sent, and one that cannot be read has
# brought all.

_WORDS = re.compile(r"[A-Za-z ]{0,20}")
"""A text such as ``ErrWrongLeader``. Any other text may be an encoded command."""
_UNREADABLE = object()


@dataclass
class _Knowledge:
    """The numbers and texts that have reached a server."""

    values: set[object] = field(default_factory=set)

    def has(self, values: set[object]) -> bool:
        return _UNREADABLE in self.values or values <= self.values


class UnsentCommands:
    """Reads the taps of one run.

    Attributes:
        judged: How often a server has applied a command that was given to another one.
        first: The first of these that nothing has brought, in words; empty if there is none.
    """

    def __init__(self, run: Sequence[taps.Tap]) -> None:
        self.judged, self.first = 0, ""
        self._layout = RunLayout(run)
        self._known: defaultdict[Name, _Knowledge] = defaultdict(_Knowledge)
        self._of_all = _Knowledge()  # from messages whose receiver is not known
        self._forgetful: set[Name] = set()
        self._calls: dict[int, tuple[taps.Sent, set[object]]] = {}
        self._started: defaultdict[bytes, set[Name | None]] = defaultdict(set)
        self._in_commands: set[object] = set()
        for tap in run:  # first, since a server may apply a command before its Start returns
            if type(tap) is taps.StartReturned and tap.accepted:
                self._started[msgspec.msgpack.encode(tap.command)].add(self._name(tap.server))
                self._in_commands.update(_values(tap.command))
        if any(type(tap) is taps.Configured for tap in run):  # else the taps do not know this network
            for position, tap in enumerate(run):
                self._take(position, tap)

    def _take(self, position: int, tap: taps.Tap) -> None:
        match tap:
            case taps.Making(state_bytes=0, snapshot_bytes=0) if name := self._name(tap.server):
                if self._known.pop(name, None):
                    self._forgetful.add(name)
            case taps.Sent():
                self._calls[tap.call] = tap, (values := self._contents(tap.args))
                self._give(self._layout.targets.get(self._layout.links[position]), values)
            case taps.Delivered() if tap.call in self._calls and (name := self._name(tap.server)):
                self._give(name, self._calls[tap.call][1])  # it may have restarted meanwhile
            case taps.Replied() if tap.call in self._calls:
                sent = self._calls[tap.call][0]
                is_for_clerk = sent.server < 0 and sent.operation != 0
                if not is_for_clerk:
                    self._give(self._name(sent.server), self._contents(tap.reply))
            case taps.TookCommand() if name := self._name(tap.server):
                self._judge(name, tap)

    def _judge(self, name: Name, tap: taps.TookCommand) -> None:
        started_at = self._started.get(msgspec.msgpack.encode(tap.command))
        if not started_at or name in started_at:
            return  # a Raft may add commands of its own, such as a no-op
        self.judged += 1
        # A message need not have the fields that are zero.
        values = {value for value in _values(tap.command) if value and value is not _UNREADABLE}
        if not (self.first or self._known[name].has(values) or self._of_all.has(values)):
            since = " since it restarted with no persisted state" if name in self._forgetful else ""
            server = self._layout.instances[tap.server].group.index(name)
            applied = f"server {server} applied the command at index {tap.index}"
            self.first = f"{applied}, although it had not received that command{since}"

    def _name(self, server: int) -> Name | None:
        return self._layout.instances[server].name if server in self._layout.instances else None

    def _give(self, name: Name | None, values: set[object]) -> None:
        (self._known[name] if name else self._of_all).values |= values

    def _contents(self, message: msgspec.Raw) -> set[object]:
        values = set(_values(msgspec.msgpack.decode(message)))
        texts = (each for each in values - self._in_commands if isinstance(each, str | bytes))
        may_be_encoded = any(
            each and (isinstance(each, bytes) or not _WORDS.fullmatch(each)) for each in texts
        )
        return values | {_UNREADABLE} if may_be_encoded else values


def _values(data: Any) -> Iterator[object]:
    """Yield the numbers and texts in a message or a command."""
    if data == {}:
        yield _UNREADABLE  # a struct with private fields only, which encodes itself
    elif isinstance(data, dict | list):
        for each in data.values() if isinstance(data, dict) else data:
            yield from _values(each)
    else:
        yield data
