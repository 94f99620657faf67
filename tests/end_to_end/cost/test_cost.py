"""A test must not become dearer unnoticed: it may cost a tenth more than the stored counts say."""

import pytest
from counting import STORED, TESTS, Counts, count_afresh, stored

MOST = 1.1
"""A newer Python makes fewer calls for the same code, and libraries differ a little."""


def too_dear(test: str, now: Counts, before: Counts) -> str:
    """What to do about counts that have grown; empty when they have not."""
    grown = [
        f"{new:,} {what} instead of {old:,}"
        for what, new, old in zip(Counts._fields, now, before, strict=True)
        if new > MOST * old
    ]
    return (
        f"{test} takes {' and '.join(grown)}. Make the change cheaper; or, if it is worth that, run "
        f"`python tests/end_to_end/cost/counting.py`, commit {STORED.name}, and say why in the commit."
        if grown
        else ""
    )


@pytest.mark.slow
@pytest.mark.parametrize("test", TESTS)
def test_a_test_costs_no_more_than_before(test):
    """Counted on the reference, so that a slow machine is not taken for slow code."""
    assert not (complaint := too_dear(test, count_afresh(test), stored()[test])), complaint


def test_a_rise_of_more_than_a_tenth_is_told():
    """In a sentence that says what to do; a smaller one is nobody's business."""
    before = Counts(events=1_000, calls=50_000)
    assert not too_dear("TestX", Counts(1_100, 55_000), before)
    told = too_dear("TestX", Counts(1_000, 60_000), before)
    assert told.startswith("TestX takes 60,000 calls instead of 50,000. Make the change cheaper")
