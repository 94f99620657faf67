"""The plugin's options, and what follows from them for a run.

The names are plain words, which projects use as well. So they exist only in runs with suites, and only
if no other plugin has declared them. ``--trace`` belongs to pytest's debugger, hence ``--trace-dir``.
"""

from __future__ import annotations

import os
import tempfile
from argparse import SUPPRESS
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

import pytest

from raftkit.model import (
    LARGEST_CLOCK_FACTOR,
    SCHEDULE,
    STORM,
    Clock,
    DiskModel,
    Limits,
    OracleSet,
    RunMode,
    comes_last,
    schedules,
)
from raftkit.pytest_plugin.chosen_runs import CHOSEN
from raftkit.pytest_plugin.suite_files import names_suites
from raftkit.runs.options import RUN_OPTIONS
from raftkit.support.option_values import (
    SEED_BOUND,
    draw_seed,
    nanoseconds,
    parse_duration,
    parse_seeds,
    parse_size,
    seeds_text,
)
from raftkit.support.paths import impls_dir, new_run_folder

if TYPE_CHECKING:
    from raftkit.runner.request import RunRequest

_Number = TypeVar("_Number", int, float)
STORM_SEEDS = 4
"""With how many seeds storms run after the lab's tests, where no more are named."""
RAFT_STORM_SEEDS = 2
"""The same for the part ``storm`` in a default run, where the aimed storms find more for their time."""
FIRST_PASSED, FIRST_FAILED = "first-passed", "first-failed"
"""What the controller tells workers whose storms wait: all tests before them have passed, or one has not."""
_PLAN = pytest.StashKey["SharedDecisions"]()
_SETTINGS = pytest.StashKey["Settings"]()

_METAVARS = {
    "--impl": "SPEC",
    "--seed": "N",
    "--seeds": "LIST",
    "--test-limit": "TIME",
    "--total-limit": "TIME",
    "--cpu-limit": "TIME",
    "--memory-limit": "SIZE",
    "--trace-dir": "DIR",
    "--result-json": "FILE",
}
_FLAGS = ("--isolate", "--apart", "--preempt", "--race", "--fail-on-remarks", "--check-determinism")
_CHOICES: dict[str, dict[str, Any]] = {
    "--oracles": {"choices": [each.value for each in OracleSet], "default": OracleSet.ALL.value},
    "--clock": {"choices": [each.value for each in Clock], "default": Clock.VIRTUAL.value},
    "--disk": {"choices": [each.value for each in DiskModel], "default": DiskModel.KILL.value},
    "--clock-factor": {"type": int, "metavar": "N", "default": 1},
    "--schedule": {"type": int, "choices": schedules.KNOWN_SCHEDULES, "default": SCHEDULE},
}
_USUAL_LIMITS = {
    "--test-limit": "120s",
    "--total-limit": "600s",
    "--cpu-limit": "120s",
    "--memory-limit": "1GiB",
}
_HELP = {
    **RUN_OPTIONS,
    **{name: f"{RUN_OPTIONS[name]} Default: {usual}." for name, usual in _USUAL_LIMITS.items()},
    "--trace-dir": "The folder for the traces of all tests.",
    "--result-json": "The file for the results. It is updated while tests run.",
    "--live-logs": "Show what implementations log.",
    "--storms-last": SUPPRESS,  # for raftkit test, which puts them last
    "--watch-later": SUPPRESS,  # for raftkit test, which examines one failure of each defect at the end
}
_OPTIONS: dict[str, dict[str, Any]] = {
    **{name: {"metavar": metavar} for name, metavar in _METAVARS.items()},
    **{name: {"action": "store_true"} for name in (*_FLAGS, "--live-logs", "--storms-last", "--watch-later")},
    **_CHOICES,
}


def add_options(parser: pytest.Parser, taken: Collection[str] = ()) -> None:
    """Declare the options, but for names that are ``taken``: by the project's conftest.py, or by another plugin."""
    group = parser.getgroup("raftkit", "Raft implementations in virtual time (raftkit)")
    for name, how in _OPTIONS.items():
        if name not in taken:
            group.addoption(name, dest=_dest(name), help=_HELP[name], **how)


def are_wanted(arguments: Sequence[str], folder: Path) -> bool:
    """Whether a run of pytest has suites and asks for one of the options, or asks for help, or names the plugin."""
    given = {argument.partition("=")[0] for argument in arguments}
    if not given.isdisjoint({"-h", "--help"}):
        return True
    if any("raftkit.pytest_plugin" in text for text in (*arguments, os.environ.get("PYTEST_PLUGINS", ""))):
        return True
    # The controller makes these folders. A worker must not take them for the places to collect from.
    paths = [now for last, now in pairwise(["", *arguments]) if last not in ("--basetemp", "--trace-dir")]
    return not given.isdisjoint(_OPTIONS) and names_suites(paths, folder, below=True)


def taken_names(parser: pytest.Parser) -> set[str]:
    """Return the option names that other plugins have declared; pytest has no public API for this."""
    groups = [parser._anonymous, *parser._groups]
    return {name for group in groups for option in group.options for name in option.names()}


def has_options(config: pytest.Config) -> bool:
    """Whether any of them was given."""
    return any(config.getoption(_dest(name), None) is not None for name in _METAVARS)


def _dest(name: str) -> str:
    return "raftkit_" + name.removeprefix("--").replace("-", "_")


# --- what was asked for ---


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings:
    """The parsed options.

    Attributes:
        implementation: As the user named it, or would have.
        title: The same, for a run's first and last line.
        spec: The same, absolute.
        seeds: As given; empty when one is to be drawn.
        limits: For each test, and for the run.
        trace_dir: Where every trace is kept, or None.
        json: Where results are written, or None.
        storms_last: Whether storms and scenarios wait until all other tests have passed. Storms then have more seeds.
        examines_later: Whether the workers leave it to the command to look for the lines of failures.
    """

    implementation: str
    title: str
    spec: str
    seeds: list[int] = field(default_factory=list)
    limits: Limits = field(default_factory=Limits)
    trace_dir: Path | None = None
    json: Path | None = None
    live_logs: bool = False
    mode: RunMode = field(default_factory=RunMode)
    check_determinism: bool = False
    storms_last: bool = False
    examines_later: bool = False

    def request(self, suite: str, test: str, seed: int, trace_file: str) -> RunRequest:
        """Return what a runner child needs to run a test."""
        from raftkit.runner.purpose import ForVerdict
        from raftkit.runner.request import RunRequest  # a run of pytest without suites needs none

        return RunRequest(
            suite=os.path.abspath(suite),
            test=test,
            implementation=self.spec,
            seed=seed,
            limits=self.limits,
            trace_file=trace_file,
            purpose=ForVerdict(live_logs=self.live_logs),
            mode=self.mode,
            asks_go_test=True,
        )


def settings(config: pytest.Config) -> Settings:
    """Parse the options, once.

    Raises:
        pytest.UsageError: A value is not accepted; the message says what is.
    """
    if _SETTINGS not in config.stash:
        config.stash[_SETTINGS] = _understand(config)
    return config.stash[_SETTINGS]


def _understand(config: pytest.Config) -> Settings:
    from raftkit.contract import title_of

    def given(name: str) -> Any:
        return config.getoption(_dest(name), None)

    if given("--seed") is not None and given("--seeds") is not None:
        raise pytest.UsageError("use only one of --seed and --seeds")
    if given("--impl") is None and (named := _impl_of_the_project(config)):
        config.option.raftkit_impl = named  # xdist hands it to its workers
    named = given("--impl") or _default(config)
    return Settings(
        implementation=named,
        title=named if given("--impl") else title_of(named),
        spec=_spec(named, config),
        seeds=_seeds(given("--seed"), given("--seeds")),
        limits=_limits(given),
        trace_dir=_path(given("--trace-dir"), config),
        json=_path(given("--result-json"), config),
        live_logs=bool(config.getoption("raftkit_live_logs", False)),
        mode=RunMode(
            isolate=bool(config.getoption("raftkit_isolate", False)),
            apart=bool(config.getoption("raftkit_apart", False)),
            oracles=OracleSet(config.getoption("raftkit_oracles", OracleSet.ALL.value)),
            preempt=bool(config.getoption("raftkit_preempt", False)),
            race=bool(config.getoption("raftkit_race", False)),
            clock=Clock(config.getoption("raftkit_clock", Clock.VIRTUAL.value)),
            schedule=config.getoption("raftkit_schedule", SCHEDULE),
            fail_on_remarks=bool(config.getoption("raftkit_fail_on_remarks", False)),
            disk=DiskModel(config.getoption("raftkit_disk", DiskModel.KILL.value)),
            clock_factor=_clock_factor(config.getoption("raftkit_clock_factor", 1)),
        ),
        check_determinism=bool(config.getoption("raftkit_check_determinism", False)),
        storms_last=bool(config.getoption("raftkit_storms_last", False)),
        examines_later=bool(config.getoption("raftkit_watch_later", False)),
    )


def _impl_of_the_project(config: pytest.Config) -> str:
    """What was given as ``--impl``, where a conftest.py has an option of this name: if it is a file, it is meant."""
    given = config.getoption("--impl", None)
    is_typed = any(str(argument).startswith("--impl") for argument in config.invocation_params.args)
    return given if is_typed and isinstance(given, str) and Path(given).exists() else ""


def _default(config: pytest.Config) -> str:
    from raftkit.contract import default_implementation
    from raftkit.errors import ContractError

    try:
        return default_implementation(config.invocation_params.dir)
    except ContractError as error:
        raise pytest.UsageError(str(error)) from None


def _spec(named: str, config: pytest.Config) -> str:
    """Find the implementation; on a worker the controller has found it already."""
    if handed := getattr(config, "workerinput", {}).get("raftkit", {}).get("spec"):
        return str(handed)
    from raftkit.contract import locate
    from raftkit.errors import ContractError

    try:
        return locate(named, impls=impls_dir(), cwd=config.invocation_params.dir).spec
    except ContractError as error:
        raise pytest.UsageError(str(error)) from None


def _seeds(one: str | None, many: str | None) -> list[int]:
    try:
        return parse_seeds(one or many or "") if one or many else []
    except ValueError as error:
        raise pytest.UsageError(f"{'--seed' if one else '--seeds'}: {error}") from None


def _clock_factor(factor: int) -> int:
    if not 1 <= factor <= LARGEST_CLOCK_FACTOR:
        raise pytest.UsageError(f"--clock-factor: {factor} is not between 1 and {LARGEST_CLOCK_FACTOR}")
    return factor


def _limits(given: Any) -> Limits:
    def value(name: str, parse: Callable[[str], _Number]) -> _Number:
        try:
            return parse(_USUAL_LIMITS[name] if given(name) is None else given(name))
        except ValueError as error:
            raise pytest.UsageError(f"{name}: {error}") from None

    return Limits(
        test_ns=nanoseconds(value("--test-limit", parse_duration)),
        total_ns=nanoseconds(value("--total-limit", parse_duration)),
        cpu_seconds=value("--cpu-limit", parse_duration),
        memory_bytes=value("--memory-limit", parse_size),
    )


def _path(text: str | None, config: pytest.Config) -> Path | None:
    return None if text is None else config.invocation_params.dir / text


# --- decisions shared with the workers ---


@dataclass(frozen=True, slots=True)
class SharedDecisions:
    """What the controller decides and its workers must not decide again.

    Attributes:
        spec: The implementation, absolute; empty when none was named.
        folder: Where this run leaves its traces and results.
        signal: The beginning of the names of files by which the controller calls workers off.
        own_seeds: For ``--last-failed``, the seeds of each test, by ``/path/suite.yaml::TestX``.
    """

    seeds: list[int]
    spec: str
    folder: str
    signal: str
    own_seeds: dict[str, list[int]]

    @property
    def headline(self) -> str:
        """The seeds, as people read them."""
        return f"seed {self.seeds[0]}" if len(self.seeds) == 1 else f"seeds {seeds_text(self.seeds)}"


def plan(config: pytest.Config) -> SharedDecisions:
    """Decide, once on the controller; on a worker take what was decided."""
    if _PLAN not in config.stash:
        handed = getattr(config, "workerinput", {}).get("raftkit")
        config.stash[_PLAN] = SharedDecisions(**handed) if handed else _decide(config)
    return config.stash[_PLAN]


def waits(part: str, test: str, config: pytest.Config) -> bool:
    """Whether a test waits until all others have passed."""
    return comes_last(part, test) and settings(config).storms_last


def storm_seeds(seeds: list[int], part: str = "") -> list[int]:
    """The seeds of storms that come last, in a run that has these."""
    count = RAFT_STORM_SEEDS if part == STORM else STORM_SEEDS
    return seeds if len(seeds) >= count else [(seeds[0] + n) % SEED_BOUND for n in range(count)]


def has_plan(config: pytest.Config) -> bool:
    """Whether anything was decided yet."""
    return _PLAN in config.stash


def _decide(config: pytest.Config) -> SharedDecisions:
    """Decide. Cheap, and it never fails: it happens in every run with xdist, suites or not."""
    asked = settings(config) if has_options(config) else None
    seeds = (asked.seeds if asked else []) or [draw_seed()]
    chosen = config.stash.get(CHOSEN, None)
    return SharedDecisions(
        seeds=seeds,
        own_seeds=chosen.own_seeds if chosen else {},
        spec=asked.spec if asked else "",
        folder=str(config.invocation_params.dir / new_run_folder(seeds[0])),
        signal=os.path.join(tempfile.gettempdir(), f"raftkit-{os.getpid()}-{os.urandom(8).hex()}"),
    )
