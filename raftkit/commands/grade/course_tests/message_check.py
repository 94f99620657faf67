"""Repeats a few tests that a lab has passed with taps, to see whether its servers get their commands by messages."""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec

from raftkit.commands.grade.course_tests.runs import course_mode, package_of
from raftkit.commands.grade.course_tests.unsent_commands import UnsentCommands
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
