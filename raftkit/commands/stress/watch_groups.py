"""Watches one failure of each group, when a stress run has ended."""

from contextlib import closing

from raftkit.runner.child.client import RunnerClient
from raftkit.runner.watch_limits import WATCH_SECONDS
from raftkit.runs.after_verdict import SEARCH_FOR_CAUSES, after_verdict
from raftkit.runs.batch.cores_and_signals import cores
from raftkit.runs.batch.defects import GROUPS_IN_SUMMARY
from raftkit.runs.batch.pool import LocalPool
from raftkit.runs.batch.progress import RunProgress
from raftkit.runs.past.history import SavedRun
from raftkit.runs.past.watch_saved import find_unwatched


def watch_groups(progress: RunProgress, jobs: int | None) -> None:
    """Watch the first kept failure of each group in the summary."""
    progress.write_run(progress.verdict)
    groups = progress.tally.groups[:GROUPS_IN_SUMMARY]
    watch_folders(progress, [entry.folder for group in groups for entry in group.kept[:1]], jobs)


def watch_folders(progress: RunProgress, folders: list[str], jobs: int | None) -> None:
    """Watch the failures in these folders of a run, on this machine. Ctrl-C skips the rest."""
    jobs = min(jobs or cores(), cores())
    with after_verdict(SEARCH_FOR_CAUSES, progress.warn), closing(LocalPool(jobs, RunnerClient)) as pool:
        watches = [
            watch for folder in folders if (watch := find_unwatched(SavedRun(progress.folder, folder)))
        ]
        for _ in pool.each(watches, lambda child, watch: watch.make(child, WATCH_SECONDS)):
            pass
