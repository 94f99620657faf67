"""The order in which pytest-xdist deals tests to its workers.

Results are shown in the suite's order, so tests start in that order: a student whose election is wrong sees it within a
second. Only a test that would end long after all others moves to the front, and only if there is a worker to spare.
"""

from collections.abc import Sequence


def start_order(costs: Sequence[float], workers: int) -> list[int]:
    """Return the places of tests with these costs, in the order in which they are dealt.

    pytest-xdist begins with a pair for each worker, so a, b, c, d for two workers are dealt as a with c, b with d.
    The test that waits behind a long one is taken from the end, where no other result waits for it.
    """
    places = list(range(len(costs)))
    if len(places) < 2 * workers:  # then pytest-xdist deals one at a time
        return places
    long = _ending_late(costs, workers)[: (workers - 1) // 2]  # most workers stay with the first results
    rest = [place for place in places if place not in long]
    spare_pairs = [(place, rest.pop()) for place in long]
    in_order = workers - len(long)
    first_pairs = zip(rest[:in_order], rest[in_order : 2 * in_order], strict=True)
    return [place for pair in (*first_pairs, *spare_pairs) for place in pair] + rest[2 * in_order :]


def _ending_late(costs: Sequence[float], workers: int) -> list[int]:
    """Return the tests that would still run when the other workers have finished all later ones, the longest first."""
    late, cost_behind, mean_cost = [], 0.0, sum(costs) / len(costs)
    for place in reversed(range(workers, len(costs))):  # the first ones start at once anyway
        is_long = costs[place] > mean_cost  # some test has to be the last, and a short one may
        if is_long and costs[place] * (workers - 1) > cost_behind:
            late.append(place)
        cost_behind += costs[place]
    return sorted(late, key=lambda place: (-costs[place], place))
