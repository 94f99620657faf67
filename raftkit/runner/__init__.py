"""Runs one test with one seed, and returns its result.

This folder is the run itself; begin with ``run_test``. ``child`` is the process in which it happens, and ``side_runs``
has the short runs beside it. Importing this package is cheap: only the child loads the kernel and the suites.

``tested_source.py`` says which files count as the tested source. It asks ``python_imports.py`` and
``raftkit/worlds/go/_source.py``.
"""

from raftkit.runner.request import LogEvent, RunRequest

__all__ = ["LogEvent", "RunRequest"]
