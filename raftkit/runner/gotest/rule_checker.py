"""Raftkit's own checks of a lab's test. They read a run of the program with taps."""

from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from typing import TYPE_CHECKING, Any

from raftkit.errors import RaftkitError
from raftkit.model import SECOND, Failure, RunMode, SideFailure
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.single_run import GoTestRun, RunProgram
from raftkit.runner.repeating.one_version import with_one_version
from raftkit.support.explaining_limits import AFTER_STEP_NS

if TYPE_CHECKING:
    from raftkit.runner.gotest.tracing.tap_reader import TapReader
    from raftkit.runner.gotest.tracing.taps import Tap


@dataclass(frozen=True)
class RuleChecker:
    """It remembers what it has read of the lab's source, so one checker should serve all runs of a program.

    Attributes:
        built_for: The mode for which the program was built.
    """

    package: Package
    program: GoTestProgram
    built_for: RunMode

    def check(self, tapped: GoTestRun, run_program: RunProgram, *, seeks_stall: bool = False) -> RuleCheck:
        """Give a run to the oracles, and to the invariants if it has recorded the servers' fields.

        Args:
            run_program: Starts a clone of a server from its disk, if a suspicion needs that witness.
            seeks_stall: Whether to look, too, for something that was overdue at the end.

        Raises:
            SourceChanged: The lab is no longer that of the program.
        """
        # These are slow to import.
        from raftkit.runner.gotest.tracing.clones import taps_of
        from raftkit.runner.gotest.tracing.rule_check import check_rules

        def rerun(**changes: Any) -> "list[Tap]":
            return taps_of(run_program(replace(tapped.program, **changes)).ended)

        sources = self.program.sources if tapped.program.records_fields else None

        def check() -> RuleCheck:
            return check_rules(self._reader, tapped.ended, rerun, seeks_stall=seeks_stall, sources=sources)

        # The program is built, but the reader looks at the lab's source, and may build it to learn its names.
        return with_one_version(check, self._forget_reader)

    def find_step_at(
        self, found_ns: int, kind: str, whole: GoTestRun, run_program: RunProgram
    ) -> Failure | None:
        """Return the violation at a known time, if a run that ends soon after it shows it. That is less to read."""
        stop_ns = found_ns + AFTER_STEP_NS[0]
        if stop_ns + SECOND >= whole.ended.lab_ns:
            return None  # the whole run is hardly longer
        beginning = run_program(replace(whole.program, stop_ns=stop_ns))
        step = self.check(beginning, run_program).find_step(kind)
        if step is not None and step.any_evidence.rule_broken_ns == found_ns:
            return step
        return None

    def find_side_failure(self) -> SideFailure | None:
        """Return the safety rule that was broken while the names in the lab's messages were learned."""
        if self.program.tapped is not None:
            with suppress(RaftkitError, OSError):  # the user may edit the lab during a batch
                return with_one_version(
                    lambda: self._reader.names.find_failure(),
                    self._forget_reader,
                )
        return None

    def _forget_reader(self) -> None:
        vars(self).pop("_reader", None)

    @cached_property
    def _reader(self) -> "TapReader":
        from raftkit.runner.gotest.tracing.tap_reader import TapReader  # slow to import

        return TapReader(self.package, self.built_for, self.program.limits)
