"""The command that tests harder, after ``raftkit stress`` or ``raftkit chaos`` has passed."""

from dataclasses import replace

from raftkit.contract import edition_of, locate
from raftkit.contract.languages import Ability
from raftkit.errors import RaftkitError
from raftkit.model import Limits
from raftkit.report.reported_result import A_WHILE, next_line
from raftkit.runner.setup.left_out import can_seek_races
from raftkit.runs.batch.plan.spec import BatchSpec
from raftkit.runs.batch.plan.subjects import selection_of
from raftkit.runs.options import run_options

LEAST_SEEDS = 100
"""After 3 seeds, "ten times as many" would still miss most bugs that show in one run of 50."""


def next_step(spec: BatchSpec, runs: int) -> str:
    """Return the line with that command; empty if the implementation is gone. ``runs`` says how many have passed.

    The command never needs a part of the lab that was not tested: it may not be written yet.
    """
    version, mode, chaos = spec.versions[0], spec.mode, spec.tests[0].chaos
    try:
        location = locate(version.spec)
        last_part = "2D" if edition_of(location).has_snapshots else "2C"
    except RaftkitError:
        return ""
    can = location.language.can
    impl = ["--impl", version.named]
    same = [*impl, *run_options(spec.limits, mode)]
    more_seeds = ["-n", str(max(LEAST_SEEDS, 10 * runs // len(spec.tests)))]
    if chaos is not None:
        is_restricted = chaos.service or chaos.nemeses or chaos.without
        if Ability.INLINE in can and not is_restricted and not mode.isolate and mode.clock_factor == 1:
            return next_line("try a fault at each message", ["explore", *impl])
        return next_line("try more scenarios", ["chaos", *chaos.arguments(), *same, *more_seeds])
    names = selection_of(spec.tests)
    if any(test.part == last_part for test in spec.tests):
        limits = replace(spec.limits, total_ns=Limits().total_ns)  # chaos has no such option
        return next_line("try random faults", ["chaos", *impl, *run_options(limits, mode), *A_WHILE])
    if can_seek_races(location, mode) and not mode.race:
        with_races = run_options(spec.limits, replace(mode, race=True))
        return next_line("look for data races", ["stress", *names, *impl, *with_races, *A_WHILE])
    return next_line("try more seeds", ["stress", *names, *same, *more_seeds])
