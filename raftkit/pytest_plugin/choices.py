"""The seeds and the folder of a plain pytest session.

They depend on chance, the clock and pytest's cache, so the controller chooses them once for all workers. It must do so
in every project, because workers start before anybody knows whether they will meet a suite.
"""

from dataclasses import dataclass

import pytest

from raftkit.pytest_plugin.failed_seeds import FailedSeeds, all_seeds, load_failed_seeds
from raftkit.pytest_plugin.option_values import given_seeds
from raftkit.support.option_values import draw_seed
from raftkit.support.paths import RUNS, new_run_folder


@dataclass(frozen=True, slots=True, kw_only=True)
class SharedChoices:
    """The controller's choices. They have only built-in types, so that pytest-xdist can send them as they are.

    Attributes:
        seeds: The seeds with which every test is collected.
        runs_pinned_seeds: Whether tests also get their pinned seeds: the user has chosen none.
        failed_seeds: The earlier failures, if this session repeats them. Their items must get their old names.
        folder: The absolute path of the session's folder.
    """

    seeds: list[int]
    runs_pinned_seeds: bool
    failed_seeds: FailedSeeds
    folder: str


def make_choices(config: pytest.Config) -> SharedChoices:
    """Choose the seeds and the folder.

    Raises:
        pytest.UsageError: ``--seed`` or ``--seeds`` has a wrong value.
    """
    seeds = given_seeds(config)
    runs_pinned_seeds = not seeds
    failed_seeds: FailedSeeds = {}
    if not seeds and _repeats_failures(config):
        failed_seeds = load_failed_seeds(config)
        # All tests get these seeds, and pytest then selects the items that have failed. If only the failed tests had
        # them, `--ff` would split the virtual time of a session among several seeds, and miss the total limit.
        seeds = all_seeds(failed_seeds)
    if not seeds:
        seeds = [draw_seed()]

    folder = new_run_folder(seeds[0], config.invocation_params.dir / RUNS)
    return SharedChoices(
        seeds=seeds, runs_pinned_seeds=runs_pinned_seeds, failed_seeds=failed_seeds, folder=str(folder)
    )


def _repeats_failures(config: pytest.Config) -> bool:
    """Whether ``--last-failed``, ``--failed-first`` or ``--stepwise`` is given."""
    # `--sw-skip` and `--sw-reset` imply `--stepwise`, but pytest may set that only after raftkit has chosen its seeds.
    names = ("lf", "failedfirst", "stepwise", "stepwise_skip", "stepwise_reset")
    return any(config.getoption(name, False) for name in names)
