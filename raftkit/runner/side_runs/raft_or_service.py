"""Repeats the failed test of a key/value service on raftkit's correct Raft, to tell which of the two has the bug.

A failure there proves a bug in the service. Passes there prove little, because a seed gives another run on another
Raft, and the failure may be rare. So the same seeds are tried on the user's Raft, and the two counts are compared.
The cost is counted in events and not in seconds, so that the answer is the same on every machine.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import partial
from math import comb

from raftkit.errors import ContractError
from raftkit.explain.service import BEYOND_RAFT
from raftkit.explain.story import follows_service
from raftkit.model import Basis, Blame, Failure, Layer, Result, Verdict
from raftkit.runner.explaining.explained import explained
from raftkit.runner.judging.first_blame import breaks_raft
from raftkit.runner.request import OnReference, RunRequest
from raftkit.support.explaining_limits import (
    EXPLAINING_LIMITS,
    PastLimits,
    limits_text,
    within_limits,
)
from raftkit.support.text import pluralize
from raftkit.trace import TraceError

EVENTS_A_SECOND = 8_000
"""About as many events as are simulated in a second of processor time."""
ROUNDS = (5, 12, 30)
"""The counts are compared after so many further seeds."""
STANDSTILLS = {"CallNeverReturned", "Deadlock", "TestLimitExceeded"}
"""One bug may show as any of these, whichever check comes first."""
CHANCE = 0.01
"""Two counts differ if equal rates would give them less often than this."""


def with_final_blame(
    request: RunRequest, result: Result, run: Callable[[RunRequest], Result], seconds: float
) -> Result:
    """Return the result with the blame that about ``seconds`` of side runs support."""
    failure = result.failure
    if failure is None or failure.blame is None or failure.blame.is_final or result.cpu_seconds > seconds:
        return result
    if failure.explanation and (text := BEYOND_RAFT.get(failure.explanation.cause)):
        proved = Blame(Layer.SERVICE, Basis.RULE, text, is_final=True)
        return replace(result, failure=replace(failure, blame=proved))
    first = failure.blame
    try:
        request = request.fitted(has_clerks=True)
        found = _Comparison(request, failure, run, seconds).blame()
    except ContractError as error:
        text = f"not decided: the test cannot be repeated on raftkit's Raft, because {error.message}"
        found = Blame(Layer.UNDECIDED, Basis.NONE, text, is_final=True)
    if found.layer is Layer.UNDECIDED and first.layer is not Layer.UNDECIDED:
        found = replace(first, is_final=True)
    blamed = replace(failure, blame=found)
    is_reversed = (first.layer is Layer.RAFT) != (found.layer is Layer.RAFT)
    if failure.explanation and (is_reversed or follows_service(blamed) != follows_service(failure)):
        advice = "" if first.layer is Layer.RAFT else blamed.advice  # it was about Raft
        unexplained = replace(blamed, advice=advice, explanation=None)
        search = partial(explained, replace(result, failure=unexplained), request)
        try:
            with suppress(TraceError):
                return within_limits(search, EXPLAINING_LIMITS)
        except PastLimits:
            note = f"no cause is shown: finding it needs more than {limits_text(EXPLAINING_LIMITS)}"
            blamed = replace(unexplained, watch_note=note)
    return replace(result, failure=blamed)


class _BudgetSpent(Exception):
    pass


class _Comparison:
    def __init__(
        self, request: RunRequest, failure: Failure, run: Callable[[RunRequest], Result], seconds: float
    ) -> None:
        limits = replace(request.limits, cpu_seconds=min(request.limits.cpu_seconds, 3 * seconds))
        self._request = replace(request, limits=limits)
        self._failure = failure
        self._run = run
        self._events_left = seconds * EVENTS_A_SECOND
        self._on_reference: dict[int, Result] = {}
        self._on_own: dict[int, Result] = {}

    def blame(self) -> Blame:
        assert self._failure.blame is not None
        seeds = [seed for seed in range(1, ROUNDS[-1] + 2) if seed != self._request.seed]
        try:
            if found := self._try_reference([self._request.seed]):
                return found
            # A service can break Raft's rules, too: by changing a command in the log. One run checks for that.
            for count in () if self._failure.blame.layer is Layer.RAFT else ROUNDS:
                if found := self._try_reference(seeds[:count]):
                    return found
                if self._other_failure():  # counts say nothing about Raft while the service has a bug
                    break
                if found := self._try_own(seeds[:count]):
                    return found
        except _BudgetSpent:
            return self._undecided(is_final=False)
        return self._undecided(is_final=True)

    def _try_reference(self, seeds: list[int]) -> Blame | None:
        for seed in seeds:
            if self._is_alike(self._result(self._on_reference, seed)):
                which = "the same seed" if seed == self._request.seed else f"seed {seed}"
                text = f"on raftkit's Raft, the test fails in the same way ({which})"
                return Blame(Layer.SERVICE, Basis.REFERENCE, text, is_final=True)
        return None

    def _try_own(self, seeds: list[int]) -> Blame | None:
        """Compare by Fisher's exact test. The first seed is left out: it was chosen because it fails."""
        runs = [self._result(self._on_own, seed) for seed in seeds]
        failed = sum(
            self._is_alike(each) or bool(each.failure and breaks_raft(each.failure.kind)) for each in runs
        )
        passed = sum(self._on_reference[seed].verdict is Verdict.PASSED for seed in seeds)
        if comb(len(runs), failed) >= CHANCE * comb(len(runs) + passed, failed):
            return None
        text = (
            f"{failed} of {len(runs)} other seeds fail on your Raft, and none on raftkit's. Either your Raft has a "
            "bug, or the service relies on something that Raft does not promise"
        )
        return Blame(Layer.RAFT, Basis.RATES, text, is_final=True)

    def _result(self, known: dict[int, Result], seed: int) -> Result:
        if seed not in known:
            if self._events_left <= 0:
                raise _BudgetSpent
            change = OnReference() if known is self._on_reference else None
            result = self._run(replace(self._request, seed=seed).varied(change))
            self._events_left = self._events_left - result.counted_events if result.trace_digest else 0
            if result.failure is not None and result.failure.kind == "CpuLimit" != self._failure.kind:
                raise _BudgetSpent
            known[seed] = result
        return known[seed]

    def _is_alike(self, result: Result) -> bool:
        if result.failure is None or not result.verdict.is_failure:
            return False
        kinds = {result.failure.kind, self._failure.kind}
        return len(kinds) == 1 or kinds <= STANDSTILLS or all(map(breaks_raft, kinds))

    def _other_failure(self) -> Result | None:
        return next((each for each in self._on_reference.values() if each.verdict.is_failure), None)

    def _undecided(self, *, is_final: bool) -> Blame:
        passed = sum(each.verdict is Verdict.PASSED for each in self._on_reference.values())
        failed = sum(map(self._is_alike, self._on_own.values()))
        if (other := self._other_failure()) and other.failure:
            text = (
                f"on raftkit's Raft, seed {other.seed} fails with {other.failure.kind} instead. So the service has "
                "a bug, but perhaps not this one"
            )
        elif not passed:
            text = "no run on raftkit's Raft gave a result"
        else:
            text = f"on raftkit's Raft, {pluralize(passed, 'seed')} passed, which is too few to decide"
            if self._on_own:
                text += f": on your Raft, {failed} of {len(self._on_own)} other seeds fail in the same way"
        return Blame(Layer.UNDECIDED, Basis.NONE, f"not decided: {text}", is_final=is_final)
