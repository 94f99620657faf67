"""The parsed options of ``raftkit test``, and the settings that pytest gets of them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.course.name_filter import NameFilter
from raftkit.model import Limits, RunMode
from raftkit.pytest_plugin.settings import FieldChecks, Settings
from raftkit.support.paths import impls_dir

if TYPE_CHECKING:
    from raftkit.pytest_plugin.chosen_runs import ChosenRuns
    from raftkit.pytest_plugin.reporter import OnDefects
    from raftkit.runs.open_failures import FailedRuns


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """What the user has asked for.

    Attributes:
        names: The command's arguments, which name tests.
        storms_last: Whether the user wants all tests: first the lab's, and the storms if those pass.
        implementation: As the user named it; None for the one in the current folder.
        jobs: None to let raftkit choose.
        fits: Which of the named tests run.
    """

    names: list[str]
    storms_last: bool = False
    implementation: str | None
    seeds: list[int]
    limits: Limits
    jobs: int | None
    trace_dir: Path | None = None
    json: Path | None = None
    junit: Path | None = None
    fits: NameFilter | None = None
    filter_options: tuple[str, ...] = ()
    """The options that give ``fits``."""
    fail_fast: bool = False
    check_determinism: bool = False
    mode: RunMode = field(default_factory=RunMode)
    quiet: bool = False
    verbose: bool = False
    on_single_failure: Callable[[Path], None] | None = None
    """Called before the last screen with the failure's folder, if exactly one test has failed."""
    on_defects: OnDefects | None = None
    """Called before the last screen with the run's folder, its defects, and a function that prints a warning."""
    repeat: FailedRuns | None = None
    """The open failures that ``--last-failed`` or ``--watch`` repeats."""
    is_watching: bool = False

    @property
    def is_repeat(self) -> bool:
        return self.repeat is not None

    def settings(self, implementation: str, chosen: ChosenRuns) -> Settings:
        """Return the settings for pytest, once the implementation is found and the runs are chosen."""
        from raftkit.contract import locate

        # A program that reads a report cannot ask `why` for a missing line, and -v shows each report after its log.
        needs_every_line = bool(self.json or self.junit or self.verbose)
        return Settings(
            implementation=implementation,
            title=implementation,
            spec=locate(implementation, impls=impls_dir(), cwd=Path.cwd()).spec,
            seeds=self.seeds,
            own_seeds=chosen.own_seeds,
            limits=self.limits,
            trace_dir=_absolute(self.trace_dir),
            json=_absolute(self.json),
            junit=self.junit,
            live_logs=self.verbose,
            # `--oracles all` asks for further runs. It changes neither a first run nor the command that repeats it.
            mode=replace(self.mode, checks_rules=False),
            field_checks=self._field_checks(),
            check_determinism=self.check_determinism,
            storms_last=self.storms_last,
            examines_later=not needs_every_line,
        )

    def _field_checks(self) -> FieldChecks:
        if self.mode.checks_rules:
            return FieldChecks.ALL
        if self.storms_last:  # the user has asked for all tests, and not for a quick answer
            return FieldChecks.SAMPLE
        return FieldChecks.NONE


def _absolute(path: Path | None) -> Path | None:
    return None if path is None else path.absolute()
