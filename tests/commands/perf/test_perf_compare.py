"""Figures over all seeds, and when a difference gets a word."""

from itertools import product
from math import inf
from random import Random

import pytest

from raftkit.commands.perf.compare import FEWEST_SEEDS, LEVEL, Figures, Measurements, compare, direction
from raftkit.commands.perf.samples import RunSamples
from raftkit.commands.perf.table import number_text


def measured(samples_of_seed, metric="failover", seeds=12):
    measurements = Measurements()
    for seed in range(seeds):
        run = RunSamples(by_metric={metric: samples_of_seed(seed)}, commands=[], outages=[], end_ns=0)
        measurements.add("TestAny", seed, run)
    return measurements


def verdict(new, old, metric="failover", seeds=12):
    return compare(measured(new, metric, seeds), measured(old, metric, seeds))[metric].verdict


def test_figures_include_what_never_finished():
    figures = measured(lambda seed: [seed + 1] if seed < 199 else [inf], seeds=200).figures()
    assert figures == {"failover": Figures(median=100.5, p99=198, max=inf, count=200, unfinished=1)}


def test_less_is_better_except_for_throughput():
    def low(seed):
        return [100 + seed]

    def high(seed):
        return [120 + seed]

    assert (verdict(low, high), verdict(high, low)) == ("better", "worse")
    assert (verdict(low, high, "throughput"), verdict(high, low, "throughput")) == ("worse", "better")
    assert verdict(low, low) is None


def test_many_samples_of_few_seeds_prove_nothing():
    assert verdict(lambda _: [1] * 500, lambda _: [9] * 500, seeds=FEWEST_SEEDS - 1) is None
    assert verdict(lambda _: [1], lambda _: [9], seeds=FEWEST_SEEDS) == "better"


def test_a_certain_but_tiny_difference_gets_no_word():
    assert verdict(lambda _: [20.001], lambda _: [20]) is None


def test_a_lower_median_is_worse_if_more_is_lost():
    assert verdict(lambda _: [1, 1, inf], lambda _: [9, 9, 9]) == "worse"
    assert verdict(lambda _: [9], lambda _: [inf]) == "better"
    assert verdict(lambda _: [inf], lambda _: [inf]) is None


@pytest.mark.parametrize("seeds", [9, 10, 12])
def test_the_exact_share_of_false_words_is_below_the_level(seeds):
    """Without a real difference, all these patterns of signs are equally likely."""
    patterns = list(product((1, -1), repeat=seeds))
    words = sum(
        direction([(sign * size, 0) for size, sign in enumerate(signs, 1)]) != 0 for signs in patterns
    )
    assert 0 < words / len(patterns) <= LEVEL


def test_samples_that_depend_on_their_run_give_few_false_words():
    random = Random(1)

    def run(_seed):
        luck = random.gauss(100, 10)
        return [luck + random.random() for _ in range(20)]

    assert sum(verdict(run, run) is not None for _ in range(200)) <= 4


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (0.614, "0.61"),
        (9.999, "10.0"),
        (99.99, "100"),
        (1480.4, "1,480"),
        (99_999.9, "100k"),
        (3e7, "30M"),
        (inf, "never"),
    ],
)
def test_a_figure_fits_its_column(value, text):
    assert number_text(value) == text
