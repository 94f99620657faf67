"""The plan of ``raftkit test`` for a test with pinned seeds."""

import pytest

from raftkit.commands.test.options import Options
from raftkit.commands.test.selection import make_plan
from raftkit.model import Limits
from raftkit.suite import load_suite

SUITE = (
    "part: mine\ntests:\n  A: {servers: 3, steps: [heal]}\n  B: {servers: 3, seeds: [7, 5], steps: [heal]}\n"
)


@pytest.mark.parametrize(
    ("seeds", "runs_pinned_seeds", "names", "phrase"),
    [
        ([1], True, ["B[5]", "B[7]", "A", "B"], "seed 1 and 2 pinned"),
        ([7], True, ["B[5]", "A", "B[7]"], "seed 7 and 1 pinned"),
        ([5, 6], True, ["B[7]", "A[5]", "B[5]", "A[6]", "B[6]"], "seeds 5..6 and 1 pinned"),
        ([7], False, ["A", "B"], "seed 7"),
    ],
)
def test_they_run_first_and_once(tmp_path, seeds, runs_pinned_seeds, names, phrase):
    path = tmp_path / "mine.yaml"
    path.write_text(SUITE)
    options = Options(
        names=[],
        implementation=None,
        seeds=seeds,
        runs_pinned_seeds=runs_pinned_seeds,
        limits=Limits(),
        jobs=1,
    )
    plan = make_plan(options, list(load_suite(path).tests))
    assert [run.name for run in plan.runs] == names
    assert plan.seeds_phrase == phrase
