"""How a command must end, by ``docs/results.md``. This file uses nothing of raftkit.

A command that nothing stops has exactly one legal ending. If it is stopped, timing decides which runs were made. The
model then says which outcomes each run may have, and which verdict follows from those that were reported.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import IntEnum, StrEnum, auto
from itertools import pairwise


class Outcome(StrEnum):
    PASSED = auto()
    FAILED = auto()
    INCONCLUSIVE = auto()
    NOT_RUN = auto()


class Exit(IntEnum):
    PASSED = 0
    FAILED = 1
    INTERRUPTED = 2
    NO_VERDICT = 3
    REFUSED = 4


class Stop(StrEnum):
    """What may end a command early."""

    FIRST_FAILURE = auto()  # -x
    NO_TIME = auto()  # --for, with hardly any time
    TIME_UP = auto()  # --for ends while the first run is under way
    SIGINT = auto()
    SIGTERM = auto()
    LOST_RUN = auto()  # the processes that make the runs are killed
    LOST_WORKER = auto()  # the command's own children are killed


TIMES = {Stop.NO_TIME, Stop.TIME_UP}
SIGNALS = {Stop.SIGINT, Stop.SIGTERM}
LOSSES = {Stop.LOST_RUN, Stop.LOST_WORKER}
TEST_LIMIT, TOTAL_LIMIT = 120, 600

Run = tuple[str, int]
"""A test and a seed."""
Outcomes = dict[Run, Outcome]


@dataclass(frozen=True)
class Script:
    """A test that sleeps for some virtual seconds, and then ``passes``, ``fails``, or is ``flaky`` or ``vacuous``."""

    seconds: int
    end: str


@dataclass(kw_only=True)
class Model:
    """One command, together with its resumes.

    Attributes:
        scripts: The chosen tests, in their order.
        unlucky: The runs in which a flaky test fails.
        seeds: Those that were asked for last.
        stops: What has struck the latest command, and the options that a resume may have inherited.
        recorded: What was reported before the latest command.
        out_of_order: The seeds whose times an earlier command has summed with a gap.
    """

    command: str
    scripts: dict[str, Script]
    unlucky: set[Run]
    seeds: range
    test_limit: int
    total_limit: int
    stops: set[Stop] = field(default_factory=set)
    recorded: Outcomes = field(default_factory=dict)
    out_of_order: set[int] = field(default_factory=set)

    def resume(self, recorded: Outcomes, runs: int | None) -> None:
        self.out_of_order = {seed for _, seed in recorded if self._is_out_of_order(seed, recorded)}
        self.seeds = range(self.seeds.start, self.seeds.start + (runs or len(self.seeds)))
        self.recorded = recorded
        self.stops -= SIGNALS | LOSSES

    @property
    def _times(self) -> list[int]:
        return [min(script.seconds, self.test_limit) for script in self.scripts.values()]

    def alone(self, test: str, seed: int) -> Outcome:
        """The outcome of a run if there were no total limit."""
        script = self.scripts[test]
        is_unlucky = script.end == "flaky" and (test, seed) in self.unlucky
        if script.seconds > self.test_limit or script.end == "fails" or is_unlucky:
            return Outcome.FAILED
        return Outcome.INCONCLUSIVE if script.end == "vacuous" else Outcome.PASSED

    def undisturbed(self, test: str, seed: int) -> Outcome:
        """The test in which a seed's time crosses the total limit fails, and those after it are not run."""
        times = self._times
        position = list(self.scripts).index(test)
        if sum(times[:position]) > self.total_limit:
            return Outcome.NOT_RUN
        return Outcome.FAILED if sum(times[: position + 1]) > self.total_limit else self.alone(test, seed)

    def legal_outcomes(self, reported: Outcomes) -> Iterator[tuple[Run, set[Outcome]]]:
        """Yield each run that must be accounted for, with the outcomes that it may have."""
        # A smaller -n must keep the seeds that have a result, and may keep the others.
        kept = {run[1] for run, was in self.recorded.items() if was is not Outcome.NOT_RUN or run in reported}
        for seed in sorted({*self.seeds, *kept}):
            for test in self.scripts:
                yield (test, seed), self._legal_for((test, seed), reported)

    def _legal_for(self, run: Run, reported: Outcomes) -> set[Outcome]:
        before, seed = self.recorded.get(run, Outcome.NOT_RUN), run[1]
        if before in (Outcome.PASSED, Outcome.FAILED):
            return {before}
        legal = {self.undisturbed(*run)}
        if self._may_end_early(reported):
            legal |= {before, Outcome.NOT_RUN}
        if self.stops & LOSSES:
            legal.add(Outcome.INCONCLUSIVE)
        if self._is_out_of_order(seed, reported):  # so another test may be the one that crosses the limit
            has_failure = any(reported.get((test, seed)) is Outcome.FAILED for test in self.scripts)
            if has_failure or self._may_end_early(reported):
                legal |= {self.alone(*run), Outcome.FAILED, Outcome.NOT_RUN}
        return legal

    def _is_out_of_order(self, seed: int, reported: Outcomes) -> bool:
        """Whether a seed is too slow, and one of its runs was counted while the time of an earlier one was unknown."""
        unknown = {Outcome.NOT_RUN, Outcome.INCONCLUSIVE} if self.stops & LOSSES else {Outcome.NOT_RUN}
        outcomes = [reported.get((test, seed), Outcome.NOT_RUN) for test in self.scripts]
        has_gap = any(one in unknown and other is not Outcome.NOT_RUN for one, other in pairwise(outcomes))
        is_too_slow = sum(self._times) > self.total_limit
        return seed in self.out_of_order or (is_too_slow and has_gap and self._may_end_early(reported))

    def legal_exits(self, reported: Outcomes) -> set[Exit]:
        """The verdicts that may follow from the outcomes of the runs."""
        made = {run for run, outcome in reported.items() if outcome is not Outcome.NOT_RUN}
        missing = [run for run in reported.keys() - made if run[1] not in self.out_of_order]
        lacks_runs = any(self.undisturbed(*run) is not Outcome.NOT_RUN for run in missing)
        lacks_tests = {test for test, _ in made} != set(self.scripts)
        is_cut_short = lacks_runs and not self._may_end_by_option(reported)
        if Outcome.FAILED in reported.values():
            verdict = Exit.FAILED
        elif Outcome.INCONCLUSIVE in reported.values() or lacks_tests or is_cut_short:
            verdict = Exit.NO_VERDICT
        else:
            verdict = Exit.PASSED
        if self.stops & SIGNALS:  # after the last run, a signal only cuts the explanations short
            return {Exit.INTERRUPTED} if is_cut_short else {Exit.INTERRUPTED, verdict}
        return {verdict}

    def _may_end_early(self, reported: Outcomes) -> bool:
        return bool(self.stops & (SIGNALS | LOSSES)) or self._may_end_by_option(reported)

    def _may_end_by_option(self, reported: Outcomes) -> bool:
        stops_at = {Outcome.FAILED, Outcome.INCONCLUSIVE} if self.command == "test" else {Outcome.FAILED}
        has_failed = not stops_at.isdisjoint(reported.values())
        return bool(self.stops & TIMES) or (Stop.FIRST_FAILURE in self.stops and has_failed)
