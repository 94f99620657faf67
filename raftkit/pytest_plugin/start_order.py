"""The order in which pytest-xdist gives runs to its workers.

Results are shown in the order of the plan, so runs start in that order: a student whose election is wrong sees it
within a second. A run moves to the front only if it would end long after all others, and a worker can be spared.
"""

from collections.abc import Sequence


def start_order(costs: Sequence[float], workers: int) -> list[int]:
    """Return the positions of runs with these costs, in the order in which pytest-xdist should take them."""
    positions = list(range(len(costs)))
    if len(positions) < 2 * workers:
        return positions  # pytest-xdist then gives out one run at a time

    # More than half of the workers stay with the first results.
    spare_workers = (workers - 1) // 2
    long_runs = _runs_that_end_late(costs, workers)[:spare_workers]
    other_runs = [position for position in positions if position not in long_runs]
    ordinary_workers = workers - len(long_runs)

    # pytest-xdist begins by giving each worker two adjacent runs. For a, b, c, d to start in that order on two workers,
    # the list must be a, c, b, d.
    first_pairs = []
    for worker in range(ordinary_workers):
        first_pairs += [other_runs[worker], other_runs[worker + ordinary_workers]]
    # The run behind a long one starts late. So it is taken from the end, where no other result waits for it.
    for long_run in long_runs:
        first_pairs += [long_run, other_runs.pop()]
    return first_pairs + other_runs[2 * ordinary_workers :]


def _runs_that_end_late(costs: Sequence[float], workers: int) -> list[int]:
    """Return the runs that would go on after the other workers have finished all later ones, the longest first."""
    mean_cost = sum(costs) / len(costs)
    late_runs = []
    cost_of_later_runs = 0.0
    # The first run of each worker starts at once anyway.
    for position in reversed(range(workers, len(costs))):
        is_long = costs[position] > mean_cost  # some run has to be the last, and a short one may be
        if is_long and costs[position] * (workers - 1) > cost_of_later_runs:
            late_runs.append(position)
        cost_of_later_runs += costs[position]
    return sorted(late_runs, key=lambda position: (-costs[position], position))
