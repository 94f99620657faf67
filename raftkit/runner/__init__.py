"""Runs one test with one seed, and returns its result.

This folder is the run itself; begin with ``run_test``. ``child`` is the process in which it happens, and ``side_runs``
has the short runs beside it. Importing this package is cheap: only the child loads the kernel and the suites.
"""

from raftkit.runner.request import LogEvent, RunRequest

__all__ = ["LogEvent", "RunRequest"]
