"""Runs one test with one seed, and returns its result.

``request.py`` names the run, with its purpose and its conditions. ``child`` is the process that takes that request.
There, ``deciding_run.py`` calls ``run_test.py`` until a try counts. The folders follow the way of that run:

- ``setup`` finds the test, and builds the world and the cluster.
- ``instruments`` take part while the steps run.
- ``judging`` decides the verdict.
- ``explaining`` hands a failure to the explainer, and ``side_runs`` has the short runs that answer its questions.
- ``repeating`` has what must be stored to make the run again.

``gotest`` does the same for a Go lab's own tests, and ``self_reported_runs`` for ``grade --audit``.

Importing this package is cheap: only the child loads the kernel and the suites.
"""

from raftkit.runner.request import LogEvent, RunRequest

__all__ = ["LogEvent", "RunRequest"]
