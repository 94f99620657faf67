"""Takes the results of a session in any order, and releases them in the order of the plan.

Workers end their runs in an order that depends on the machine, and nothing that users see may depend on that order.
So the ledger holds each result back until all before it have come. A run goes through two stages:

1. It is *judged* when it and all runs before it have a verdict. The total limit is applied then, exactly once. That
   can turn a pass into *timed out*, or any result into *not run*.
2. It is *complete* when it and all runs before it are judged, and no worker still looks for the cause of one of them.

A pass comes once, with everything. A failure comes first with its verdict alone, and again with its cause, because the
search for a cause can take seconds, hang, or die with its worker. In between, it may come with a part of its cause.

Every change must keep these invariants:

- Each position is judged at most once and completed at most once, both in ascending order.
- A verdict that has come is never lost. If its cause does not follow, the failure completes without one.
- A later form of a result never undoes the total limit, and its time is not counted again.
- ``close`` completes every run that has a verdict, even behind a run that has none.
- The ledger writes and prints nothing. Each method returns the positions that have reached a new stage.
"""

from collections import deque
from collections.abc import Collection
from dataclasses import replace
from typing import NamedTuple

from raftkit.model import Failure, Result, Verdict
from raftkit.runner.child.client import without_cause
from raftkit.runner.judging.total_limit import TotalLimit
from raftkit.sessions.test_session.plan import SessionPlan, SessionRun


class LedgerChanges(NamedTuple):
    """The positions that have just been judged, and those that have just become complete."""

    judged: list[int]
    completed: list[int]


class Ledger:
    """The results of one session, by position. Each stage has its own, because their readers cannot wait equally long.

    Attributes:
        plan: The session's runs. Under plain pytest, the plan is empty until the first result comes.
        judged: The judged results, in order, for the line that each run prints at once. A failure is in the form in
            which it first came, so mostly without a cause.
        complete: The complete results, in order, for the failures' folders and the last screen. The search for a
            failure's line replaces its result here.
    """

    def __init__(self, plan: SessionPlan, total_limit_ns: int) -> None:
        self.plan = plan
        self.judged: dict[int, Result] = {}
        self.complete: dict[int, Result] = {}
        self._total_limit = TotalLimit(total_limit_ns)
        self._unjudged: dict[int, Result] = {}
        """The first form of each result that waits for the verdict of an earlier run."""
        self._next_to_judge = 0
        self._incomplete = deque[int]()
        """The positions that are judged and not complete, in order."""
        self._newest_results: dict[int, Result] = {}
        """For each run that has a verdict, the last form of its result that a worker has sent."""
        self._awaiting_cause: set[int] = set()

    def add(self, position: int, result: Result, *, awaits_cause: bool = False) -> LedgerChanges:
        """Take a result. If it ``awaits_cause``, it is a failure of which a later form will follow."""
        if self.has_last_result(position):
            # Other plugins of pytest can run an item again. The same seed gives the same result.
            return LedgerChanges(judged=[], completed=[])

        if position not in self._newest_results:
            self._unjudged[position] = result
        self._newest_results[position] = result
        if awaits_cause:
            self._awaiting_cause.add(position)
        else:
            self._awaiting_cause.discard(position)

        due = []
        while self._next_to_judge in self._unjudged:
            due.append(self._next_to_judge)
            self._next_to_judge += 1
        return self._advance(due)

    def add_worker_death(self, position: int, details: str) -> LedgerChanges:
        """End a run whose worker has died. It is an error of raftkit, unless its verdict has come before."""
        if position in self._awaiting_cause:
            self._give_up_cause(position)
            return self._advance(due=[])
        return self.add(position, _worker_death_result(self.plan.runs[position], details))

    def close(self) -> LedgerChanges:
        """Complete all runs that have a verdict. No further result will come."""
        for position in list(self._awaiting_cause):
            self._give_up_cause(position)
        return self._advance(due=sorted(self._unjudged))

    def _give_up_cause(self, position: int) -> None:
        self._newest_results[position] = without_cause(
            self._newest_results[position], "its process was stopped"
        )
        self._awaiting_cause.remove(position)

    def _advance(self, due: list[int]) -> LedgerChanges:
        """Judge the runs that are due, and complete all runs up to the first that awaits its cause."""
        for position in due:
            self.judged[position] = self._total_limit.judge(self._unjudged.pop(position))
            self._incomplete.append(position)
        completed = []
        while self._incomplete and self._incomplete[0] not in self._awaiting_cause:
            position = self._incomplete[0]
            self.complete[position] = self._best_result(position)
            # The position leaves only now, so that a second `close` completes it if Ctrl-C has come in between.
            completed.append(self._incomplete.popleft())
        return LedgerChanges(judged=due, completed=completed)

    def _best_result(self, position: int) -> Result:
        """Return the newest form of a result, unless the total limit has replaced its verdict."""
        judged_result = self.judged.get(position)
        if judged_result is not None and judged_result.is_over_total_limit:
            return judged_result
        return self._newest_results[position]

    def has_last_result(self, position: int) -> bool:
        """Whether a run's worker has sent all that it will."""
        return position in self._newest_results and position not in self._awaiting_cause

    @property
    def known(self) -> dict[int, Result]:
        """All results that have come, in order, for the reports: a kill must lose no verdict that is held back.

        After ``close``, this equals ``complete``.
        """
        known = dict(self.complete)
        for position in sorted(self._newest_results.keys() - known.keys()):
            known[position] = self._best_result(position)
        return known

    @property
    def runs_and_results(self) -> list[tuple[SessionRun, Result]]:
        """The complete results, each with its run."""
        return [(self.plan.runs[position], result) for position, result in self.complete.items()]

    @property
    def accounts_over_limit(self) -> Collection[str]:
        """The sums of virtual time that have reached the total limit, named as by ``account_of``."""
        return self._total_limit.crossed_in.keys()


def _worker_death_result(run: SessionRun, details: str) -> Result:
    reason = "pytest's worker process died while it ran this test"
    failure = Failure(
        kind="HarnessFault",
        summary=reason,
        advice="run the test again with fewer jobs (-j 1): the machine may have had too little memory",
        details=details,
    )
    return replace(run.empty_result(Verdict.ERROR, reason), failure=failure)
