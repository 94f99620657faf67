"""Which failures of a harsh run prove a bug by themselves. ``deciding_run.py`` weighs the others.

These are a wrong value that the tester sees, a panic of Go's runtime, a data race, and a deadlock. With slower
messages alone, any panic in the lab's code counts.

A run counts as stuck only if its trace shows it: there is no leader, a server does not apply what its leader has, or
a clerk gets no answer although its command was applied. Each seed also runs without pauses, so that tests still count
RPCs and measure speed.
"""

import re
from pathlib import Path

from raftkit.course.complaints import is_wrong_at_any_pace
from raftkit.course.go.course_files import is_course_file
from raftkit.model import Failure, Verdict
from raftkit.model.harshness import Harshness
from raftkit.model.injected_pauses import INCONCLUSIVE
from raftkit.runner.explaining.safety_violations import is_runtime_panic
from raftkit.runner.gotest.go_test_output import GoTestOutput
from raftkit.runner.gotest.goroutines import read_stacks
from raftkit.runner.gotest.verdict import Ending
from raftkit.worlds.go import own_goroutines
from raftkit.worlds.go.race_report import KIND as DATA_RACE

_WAITS = re.compile(r"(?P<state>(?!sleep|runnable|running)[^,]*)")
_WAITS_LONG = re.compile(r"(?P<state>[^,]*), \d+ minutes")


def excused(failure: Failure, cause: Harshness) -> Ending:
    """Return the ending of a run whose failure may be due to its harsh condition alone."""
    summary = f"{cause.words} can cause this in a correct lab: {failure.summary}"
    inconclusive = Failure(kind=INCONCLUSIVE, summary=summary, variant=failure.summary)
    return Ending(Verdict.NOT_APPLICABLE, inconclusive)


def proves_bug(
    failure: Failure, output: GoTestOutput, root: Path, condition: Harshness = Harshness.INJECTED_PAUSES
) -> bool:
    """Whether no correct lab fails like this under a harsh condition."""
    match failure.kind:
        case "TestFailed":
            return is_wrong_at_any_pace(failure)
        case "Panic" | "FatalError":
            # A tester panics by itself if it finds no leader, and uses -1 as an index.
            is_in_lab = any(stack.frames[0].is_students for stack in read_stacks(output.dump, root)[:1])
            # A panic of the lab may only say that a goroutine was held. But no Raft may give up over 5 ms.
            return is_in_lab and (is_runtime_panic(failure) or condition is Harshness.SLOW_MESSAGES)
        case "TestLimitExceeded":
            return _has_deadlock(output.dump, root)
    return failure.kind == DATA_RACE


def may_be_deadlocked(output: GoTestOutput, root: Path) -> bool:
    """Whether a run that was cut short waits as in a deadlock. Only a longer run can prove one."""
    return _has_deadlock(output.dump, root, _WAITS)


def _has_deadlock(dump: str, root: Path, waiting: re.Pattern[str] = _WAITS_LONG) -> bool:
    """Whether a call that the test waits for has been stuck at one statement, by default for a minute.

    The goroutines that a killed server leaves behind do not count. Nor does a service's handler that waits on a
    channel: the lab allows it to wait for ever once its server has lost an election.
    """
    for goroutine in own_goroutines(dump, root):
        waits = waiting.match(goroutine.state)
        calls = [name for name, place in goroutine.frames if _is_students(place, root)]
        creator, created_at = goroutine.frames[-1]
        if not waits or not _is_students(goroutine.frames[0][1], root) or _is_students(created_at, root):
            continue
        wants_lock = "Mutex" in waits["state"]
        if "labrpc" in creator:
            is_awaited = f"goroutine {creator.rpartition(' ')[2]} [" in dump
            if wants_lock and is_awaited:
                return True
        elif wants_lock or "(*Raft)" in calls[-1]:
            return True
    return False


def _is_students(place: str, root: Path) -> bool:
    return not is_course_file(place.removeprefix(f"{root}/").rpartition(":")[0])
