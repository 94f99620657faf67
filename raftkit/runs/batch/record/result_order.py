"""Takes the results of tests that run in parallel, and settles them in suite order under the total limit."""

from collections.abc import Collection

from raftkit.model import Result
from raftkit.runner.judging.total_limit import TotalLimit


class ResultOrder:
    """Holds each result back until those before it have come."""

    def __init__(self, total_ns: int) -> None:
        self._limit = TotalLimit(total_ns)
        self._waiting: dict[int, Result] = {}
        self._next = 0
        self.final: dict[int, Result] = {}
        """What is settled, by its place in suite order, in that order."""

    def add(self, order: int, result: Result) -> list[int]:
        """Note a result; return the places that are settled by it, in suite order.

        A result is settled when all before it are.
        """
        self._waiting[order] = result
        settled = []
        while self._next in self._waiting:
            settled.append(self._settle(self._next))
            self._next += 1
        return settled

    def close(self) -> list[int]:
        """Settle what is left, gaps or not: the run was cut short."""
        return [self._settle(order) for order in sorted(self._waiting)]

    @property
    def known(self) -> dict[int, Result]:
        """Everything known so far: what is settled, then what still waits for a test before it."""
        return {**self.final, **dict(sorted(self._waiting.items()))}

    @property
    def closed_accounts(self) -> Collection[str]:
        """Those that are used up: nothing of theirs need run any more."""
        return self._limit.crossed_in.keys()

    def _settle(self, order: int) -> int:
        self.final[order] = self._limit.judge(self._waiting.pop(order))
        return order
