"""Suites that seeds draw: where they are written, and how a run with one is made again."""

import os
from dataclasses import replace
from pathlib import Path

from raftkit.model import CHAOS, Result
from raftkit.runner.recipe import SUITE_COPY
from raftkit.runs.batch.spec import PlannedTest
from raftkit.runs.chaos import TEST, ChaosOptions, draw_suite

COST = 40.0
"""A drawn scenario takes about 0.6 seconds of processor time, an ordinary test of the lab 0.015."""


def tested_chaos(options: ChaosOptions) -> PlannedTest:
    """The one test of a run in which each seed draws its own suite."""
    return PlannedTest(
        name=TEST,
        id=TEST,
        command="",
        suite="",
        part=CHAOS,
        title="a drawn scenario",
        servers=options.servers,
        cost=COST,
        chaos=options,
    )


def suite_of(test: PlannedTest, seed: int, folder: Path | str) -> str:
    """Return the suite of a run: the test's own, or the one that its seed draws, written into the run's folder.

    Raises:
        OSError: It cannot be written.
    """
    if test.chaos is None:
        return test.suite
    path = Path(folder, SUITE_COPY)
    path.write_text(draw_suite(test.chaos, seed), encoding="utf-8")
    return os.path.abspath(path)


def with_relative_suite(result: Result) -> Result:
    """Name a drawn suite relative to the run's folder, so that the folder can be moved."""
    failure = result.failure
    if failure is None or failure.where is None:
        return result
    return replace(result, failure=replace(failure, where=replace(failure.where, suite=SUITE_COPY)))
