"""How a command must end, by ``docs/reference/results.md``. This file uses nothing of raftkit.

A command that nothing stops has exactly one legal ending. If it is stopped, timing decides which runs were made. The
model then says which outcomes each run may have, and which verdict follows from those that were reported.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, StrEnum, auto
from itertools import pairwise


class Outcome(StrEnum):
    PASSED = auto()
    FAILED = auto()
    INCONCLUSIVE = auto()
    NOT_RUN = auto()
    NOT_APPLICABLE = auto()
    EXCUSED = auto()  # by the slow places of --harsh; it is counted as inconclusive


class Exit(IntEnum):
    PASSED = 0
    FAILED = 1
    INTERRUPTED = 2
    NO_VERDICT = 3
    REFUSED = 4
    NOTHING = 5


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
HUNT_SEEDS = 10
LEARNING_RUN = "TestMessages", 1

Run = tuple[str, int]
"""A test and a seed."""
Outcomes = dict[Run, Outcome]
OUTCOMES = {
    "passes": Outcome.PASSED,
    "computes": Outcome.PASSED,
    "fails": Outcome.FAILED,
    "unsafe": Outcome.FAILED,
    "vacuous": Outcome.INCONCLUSIVE,
    "skipped": Outcome.NOT_APPLICABLE,
    "late": Outcome.EXCUSED,
}


@dataclass(frozen=True)
class Script:
    """A test that sleeps for some virtual seconds, and then ``passes``, ``fails``, or is ``flaky`` or ``vacuous``.

    A test of a suite can also be ``skipped``. A Go test that has met a slow place can complain that the lab is
    ``late``, or that it is ``unsafe``. A test that ``computes`` is busy for less than the limit, and passes.
    """

    seconds: int
    end: str


@dataclass(kw_only=True)
class Model:
    """One command, together with its resumes.

    Attributes:
        scripts: The chosen tests, in their order.
        unlucky: The runs in which a flaky test fails.
        slow: The runs that meet a slow place if they have any.
        mode: Further options, such as ``--harsh``.
        infers_skips: Whether raftkit skips tests by what it infers, and not by what is declared.
        is_unsafe_in_learning: Whether the run that learns the names in messages breaks a safety rule.
        only_runs: Those of ``--last-failed``; empty if each test has all seeds.
        findings: The runs in which the latest command has reported one.
        violations: How many of those it has confirmed.
        seeds: Those that were asked for last.
        stops: What has struck the latest command, and the options that a resume may have inherited.
        recorded: What was reported before the latest command.
        out_of_order: The seeds whose times an earlier command has summed with a gap.
    """

    command: str
    scripts: dict[str, Script]
    unlucky: set[Run]
    slow: set[Run]
    mode: str
    infers_skips: bool = False
    is_unsafe_in_learning: bool = False
    only_runs: set[Run] = field(default_factory=set)
    findings: Sequence[Run] = ()
    violations: int = 0
    seeds: Sequence[int]
    test_limit: int
    total_limit: int
    stops: set[Stop] = field(default_factory=set)
    recorded: Outcomes = field(default_factory=dict)
    out_of_order: set[int] = field(default_factory=set)

    def resume(self, recorded: Outcomes, runs: int | None) -> None:
        self.out_of_order = {seed for _, seed in recorded if self._is_out_of_order(seed, recorded)}
        self.seeds = range(self.seeds[0], self.seeds[0] + (runs or len(self.seeds)))
        self.recorded = recorded
        self.stops -= SIGNALS | LOSSES

    @property
    def fails_on_finding(self) -> bool:
        return bool(self.violations) or (bool(self.findings) and "--fail-on-warnings" in self.mode)

    @property
    def lacks_confirmation(self) -> bool:
        """Each finding here is a wrong value that repeats. Only a signal or a lost process can prevent that repeat."""
        return len(self.findings) > self.violations and not self.stops & (SIGNALS | LOSSES)

    def has_seen_broken_rule(self, reported: Outcomes) -> bool:
        """Each run in which servers talk needs the names."""
        return self.is_unsafe_in_learning and not {Outcome.PASSED, Outcome.FAILED}.isdisjoint(
            reported.values()
        )

    def is_excused_by_inference(self, reported: Outcomes) -> bool:
        """All tests are of one part."""
        return self.infers_skips and set(reported.values()) - {Outcome.NOT_RUN} == {Outcome.NOT_APPLICABLE}

    def _is_planned(self, test: str, seed: int) -> bool:
        return not self.only_runs or (test, seed) in self.only_runs

    def may_find(self, test: str, reported: Outcomes) -> bool:
        """Only a hunt has findings here, and only in a test that slow places make unsafe."""
        has_many_seeds = len({seed for _, seed in (*reported, *self.recorded)}) >= HUNT_SEEDS
        is_hunt = self.command == "gotest" and has_many_seeds and "--oracles" not in self.mode
        return is_hunt and self.scripts[test].end == "unsafe"

    def _end(self, test: str, seed: int) -> str:
        script = self.scripts[test]
        if script.seconds > self.test_limit and script.end != "skipped":
            return "fails"
        if script.end == "flaky":
            return "fails" if (test, seed) in self.unlucky else "passes"
        is_slow = "--harsh" in self.mode and (test, seed) in self.slow
        return "passes" if script.end in ("late", "unsafe") and not is_slow else script.end

    def _times(self, seed: int) -> list[int]:
        """A run that is unsafe with slow places is not made without them, so it has no time that counts."""
        return [
            0
            if self._end(test, seed) in ("skipped", "unsafe") or not self._is_planned(test, seed)
            else min(script.seconds, self.test_limit)
            for test, script in self.scripts.items()
        ]

    def is_too_slow(self, seed: int) -> bool:
        return sum(self._times(seed)) > self.total_limit

    def alone(self, test: str, seed: int) -> Outcome:
        """The outcome of a run if there were no total limit."""
        return OUTCOMES[self._end(test, seed)]

    def undisturbed(self, test: str, seed: int) -> Outcome:
        """The test in which a seed's time crosses the total limit fails, and those after it are not run."""
        times = self._times(seed)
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
                if self._is_planned(test, seed):
                    yield (test, seed), self._legal_for((test, seed), reported)

    def _legal_for(self, run: Run, reported: Outcomes) -> set[Outcome]:
        before, seed = self.recorded.get(run, Outcome.NOT_RUN), run[1]
        if before not in (Outcome.NOT_RUN, Outcome.INCONCLUSIVE):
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
        is_too_slow = self.is_too_slow(seed)
        return seed in self.out_of_order or (is_too_slow and has_gap and self._may_end_early(reported))

    def legal_exits(self, reported: Outcomes) -> set[Exit]:
        """The verdicts that may follow from the outcomes of the runs."""
        made = {run for run, outcome in reported.items() if outcome is not Outcome.NOT_RUN}
        missing = [run for run in reported.keys() - made if run[1] not in self.out_of_order]
        lacks_runs = any(self.undisturbed(*run) is not Outcome.NOT_RUN for run in missing)
        lacks_tests = {run[0] for run in made if reported[run] is not Outcome.EXCUSED} != set(self.scripts)
        is_cut_short = lacks_runs and not self._may_end_by_option(reported)
        if (
            Outcome.FAILED in reported.values()
            or self.fails_on_finding
            or self.has_seen_broken_rule(reported)
        ):
            verdict = Exit.FAILED
        elif (
            Outcome.INCONCLUSIVE in reported.values()
            or lacks_tests
            or is_cut_short
            or self.findings
            or self.is_excused_by_inference(reported)
        ):
            verdict = Exit.NO_VERDICT
        else:
            verdict = Exit.PASSED if Outcome.PASSED in reported.values() else Exit.NOTHING
        if self.stops & SIGNALS:  # after the last run, a signal only cuts the explanations short
            return {Exit.INTERRUPTED} if is_cut_short else {Exit.INTERRUPTED, verdict}
        return {verdict}

    def _may_end_early(self, reported: Outcomes) -> bool:
        return bool(self.stops & (SIGNALS | LOSSES)) or self._may_end_by_option(reported)

    def _may_end_by_option(self, reported: Outcomes) -> bool:
        stops_at = {Outcome.FAILED, Outcome.INCONCLUSIVE} if self.command == "test" else {Outcome.FAILED}
        has_failed = not stops_at.isdisjoint(reported.values()) or self.fails_on_finding
        has_failed |= self.has_seen_broken_rule(reported)
        return bool(self.stops & TIMES) or (Stop.FIRST_FAILURE in self.stops and has_failed)


@dataclass
class OpenRuns:
    """The law that a failure stays until it has passed, for one implementation.

    Attributes:
        by_mode: What ``--last-failed`` must still know. After an edit, it may forget that.
        ever: All that it may know.
    """

    by_mode: dict[str, set[Run]] = field(default_factory=dict)
    ever: set[Run] = field(default_factory=set)

    def add(self, model: Model, outcomes: Outcomes) -> None:
        own = self.by_mode.setdefault(model.mode, set())
        own -= {run for run, outcome in outcomes.items() if outcome in (Outcome.PASSED, Outcome.EXCUSED)}
        own |= {run for run, outcome in outcomes.items() if outcome is Outcome.FAILED}
        self.by_mode.setdefault("--harsh", set()).update(model.findings)
        not_passed = (
            run for run, outcome in outcomes.items() if outcome in (Outcome.FAILED, Outcome.INCONCLUSIVE)
        )
        self.ever |= {*not_passed, *model.findings}
        self.ever |= {
            run for run in outcomes if model.is_too_slow(run[1])
        }  # no test crosses that limit alone
        if model.has_seen_broken_rule(outcomes):
            own.add(LEARNING_RUN)
            self.ever.add(LEARNING_RUN)

    @property
    def runs(self) -> set[Run]:
        return set().union(*self.by_mode.values())
