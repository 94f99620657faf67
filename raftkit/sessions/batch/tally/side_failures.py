"""How the failure of a side run is repeated."""

from raftkit.model import Limits, RunMode, SideFailure
from raftkit.report.failure.side_failure import ReportedSideFailure
from raftkit.report.reported_result import repeat_command
from raftkit.sessions.options import run_options
from raftkit.sessions.saved.test_names import test_name

ANY_SEED = 1
"""A side run has a seed of its own."""


def reported_side_failure(side: SideFailure, implementation: str, mode: RunMode) -> ReportedSideFailure:
    """Add the command, with those options that reach a side run."""
    own = RunMode(
        isolate=mode.isolate,
        clock=mode.clock,
        clock_factor=mode.clock_factor,
        replace_persister=mode.replace_persister,
    )
    names = [test_name(side.suite, side.test)]
    return ReportedSideFailure(
        side.failure, repeat_command(names, implementation, ANY_SEED, run_options(Limits(), own))
    )
