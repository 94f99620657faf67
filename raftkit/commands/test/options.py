"""The parsed options of ``raftkit test``, and the settings that follow from them."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import TYPE_CHECKING

from raftkit.contract import locate
from raftkit.course.name_filter import NameFilter
from raftkit.model import Limits, Profile, RunMode
from raftkit.sessions.test_session.plan import Settings
from raftkit.suite import PARTS
from raftkit.support.paths import impls_dir, new_run_folder

if TYPE_CHECKING:
    from raftkit.sessions.open_failures import FailedRuns


@dataclass(frozen=True, slots=True, kw_only=True)
class Options:
    """The command line, parsed and checked.

    Attributes:
        names: The arguments, which name tests, such as ["2A", "my.yaml"].
        default_names: The tests to run without ``names``: those of the project's settings, or the lab's parts.
        wants_all_tests: Whether the user has narrowed the tests neither by name nor by an option. Then the lab's come
            first, the chaos tests (*storms* and named scenarios) run if those pass, and some passes are checked.
        implementation: The value of ``--impl``, or None for the implementation in the current folder.
        runs_pinned_seeds: Whether tests also get their pinned seeds: neither ``--seed`` nor ``--seeds`` was given.
        jobs: The number of workers, or None to let raftkit choose.
        name_filter: The condition of ``-k`` and ``-run`` on a test's id and title.
        filter_options: The options that give ``name_filter`` and ``profile``, for commands that raftkit suggests.
        max_failures: The number of failures after which no further test starts, or 0 for no limit.
        durations: How many of the slowest runs to list: 0 for all, and None for no list.
        repeat: The earlier failures that ``--last-failed`` or ``--watch`` runs again, in the place of ``seeds``.
        is_watching: Whether ``repeat`` comes from ``--watch``.
    """

    names: list[str]
    default_names: list[str] = field(default_factory=lambda: list(PARTS))
    wants_all_tests: bool = False
    implementation: str | None
    seeds: list[int]
    runs_pinned_seeds: bool = False
    limits: Limits
    jobs: int | None
    trace_dir: Path | None = None
    json: Path | None = None
    junit: Path | None = None
    name_filter: NameFilter | None = None
    filter_options: tuple[str, ...] = ()
    profile: Profile = Profile.LAB
    max_failures: int = 0
    durations: int | None = None
    check_determinism: bool = False
    mode: RunMode = field(default_factory=RunMode)
    quiet: bool = False
    verbose: bool = False
    repeat: FailedRuns | None = None
    is_watching: bool = False

    def make_settings(self, implementation: str) -> Settings:
        """Return the settings of a session that begins now, for the implementation that has been found."""
        # Usually only one of several similar failures gets an instrumented rerun, because `raftkit why` can do the
        # others later. But a program that reads a report cannot call `why`, and -v prints each failure right after its
        # log.
        needs_every_line = bool(self.json or self.junit or self.verbose)
        # `checks_rules` means that the user has typed `--oracles all`. That asks for further runs after pytest, which
        # read it from these options. It must not change the first run of a test, or its repeat command.
        first_run_mode = replace(self.mode, checks_rules=False)
        return Settings(
            implementation=implementation,
            title=implementation,
            spec=locate(implementation, impls=impls_dir(), cwd=Path.cwd()).spec,
            folder=new_run_folder(self.seeds[0]).absolute(),
            limits=self.limits,
            trace_dir=_absolute(self.trace_dir),
            json=_absolute(self.json),
            live_logs=self.verbose,
            mode=first_run_mode,
            check_determinism=self.check_determinism,
            instruments_later=not needs_every_line,
        )

    @property
    def checks_every_pass(self) -> bool:
        """Whether every run that passes is made again to check the servers' fields, as ``--oracles all`` asks."""
        return self.mode.checks_rules

    @property
    def checks_some_passes(self) -> bool:
        """Whether at least a sample of them is. Whoever asks for all tests wants no quick answer, and gets that."""
        return self.checks_every_pass or self.wants_all_tests


def _absolute(path: Path | None) -> Path | None:
    return None if path is None else path.absolute()
