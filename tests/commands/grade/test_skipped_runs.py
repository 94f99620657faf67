"""Runs that cannot change the points are not made, if the runs before them all break the same safety rule."""

import pytest
from grade_fakes import FakePool, Killed, graded, hand_in_texts

from raftkit.commands.grade.execution.counted_runs import counted_runs
from raftkit.commands.grade.rubric.reader import load_rubric

RUBRIC = "title: Lab 2\nseeds: 8\npoints_for: {}\nparts: {{TestInitialElection2A: 8}}\n"
TWICE = "votes twice"


def pool_for(ends, **options):
    return FakePool({("bob", seed): end for seed, end in enumerate(ends, 1)}, **options)


@pytest.mark.parametrize("backwards", [False, True])
@pytest.mark.parametrize(
    ("points_for", "ends", "runs", "points"),
    [
        ("all", [TWICE] * 3, 3, 0),
        ("all", [], 8, 8),
        ("all", [TWICE, "passes", TWICE], 8, 0),
        ("all", [TWICE, "loses its term", TWICE], 8, 0),
        ("all", ["fails"] * 3, 8, 0),
        ("rate", [TWICE] * 7, 8, 1),
        ("{50%: 50%}", [TWICE] * 4, 8, 4),
        ("{50%: 50%}", [TWICE] * 5, 5, 0),
    ],
)
def test_which_runs_are_made(tmp_path, backwards, points_for, ends, runs, points):
    hand_in_texts(tmp_path, {"bob": "code"}, RUBRIC.format(points_for))
    pool = pool_for(ends, backwards=backwards)
    book = graded(tmp_path, pool)
    assert sorted(seed for _, _, seed in pool.made) == list(range(1, runs + 1))
    assert (book.is_complete, book.students[0].points) == (True, points)


def test_they_are_made_when_a_new_rubric_needs_them(tmp_path):
    hand_in_texts(tmp_path, {"bob": "code"}, RUBRIC.format("all"))
    with pytest.raises(Killed):
        graded(tmp_path, pool_for([TWICE] * 3, most=2))
    assert graded(tmp_path, pool_for([TWICE] * 3, most=1), resume=True).students[0].points == 0
    hand_in_texts(tmp_path, {"bob": "code"}, RUBRIC.format("rate"))
    assert graded(tmp_path, pool_for([TWICE] * 3, most=5), resume=True).students[0].points == 5


def test_the_later_runs_wait_for_the_deciding_ones(tmp_path):
    hand_in_texts(tmp_path, {}, RUBRIC.format("all"))
    (test,) = load_rubric(tmp_path / "rubric.yaml").tests
    assert counted_runs(test, lambda _: None).waiting == (4, 5, 6, 7, 8)
