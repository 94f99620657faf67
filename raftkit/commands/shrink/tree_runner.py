"""Runs suites that are trees, several at a time."""

import itertools
from collections.abc import Callable
from dataclasses import replace

from raftkit.commands.shrink.size import servers_of
from raftkit.commands.shrink.suite_tree import Tree, suite_text, test_path
from raftkit.model import Result
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunCancelled, RunnerClient
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.support.processes.scratch_folder import ScratchFolder


class TreeRunner(LocalPool[RunnerClient]):
    """Runs suites of one test.

    Args:
        should_stop: Asked ten times a second.
    """

    def __init__(self, jobs: int, should_stop: Callable[[], bool]) -> None:
        super().__init__(jobs, RunnerClient, should_stop)
        self.runs = 0
        """Runs that have begun."""
        self._numbers = itertools.count(1)
        self._scratch = ScratchFolder()
        self.folder = self._scratch.path
        """For files that are needed only while runs are made."""

    def close(self) -> None:
        """End all that still runs."""
        super().close()
        self._scratch.close()

    def run(self, tree: Tree, request: RunRequest) -> Result:
        """Run a suite, in one of the pool's threads; suite and test of the request are the tree's.

        Raises:
            RunCancelled: ``should_stop`` said so.
            ContractError: The implementation cannot be plugged in.
        """
        if self.should_stop():
            raise RunCancelled
        self.runs = number = next(self._numbers)
        path = self.folder / f"{number}.yaml"
        path.write_text(suite_text(tree), encoding="utf-8")
        test = str(test_path(tree)[1])
        about = RunInfo(servers=servers_of(tree))
        try:
            return self.worker.run(replace(request, suite=str(path), test=test), about)
        finally:
            path.unlink()
