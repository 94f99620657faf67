"""The settings of a session: the one value that tells the controller and every worker how to run tests.

``raftkit test`` makes it in ``commands/test/options.py``, and plain pytest in ``pytest_plugin/option_values.py``.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.model import Limits, RunMode

if TYPE_CHECKING:
    from raftkit.runner.request import RunRequest


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """The user's options, parsed and checked.

    Attributes:
        implementation: The value for ``--impl`` in repeat commands, such as "raft.py".
        title: The implementation's name in pytest's header and last line.
        spec: The absolute path that the runner child loads, such as "/home/ada/lab/raft.py".
        folder: The session's folder, such as "/home/ada/lab/.raftkit/runs/20260301T101500Z-7-4711".
        limits: The limits of each run, and the total limit.
        trace_dir: The folder that keeps the trace of every run, or None to keep only those of failures.
        json: The file for the JSON report, or None.
        live_logs: Whether the implementation's log lines are printed while it runs.
        instruments_later: Whether workers skip the instrumented run that finds the line of a failure. ``raftkit test``
            then makes it after pytest has ended, once for all failures that look alike.
    """

    implementation: str
    title: str
    spec: str
    folder: Path
    limits: Limits = field(default_factory=Limits)
    trace_dir: Path | None = None
    json: Path | None = None
    live_logs: bool = False
    mode: RunMode = field(default_factory=RunMode)
    check_determinism: bool = False
    instruments_later: bool = False

    def request(self, suite: str, test: str, seed: int, trace_file: str) -> RunRequest:
        """Return the request with which a runner child runs a test. ``suite`` is an absolute path."""
        # Under pytest-xdist, projects without suites load this module too, and these imports are slow.
        from raftkit.runner.purpose import ForVerdict
        from raftkit.runner.request import RunRequest

        return RunRequest(
            suite=suite,
            test=test,
            implementation=self.spec,
            seed=seed,
            limits=self.limits,
            trace_file=trace_file,
            purpose=ForVerdict(live_logs=self.live_logs),
            mode=self.mode,
            asks_go_test=True,
        )
