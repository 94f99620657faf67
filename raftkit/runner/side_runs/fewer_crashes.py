"""Repeats a test that has crashed a server after each kind of save, to find the save that mattered.

Leaving out a crash changes all that follows, so a flaky failure may vanish although it has nothing to do with crashes.
Therefore a failure needs crashes only if they fail two of three seeds, and neither of these fails so without them.
"""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from itertools import islice

from raftkit.errors import ContractError, SuiteError
from raftkit.explain.needed_pause import site_text
from raftkit.model import Failure, Result, seconds
from raftkit.model.evidence import SaveCrash
from raftkit.runner.request import FewerCrashes, RunRequest

SEEDS, NEEDED_SEEDS = 3, 2
MOST_SITES = 3
"""The harm of a wrong save mostly shows at once, so only the sites of the latest crashes are tried."""
SEVERAL = "The failure needs a crash right after a save, but raftkit cannot tell which save"

Run = Callable[[RunRequest], Result]
Sites = tuple[str, ...] | None


class CrashTrials:
    """The repeats of one failed run. None is made twice."""

    def __init__(self, request: RunRequest, failed: Result, run: Run) -> None:
        self._request = replace(request, trace_file=failed.trace_file)
        self._run = run
        self._kinds: dict[tuple[int, Sites], str] = {(request.seed, None): _kind(failed)}

    def needs_crashes(self) -> bool:
        """Whether the failure comes from the crashes."""
        return self._fails_by(self._request.seed, None) and self.are_enough(None)

    def are_enough(self, sites: Sites) -> bool:
        """Whether the crashes at these sites, or at all, fail the test."""
        seeds = (self._request.seed ^ number for number in range(SEEDS))
        failing = (seed for seed in seeds if self._fails_by(seed, sites))
        return len(list(islice(failing, NEEDED_SEEDS))) == NEEDED_SEEDS

    def _fails_by(self, seed: int, sites: Sites) -> bool:
        """Any kind counts: one wrong save does harm in several ways, and chance decides which check sees it first."""
        kind = self._kind_with(seed, sites)
        return bool(kind) and kind not in (self._kind_with(self._request.seed, ()), self._kind_with(seed, ()))

    def _kind_with(self, seed: int, sites: Sites) -> str:
        if (seed, sites) not in self._kinds:
            change = None if sites is None else FewerCrashes(sites)
            result = self._run(replace(self._request, seed=seed).varied(change))
            self._kinds[seed, sites] = _kind(result)
        return self._kinds[seed, sites]


def with_crash(request: RunRequest, result: Result, run: Run) -> Result:
    """Return a failure with the crash that it needs, if repeats show one."""
    failure, trials = result.failure, CrashTrials(request, result, run)
    with suppress(ContractError, SuiteError):  # a file has changed since the run
        if failure and not failure.crash and trials.needs_crashes():
            needed = (_described(each) for each in _suspects(failure) if trials.are_enough((each.site,)))
            return replace(result, failure=replace(failure, crash=next(needed, SEVERAL)))
    return result


def _kind(result: Result) -> str:
    return result.failure.kind if result.failure and result.verdict.is_failure else ""


def _suspects(failure: Failure) -> list[SaveCrash]:
    """Return one crash of each site: first those of the servers that have failed, and the latest first."""
    crashes = sorted(
        failure.any_evidence.crashes, key=lambda each: (each.server not in failure.servers, -each.at_ns)
    )
    by_site: dict[str, SaveCrash] = {}
    for crash in crashes:
        by_site.setdefault(crash.site, crash)
    return list(by_site.values())[:MOST_SITES]


def _described(crash: SaveCrash) -> str:
    save = f"the save{site_text(crash.site)}" if crash.site else "a save"
    then = ". An earlier InstallSnapshot to that server was still in flight" if crash.has_old_request else ""
    return f"At t={seconds(crash.at_ns)}, S{crash.server} crashed after {save}{then}"
