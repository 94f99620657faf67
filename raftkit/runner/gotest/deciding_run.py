"""The runs that one test makes with one seed, and which of them decides its verdict. Mostly there is only one.

With ``--oracles all``, the program with taps runs. If the tester complains, the one without runs too, and decides: taps
use memory, and show in stacks. A wrong step in the fields fails only a run to which nothing else objects, unless the
mode seeks that very step.

With ``--harsh``, a failure counts only by evidence, as in ``raftkit/runner/setup/slow_runs.py``:

1. It proves a bug by itself, as two leaders do.
2. The seed fails without pauses, too. That run is also made after a pass, because pauses can hide a bug.
3. An oracle objects.
4. The trace shows that the run is stuck long after its last pause.
"""

import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from raftkit.errors import RaftkitError
from raftkit.model import SECOND, Failure, RunMode, SideFailure, Verdict, schedules
from raftkit.model.slow_places import LONGEST_PAUSE_NS, LastPause
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.go_test_output import GoTestOutput, read_output
from raftkit.runner.gotest.harsh import excused, proves_bug
from raftkit.runner.gotest.history_pages import find_histories, with_kept_names
from raftkit.runner.gotest.process import GoTestProgram, ProcessResult
from raftkit.runner.gotest.verdict import Ending, judge
from raftkit.support.explaining_limits import AFTER_STEP_NS
from raftkit.worlds.go import FIELDS_OF_ALL, NO_SERVERS

if TYPE_CHECKING:
    from raftkit.runner.gotest.tracing.rule_check import RuleCheck
    from raftkit.runner.gotest.tracing.tap_reader import TapReader


@dataclass(frozen=True, slots=True, kw_only=True)
class GoTestRun:
    """One process of a test.

    Attributes:
        ending: None for a pass.
        histories: The pages that the tester has drawn, each with its name in a run's folder.
        check: What the oracles say, if they were asked.
        unpaused_ns: As in ``Result``.
        repeat: Makes it again, with some attributes of its program changed.
    """

    ended: ProcessResult
    output: GoTestOutput
    ending: Ending | None
    histories: dict[Path, str]
    has_pauses: bool
    has_fields: bool = False
    check: "RuleCheck | None" = None
    unpaused_ns: int = 0
    repeat: Callable[..., ProcessResult] | None = None

    @property
    def failure(self) -> Failure | None:
        """What counts against the lab, if anything."""
        return self.ending.failure if self.ending and self.ending.verdict.is_failure else None


Start = Callable[[GoTestProgram], GoTestRun]
"""Runs one test with one seed in a program."""


@dataclass(frozen=True)
class SeedRunner:
    """Runs the tests of one package.

    Attributes:
        built_for: The mode for which the program was built. Runs may differ from it in their pauses and checks.
        built_in: The module's folder on the machine that has built the program, if that is another one.
    """

    package: Package
    program: GoTestProgram
    built_for: RunMode
    should_stop: Callable[[], bool]
    built_in: Path | None = None

    @contextmanager
    def starting(self, test: str, seed: int) -> Iterator[Start]:
        """Yield what makes runs of a test. Their files last until the block ends."""
        with ExitStack() as folders:

            def start(program: GoTestProgram) -> GoTestRun:
                folder = TemporaryDirectory(
                    prefix="run-", dir=program.path.parent, ignore_cleanup_errors=True
                )
                run = self._run(program, test, seed, Path(folders.enter_context(folder)))
                return replace(run, repeat=lambda **changes: start(replace(program, **changes)).ended)

            yield start

    def decide(
        self,
        start: Start,
        mode: RunMode,
        *,
        has_passed: bool = False,
        checks_fields: bool = True,
        found_ns: int | None = None,
    ) -> GoTestRun:
        """Return the run that decides. ``has_passed`` says that the seed is known to pass without pauses.

        ``found_ns`` says when an earlier check of this run has found what is sought, so that the rest need not be read.
        """
        if found_ns and not mode.sought_step:
            checks_fields = False  # an oracle or the tester has found it
        program, tapped = replace(self.program, has_pauses=mode.harsh), None
        if mode.checks_rules and program.tapped:
            has_fields = checks_fields and schedules.GOTEST_CHECKS_FIELDS.is_in(mode.schedule)
            tapped = start(with_taps(program, has_fields=has_fields))
        if tapped and mode.sought_step:
            if found_ns and (early := self._step_at(found_ns, mode.sought_step, tapped)):
                return replace(tapped, ending=Ending(Verdict.FAILED, early))
            check = self.check(tapped)
            if step := check.find_step(mode.sought_step):
                return replace(tapped, check=check, ending=Ending(Verdict.FAILED, step))
        run = self._decide_without_fields(start, mode, program, tapped, has_passed)
        if run.check and run.check.wrong_steps and not (run.failure or mode.sought_step):
            return replace(run, ending=Ending(Verdict.FAILED, run.check.wrong_steps[0]))
        return run

    def _step_at(self, found_ns: int, variant: str, whole: GoTestRun) -> Failure | None:
        """Return the wrong step at a time, if a run that ends soon after it shows it."""
        stop_ns = found_ns + AFTER_STEP_NS[0]
        if whole.repeat is None or stop_ns + SECOND >= whole.ended.lab_ns:
            return None
        step = self.check(replace(whole, ended=whole.repeat(stop_ns=stop_ns))).find_step(variant)
        return step if step and step.any_evidence.rule_broken_ns == found_ns else None

    def _decide_without_fields(
        self, start: Start, mode: RunMode, program: GoTestProgram, tapped: GoTestRun | None, has_passed: bool
    ) -> GoTestRun:
        # The program with taps has no race detector.
        run = tapped if tapped and not (tapped.ending or mode.race) else start(program)
        if run.failure and (not mode.harsh or proves_bug(run.failure, run.output, self.package.root)):
            return run
        if mode.harsh and not has_passed:
            if (without_pauses := start(self.program)).failure:
                return without_pauses
            run = replace(run, unpaused_ns=without_pauses.ended.lab_ns)
        if run.failure and program.tapped:
            tapped = tapped or start(with_taps(program))
        if tapped:
            run = replace(run, check=self.check(tapped, seeks_stall=bool(run.failure)))
        if run.check and run.check.broken_rule:
            return replace(run, ending=Ending(Verdict.FAILED, run.check.broken_rule))
        if not (run.ending and run.failure):
            return run
        if stall := self._proved_stall(run, program, start):
            observed = "; ".join(
                filter(None, (run.failure.observed, f"slowness cannot excuse this: {stall}"))
            )
            return replace(run, ending=replace(run.ending, failure=replace(run.failure, observed=observed)))
        return replace(run, ending=excused(run.failure))

    def check(self, tapped: GoTestRun, *, seeks_stall: bool = False) -> "RuleCheck":
        """Give a run of the program with taps to the oracles."""
        from raftkit.runner.gotest.tracing.rule_check import check_rules  # slow to import

        sources = self.program.sources if tapped.has_fields else None
        return check_rules(
            self._reader, tapped.ended, seeks_stall=seeks_stall, sources=sources, repeat=tapped.repeat
        )

    def find_side_failure(self) -> SideFailure | None:
        """Return the safety rule that was broken while the names for the checks were learned."""
        with suppress(RaftkitError, OSError):  # the user may edit the lab during a hunt
            return self._reader.names.find_failure() if self.program.tapped else None
        return None

    @cached_property
    def _reader(self) -> "TapReader":
        from raftkit.runner.gotest.tracing.tap_reader import TapReader

        return TapReader(self.package, self.built_for, self.program.limits)

    def _proved_stall(self, run: GoTestRun, program: GoTestProgram, start: Start) -> str:
        """If the pauses went on while the tester waited, it must also wait in vain when they end before."""
        if run.check is None or not run.check.stall:
            return ""
        if run.check.late_pauses_ns is None:
            return run.check.stall
        last = LastPause(
            at_ns=0, place=0, percent=0, others_until_ns=run.check.late_pauses_ns - LONGEST_PAUSE_NS
        )
        again = start(with_taps(replace(program, last_pause=last)))
        check = self.check(again, seeks_stall=bool(again.failure))
        return run.check.stall if check.stall and check.late_pauses_ns is None else ""

    def _run(self, program: GoTestProgram, test: str, seed: int, folder: Path) -> GoTestRun:
        package = self.package
        ended = program.run_test(test, seed, folder, self.should_stop)
        output = read_output(ended.output, has_stacks=ended.has_stacks, has_races=self.built_for.race)
        histories = find_histories(folder)
        output = replace(output, lines=with_kept_names(output.lines, histories))
        if self.built_in:  # stacks name the files there, and the judge reads those here
            paths = f"{self.built_in}/", f"{package.root}/"
            output = replace(output, dump=_moved(output.dump, *paths), race=_moved(output.race, *paths))
        ending = judge(
            test, ended, output, program.limits, package.root, package.folder, isolate=program.isolate
        )
        return GoTestRun(
            ended=ended,
            output=output,
            ending=ending,
            histories=histories,
            has_pauses=program.has_pauses,
            has_fields=program.recorded_servers == FIELDS_OF_ALL,
        )


def with_taps(program: GoTestProgram, *, has_fields: bool = False) -> GoTestProgram:
    """Return the twin of a program that records what the oracles read, and perhaps the fields."""
    assert program.tapped is not None
    return replace(program, path=program.tapped, recorded_servers=FIELDS_OF_ALL if has_fields else NO_SERVERS)


def _moved(stacks: str, old: str, new: str) -> str:
    """Only at the start of a line: a lab in ``/src`` must not move ``/usr/local/go/src/sync``."""
    return re.sub(rf"(?m)^([ \t]+){re.escape(old)}", lambda found: found[1] + new, stacks)
