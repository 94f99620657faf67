"""Watches one failure of each group, when a stress run has ended."""

from contextlib import closing, suppress

from raftkit.batch.cores_and_signals import cores
from raftkit.batch.pool import LocalPool
from raftkit.batch.progress import RunProgress
from raftkit.batch.summary import GROUPS_IN_SUMMARY
from raftkit.past_runs.history import SavedRun
from raftkit.past_runs.watch_saved import find_unwatched
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.watch_limits import WATCH_SECONDS


def watch_groups(progress: RunProgress, jobs: int | None) -> None:
    """Watch the first kept failure of each group in the summary."""
    groups = progress.tally.groups[:GROUPS_IN_SUMMARY]
    watch_folders(progress, [entry.folder for group in groups for entry in group.kept[:1]], jobs)


def watch_folders(progress: RunProgress, folders: list[str], jobs: int | None) -> None:
    """Watch the failures in these folders of a run, on this machine. Ctrl-C skips the rest."""
    jobs = min(jobs or cores(), cores())
    watches = [watch for folder in folders if (watch := find_unwatched(SavedRun(progress.folder, folder)))]
    with suppress(KeyboardInterrupt), closing(LocalPool(jobs, RunnerClient)) as pool:
        for _ in pool.each(watches, lambda child, watch: watch.make(child, WATCH_SECONDS)):
            pass
