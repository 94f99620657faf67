"""Which failures of a grading are watched, and how what was found joins their evidence. No verdict or point changes."""

from collections.abc import Iterator
from pathlib import Path

from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, Visibility
from raftkit.errors import NoSuchRun
from raftkit.model import Result
from raftkit.runner.recipe import load_failure
from raftkit.runner.watch_limits import WATCH_SECONDS, expected_seconds, has_open_blame, may_have_line
from raftkit.runs.batch.run_folder import remove_run_folder
from raftkit.runs.past.failure_folder import replace_failure
from raftkit.runs.past.history import TRACE_FILE
from raftkit.support.paths import states_file

SCRATCH = "watched"
"""The folder, inside that of a failure, for the run that repeats it."""


def runs_to_watch(grade: StudentGrade, grading: Path) -> Iterator[tuple[int, RunGrade]]:
    """Yield one kept failure of each group that the student may see in full, with the position of its test.

    It is the group's quickest one. Groups that have been watched, or would take too long, are left out. Each failure
    of a key/value service is a group of its own, because each must say whether Raft or the service has failed.
    """
    groups: dict[tuple[str, ...], list[tuple[int, RunGrade]]] = {}
    for position, test in enumerate(grade.tests):
        run = test.first_failure
        if test.sees is Visibility.ALL and run and run.trace and run.broke and run.verdict.is_failure:
            key = (test.name,) if has_open_blame(run.failure) else run.broke.key
            groups.setdefault(key, []).append((position, run))
    for runs in groups.values():
        position, run = min(runs, key=lambda each: each[1].lab_seconds)  # the same on every machine
        is_watched = states_file(grading / run.trace / TRACE_FILE).exists()
        has_line = run.failure is None or may_have_line(run.failure)
        can_watch = has_line and not is_watched and expected_seconds(run.cpu_seconds) <= WATCH_SECONDS
        if can_watch or has_open_blame(run.failure):
            yield position, run


def keep_watched(scratch: Path, result: Result | None) -> bool:
    """Add what a watched run has found to the evidence, if it has the same trace; return whether it has."""
    folder, states = scratch.parent, states_file(scratch / TRACE_FILE)
    try:
        if not (result and result.failure and (result.failure.blame or states.exists())):
            return False
        if result.trace_digest != load_failure(folder).trace_digest:
            return False
        replace_failure(folder, result.failure)
        if states.exists():
            states.replace(states_file(folder / TRACE_FILE))
        return True
    except NoSuchRun:
        return False
    finally:
        remove_run_folder(scratch)
