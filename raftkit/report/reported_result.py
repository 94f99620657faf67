"""A result with what only the run knows about it: how to repeat it, and where its trace is."""

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from raftkit.course.names import own_part
from raftkit.model import SIMULATOR_VERSION, Failure, Result
from raftkit.report.other_simulator import repeat_lines
from raftkit.support.text import sanitize_line

if TYPE_CHECKING:
    from raftkit.report.failure.needs import Needs


@dataclass(frozen=True, slots=True, kw_only=True)
class ReportedResult:
    """One settled result, ready to be reported.

    Attributes:
        repeat: The exact command that runs its seed again.
        simulator_version: Another one than today's only for a stored result. Then ``repeat`` makes a different run.
        trace: The trace's path as shown to people; empty when none was kept.
        folder: The name of its folder in the run's, if it is to have one.
        argument: What follows ``raftkit why`` to open it. It is None if nothing is kept, and empty if the reader
            must first repeat the run, as a student must after a grading.
        files: Other files to look at, each as a label and a path.
        group: Equal for failures of one cause, if the command knows that better than the failure's fields do.
        like: The folder of a failure that looks the same, if only that one has had an instrumented rerun.
        implementation: Its absolute spec, by which the files of ``failure.code`` are found; may be empty.
        gotest: The command that runs the course's own tests, if the lab has them and they lack the failed check.
        needs: What its defect needs, if raftkit has searched for that.
    """

    result: Result
    repeat: str
    simulator_version: int = SIMULATOR_VERSION
    trace: str = ""
    folder: str = ""
    argument: str | None = ""
    files: tuple[tuple[str, str], ...] = ()
    group: tuple[str, ...] = ()
    like: str = ""
    implementation: str = ""
    gotest: str = ""
    needs: "Needs | None" = None

    @property
    def is_of_other_simulator(self) -> bool:
        return self.simulator_version != SIMULATOR_VERSION

    @property
    def repeat_lines(self) -> list[str]:
        """The command that repeats this very run, and then what it needs, if anything."""
        return repeat_lines(self.repeat, self.simulator_version)

    @property
    def can_cost_points(self) -> bool | None:
        """Whether the course's tests have all that its defect needs; None if no search has decided that."""
        return self.needs.can_cost_points if self.needs else None

    @property
    def course_command(self) -> str:
        """The command for the course's own tests, unless they are known to lack what its defect needs."""
        return "" if self.can_cost_points is False else self.gotest

    @property
    def failure(self) -> Failure:
        """Its failure; a result without one has its verdict and its reason."""
        return self.result.failure or Failure(kind=self.result.verdict.value, summary=self.result.reason)


def repeat_command(names: Sequence[str], implementation: str, seed: int, options: Sequence[str]) -> str:
    """Return the command that runs these tests again, quoted for a shell."""
    words = ["raftkit", "test", *names, "--impl", implementation, "--seed", str(seed), *options]
    # A project's settings may have a profile that skips tests of these parts. It never skips a test that is named.
    if not {"2B", "2C"}.isdisjoint(map(own_part, names)):
        words += ["--profile", "lab"]
    return shlex.join(words)


A_WHILE = ("--for", "5m")
"""Ends a command that ``next_line`` suggests, which could otherwise take an hour."""


def next_line(purpose: str, arguments: Sequence[str]) -> str:
    """Return the line that follows a pass: the one command that tests harder, and what it adds."""
    return sanitize_line(f"next, {purpose}: {shlex.join(['raftkit', *arguments])}")


def faster_rows(repeat: str, failure: Failure) -> list[tuple[str, str]]:
    """Return the row with the command that repeats a run with faster clocks, if slow timers have failed it."""
    factor = failure.explanation.clock_factor if failure.explanation else 0
    without_factor = re.sub(r" --clock-factor=\d+", "", repeat)
    return [("faster", f"{without_factor} --clock-factor={factor}")] if factor and repeat else []
