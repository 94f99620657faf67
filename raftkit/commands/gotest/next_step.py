"""The command that tests harder, after ``raftkit gotest`` has passed."""

from dataclasses import replace

from raftkit.course.names import own_part
from raftkit.model import Clock, RunMode
from raftkit.model.harshness import Harshness
from raftkit.report.reported_result import next_line
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.labs import is_service, names_a_lab
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.planner import has_extra_runs
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.options import gotest_options

MANY_RUNS = 100
"""What ``next`` suggests for each test, as the guides do. So many passes rule out a failure rate above 3 %."""


def next_step(options: BatchOptions, package: Package, spec: BatchSpec) -> str:
    """Return the lines that follow a pass. It leads one step up: more seeds, --race, --harsh, ``raftkit test``."""
    if options.resume:
        return ""
    mode, runs, impl = spec.mode, spec.seeds.size or MANY_RUNS, ["--impl", spec.versions[0].named]
    chosen = [*(name for name in options.names if not names_a_lab(name)), *options.filter_options]

    def again(why: str, mode: RunMode, runs: int) -> str:
        same = [*chosen, *impl]
        return next_line(
            why, ["gotest", *same, *gotest_options(options.limits, mode), *["-n", str(runs)] * (runs > 1)]
        )

    if not (mode.race or mode.condition):
        # No run of a gotest batch has the race detector, and one run with it shows what many seeds miss.
        races = [] if mode.isolate else [again("look for data races", replace(mode, race=True), 1)]
        if runs < MANY_RUNS and mode.clock is Clock.VIRTUAL:
            more_seeds = again("try more seeds", mode, MANY_RUNS)
            return "\n".join([more_seeds, *races]) if has_extra_runs(spec) else more_seeds
        if races:
            return races[0]
    if not mode.condition:
        harsh = replace(
            mode, condition=Harshness.INJECTED_PAUSES, race=False, calm=False, clock=Clock.VIRTUAL
        )
        return again("inject pauses", harsh, MANY_RUNS)
    # Who has chosen some tests may not have written the other parts yet.
    parts = list(dict.fromkeys(test.part for test in spec.tests)) if chosen else []
    if not is_service(package) and all(map(own_part, parts)):
        return next_line("try more checks and faults", ["test", *parts, *impl, *["--isolate"] * mode.isolate])
    return again("try more seeds", mode, 10 * runs)
