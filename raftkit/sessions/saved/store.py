"""``.raftkit/runs``: a folder a run, with its results, and with the traces of what failed.

::

    .raftkit/runs/20260301T101500Z-7-4711/{run.json,untraced.json}
    .raftkit/runs/20260301T101500Z-7-4711/TestReElection2A-7/{trace.jsonl,result.json}
    .raftkit/runs/20260301T101200Z-1-4690 -> ../../mine      after -o mine
    .raftkit/runs/last -> 20260301T101500Z-7-4711

It is a convenience: when it cannot be written, the run goes on without it.
"""

from __future__ import annotations

import contextlib
import os
import shutil
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.model import Result
from raftkit.report.ending import RunVerdict
from raftkit.sessions.saved.history import RUN_NAME, STRESS_FILE, SavedRun, past_runs
from raftkit.support.output_files import STATES, TRACE, free_path, may_replace
from raftkit.support.paths import RUNS, new_run_folder, second_trace_file, states_file

# -- Removes old runs


@dataclass(frozen=True, slots=True, kw_only=True)
class Pruned:
    """What was done.

    Attributes:
        removed: How many runs are gone,
        bytes: and how much they held.
        kept: How many are left.
        refused: Why others could not be removed, one sentence each.
    """

    removed: int
    bytes: int
    kept: int
    refused: list[str]


def prune_runs(keep: int) -> Pruned:
    """Remove all runs but the newest, and those that are still under way."""
    found = past_runs()
    removed, size, refused = 0, 0, []
    for run in found[keep:]:
        if is_under_way(run):
            continue
        held = 0 if run.path.is_symlink() else _size(run.path)
        try:
            _remove(run.path)
        except OSError as error:
            refused.append(f"{run.path} could not be removed: {error.strerror}")
        else:
            removed, size = removed + 1, size + held
    _drop_dangling(RUNS / LAST)
    return Pruned(removed=removed, bytes=size, kept=len(found) - removed, refused=refused)


def is_under_way(run: SavedRun) -> bool:
    """Whether the process that makes this run is still there."""
    if run.report is not None and run.report.verdict != RunVerdict.INCOMPLETE:
        return False
    name = RUN_NAME.fullmatch(run.id)
    pid = (run.report.pid if run.report else 0) or (int(name["pid"]) if name else 0)
    if pid <= 0:
        return False
    try:
        os.kill(pid, 0)
    except (ProcessLookupError, OverflowError):
        return False
    except OSError:  # it belongs to another user
        pass
    return True


def _remove(run: Path) -> None:
    """A folder that the user has named with ``-o`` only leaves the list."""
    if run.is_symlink():
        run.unlink()
    else:
        shutil.rmtree(run)


def _size(path: Path) -> int:
    return sum(
        os.lstat(os.path.join(folder, file)).st_size for folder, _, files in os.walk(path) for file in files
    )


def _drop_dangling(link: Path) -> None:
    if link.is_symlink() and not link.exists():
        link.unlink(missing_ok=True)


RUNS_KEPT = 50
"""Older runs are removed when a new one begins, except for a batch that is under way."""
LAST = "last"


def hide_from_git(folder: Path) -> None:
    """Give ``.raftkit`` a ``.gitignore``, unless it has one: the user may have edited that."""
    with contextlib.suppress(OSError), open(folder / ".gitignore", "x") as file:
        file.write("*\n")


def make_run_folder(path: Path) -> None:
    """Make a run's folder below ``.raftkit/runs``, point ``last`` at it, and remove what is too old.

    Raises:
        OSError: It cannot be made.
    """
    runs = path.parent
    path.mkdir(parents=True, exist_ok=True)
    hide_from_git(runs.parent)
    _point_last_at(path)
    old = sorted(f for f in runs.iterdir() if RUN_NAME.fullmatch(f.name))
    for folder in old[:-RUNS_KEPT]:
        if not ((folder / STRESS_FILE).exists() and is_under_way(SavedRun(folder))):
            with contextlib.suppress(OSError):
                _remove(folder)


def _point_last_at(path: Path) -> None:
    """Replace the link in one step, so that there is always one."""
    temporary = path.with_name(f".{LAST}.{os.getpid()}")
    try:
        temporary.symlink_to(path.name)
        os.replace(temporary, path.with_name(LAST))
    except OSError:  # no links on this file system
        with contextlib.suppress(OSError):
            temporary.unlink()


def list_as_last(folder: Path, seed: int) -> None:
    """Make the batch in a folder the last run. One that lies elsewhere gets a link among the runs, if it can."""
    runs = RUNS.resolve()
    if folder.parent.match(str(RUNS)) or folder.parent == runs:
        _point_last_at(folder)
        return
    with contextlib.suppress(OSError):
        runs.mkdir(parents=True, exist_ok=True)
        for earlier in past_runs(runs):
            if earlier.path.resolve() == folder:
                earlier.path.unlink()
        link = new_run_folder(seed)
        link.symlink_to(os.path.relpath(folder, runs))
        make_run_folder(link)


# -- Trace files
# The trace of a failure stays; that of a pass is deleted as soon as the test has passed.


class Traces:
    """Gives each test a file for its trace, and decides afterwards whether it stays."""

    def __init__(self, run_folder: str, keep_in: Path | None) -> None:
        """``keep_in``, when given, gets the trace of every test; else ``run_folder`` those of failures."""
        self._run_folder = Path(run_folder)
        self._keep_in = keep_in
        self.warning = ""
        """Why traces are not written; empty when they are."""

    def open(self, name: str) -> str:
        """Return the file for a test's trace, or nothing when the folder cannot be written.

        ``name`` is the test's and its seed, ``TestFigure82C-7``, and no other test of the run has it.
        """
        if self._keep_in is not None:
            path = free_path(self._keep_in / f"{name}.jsonl", _may_write_trace)
        else:
            path = self._run_folder / name / "trace.jsonl"
        try:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
        except OSError as error:
            self.warning = f"traces cannot be saved: {self._keep_in or self._run_folder}: {error.strerror}"
            return ""
        return str(path)

    def settle(self, result: Result) -> Result:
        """Remove the trace of a pass, unless all are kept."""
        if self._keep_in is not None or not result.verdict.is_fine or not result.trace_file:
            return result
        path = Path(result.trace_file)
        with contextlib.suppress(OSError):
            path.unlink()
            path.parent.rmdir()
        return replace(result, trace_file="")


def _may_write_trace(path: Path) -> bool:
    """Whether neither a trace at this path nor the files that come with it would replace a file of the user's."""
    return (
        may_replace(path, TRACE)
        and may_replace(second_trace_file(path), TRACE)
        and may_replace(states_file(path), STATES)
    )
