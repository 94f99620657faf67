"""What a hunt does besides the runs that the user has asked for.

A mistake is common, and only its harm is rare: a candidate counts an old vote in nearly every run, and the tester
notices once in hundreds. So a hunt repeats some seeds that have passed as ``--oracles all`` would, and some as
``--oracles all --harsh`` would. If such a run fails, that is a finding.

The place of a seed in its hunt decides, so that neither ``-j``, ``--resume`` nor the clock changes the choice.
"""

from dataclasses import replace

from raftkit.commands.gotest.deciding_run import SeedRunner
from raftkit.model import Clock, OracleSet, RunMode, schedules
from raftkit.runs.batch.checked_run import CheckedRun
from raftkit.runs.batch.spec import BatchSpec

FEWEST_SEEDS = 10
EARLY_CHECKS, CHECK_EVERY = (0, 1, 2, 7), 100
EARLY_SLOW_RUNS, SLOW_RUN_EVERY = (0, 2, 4, 9, 14, 24), 50
"""Places of seeds, from 0. More of the runs are slow, because each seed makes other places slow."""
LATER_FROM = 200
"""A checked run costs three to five plain ones. So the early ones add a fifth to this many seeds, and the later ones
about a tenth to the rest."""


def is_hunt(spec: BatchSpec) -> bool:
    """Whether a batch chooses by itself which runs are checked."""
    mode, size = spec.mode, spec.seeds.size
    is_chosen_by_user = mode.checks_rules or mode.oracles is OracleSet.LAB
    return mode.clock is Clock.VIRTUAL and not is_chosen_by_user and (size is None or size >= FEWEST_SEEDS)


def checked_modes(mode: RunMode, place: int) -> list[RunMode]:
    """Return the modes in which a hunt repeats the seed at a place."""
    checked = replace(mode, checks_rules=True)
    modes = [checked] if _is_chosen(place, EARLY_CHECKS, CHECK_EVERY) else []
    may_be_slow = mode.harsh or (schedules.HUNTS.is_in(mode.schedule) and not mode.calm)
    if may_be_slow and _is_chosen(place, EARLY_SLOW_RUNS, SLOW_RUN_EVERY):
        modes.append(replace(checked, harsh=True))
    return list(dict.fromkeys(modes))


def _is_chosen(place: int, early: tuple[int, ...], every: int) -> bool:
    return place in early if place < LATER_FROM else place % every == 0


def check_seed(runner: SeedRunner, test: str, seed: int, place: int) -> tuple[CheckedRun, ...]:
    """Make the further runs of a seed that has passed."""
    checks = []
    for mode in checked_modes(runner.built_for, place):
        if not runner.program.tapped and mode.harsh == runner.built_for.harsh:
            continue  # it would be the same run again
        with runner.starting(test, seed) as start:
            run = runner.decide(start, mode, has_passed=True)
        checks.append(
            CheckedRun(
                has_pauses=mode.harsh,
                has_oracles=bool(runner.program.tapped),
                broke=run.ending.signature(run.ended.lab_ns) if run.ending and run.failure else None,
                blind_spot=run.check.blind_spot if run.check else "",
            )
        )
    return tuple(checks)
