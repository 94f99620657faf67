"""Turns plain pytest's options into the settings of a session, and chooses its seeds and its folder."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TypeVar

import pytest
from msgspec import UNSET

from raftkit.errors import RaftkitError, refuse_other_simulator
from raftkit.model import LARGEST_CLOCK_FACTOR, Clock, DiskModel, Limits, OracleSet, RunMode
from raftkit.model.log_topics import LogLevel, parse_log_level
from raftkit.pytest_plugin.failed_seeds import FailedSeeds, all_seeds, load_failed_seeds
from raftkit.pytest_plugin.options import given_value
from raftkit.pytest_plugin.project import setting
from raftkit.sessions.options import USUAL_LIMITS
from raftkit.sessions.test_session.plan import Settings
from raftkit.support.machine_faults import fault_of
from raftkit.support.option_values import (
    draw_seed,
    nanoseconds,
    parse_duration,
    parse_latency,
    parse_seeds,
    parse_size,
)
from raftkit.support.output_files import JSON_REPORT, OutputFile, make_folder, parse_output_path, refusal_of
from raftkit.support.paths import RUNS, impls_dir, new_run_folder

_Value = TypeVar("_Value")


def parse_settings(config: pytest.Config, session_folder: Path) -> Settings:
    """Make the settings that the options ask for.

    Raises:
        pytest.UsageError: A value is not accepted; the message says what is.
    """
    # Under pytest-xdist, projects without suites load this module too, and these imports are slow.
    from raftkit.contract import default_implementation, locate, title_of, with_tested_subclass
    from raftkit.runner.setup.find_test import require_utf8_paths

    start_folder = config.invocation_params.dir
    given_implementation = (
        given_value(config, "--impl") or _impl_of_the_project(config) or setting(config, "impl")
    )
    try:
        implementation = given_implementation or default_implementation(start_folder)
        location = locate(implementation, impls=impls_dir(), cwd=start_folder)
        require_utf8_paths(location.spec)
        if (version := given_value(config, "--schedule")) is not None:
            refuse_other_simulator(version, f"--schedule={version}")
        if given_value(config, "--isolate"):
            from raftkit.worlds.sandbox import isolation_here

            isolation_here().require()
    except RaftkitError as error:
        raise pytest.UsageError(str(error)) from None

    title = given_implementation or title_of(implementation)
    return Settings(
        implementation=implementation,
        title=with_tested_subclass(title, location.spec),
        spec=location.spec,
        folder=session_folder,
        limits=_limits(config),
        trace_dir=_output_path(config, "--trace-dir", make_folder),
        json=_output_path(config, "--result-json", lambda path: OutputFile(path, JSON_REPORT).check()),
        live_logs=bool(given_value(config, "--live-logs")),
        mode=_mode(config),
        check_determinism=bool(given_value(config, "--check-determinism")),
    )


def _mode(config: pytest.Config) -> RunMode:
    disk = given_value(config, "--disk")
    latency = given_value(config, "--latency")
    return RunMode(
        isolate=bool(given_value(config, "--isolate")),
        apart=bool(given_value(config, "--apart")),
        oracles=OracleSet(given_value(config, "--oracles") or OracleSet.ALL),
        preempt=bool(given_value(config, "--preempt")),
        holds_calls=not given_value(config, "--no-held-calls"),
        replace_persister=bool(given_value(config, "--replace-persister")),
        race=bool(given_value(config, "--race")),
        clock=Clock(given_value(config, "--clock") or Clock.VIRTUAL),
        fail_on_remarks=bool(given_value(config, "--fail-on-warnings")),
        disk=DiskModel(disk) if disk else None,
        clock_factor=_clock_factor(given_value(config, "--clock-factor")),
        latency=_parse("--latency", parse_latency, latency) if latency else None,
        log_level=_log_level(config),
    )


def _log_level(config: pytest.Config) -> LogLevel:
    """Return the value of pytest's own ``--log-level``. Its logging plugin cannot reach into a runner child."""
    text = config.getoption("log_level", None)
    if text is None:
        return UNSET
    return _parse("--log-level", parse_log_level, text)


def _impl_of_the_project(config: pytest.Config) -> str:
    """Return the value of an ``--impl`` that a conftest.py has declared, if the user has typed a path there.

    Otherwise the suites would pass with the reference, while the user believes that their own Raft was tested.
    """
    value = config.getoption("--impl", None)
    is_typed = any(str(argument).startswith("--impl") for argument in config.invocation_params.args)
    if is_typed and isinstance(value, str) and Path(value).exists():
        return value
    return ""


def _clock_factor(factor: int | None) -> int:
    if factor is None:
        return 1
    if not 1 <= factor <= LARGEST_CLOCK_FACTOR:
        raise pytest.UsageError(f"--clock-factor: {factor} is not between 1 and {LARGEST_CLOCK_FACTOR}")
    return factor


def _limits(config: pytest.Config) -> Limits:
    def value(name: str, parse: Callable[[str], _Value]) -> _Value:
        text = given_value(config, name)
        if text is None:
            text = setting(config, name.removeprefix("--")) or USUAL_LIMITS[name]
        return _parse(name, parse, text)

    return Limits(
        test_ns=nanoseconds(value("--test-limit", parse_duration)),
        total_ns=nanoseconds(value("--total-limit", parse_duration)),
        cpu_seconds=value("--cpu-limit", parse_duration),
        memory_bytes=value("--memory-limit", parse_size),
    )


def _output_path(config: pytest.Config, name: str, check: Callable[[Path], None]) -> Path | None:
    """Return the path of an output, unless ``check`` raises OSError for it."""
    text: str | None = given_value(config, name)
    if text is None:
        return None
    given_path = _parse(name, parse_output_path, text)
    path = config.invocation_params.dir / given_path
    try:
        check(path)
    except OSError as error:
        # A full disk is not the user's mistake. The first write reports it.
        if not fault_of(error):
            raise pytest.UsageError(f"{name}: {refusal_of(given_path, error)}") from None
    return path


def given_seeds(config: pytest.Config) -> list[int]:
    """Return the seeds of ``--seed`` or ``--seeds``, or an empty list.

    Raises:
        pytest.UsageError: A value is not accepted; the message says what is.
    """
    if given_value(config, "--seed") is not None and given_value(config, "--seeds") is not None:
        raise pytest.UsageError("use only one of --seed and --seeds")
    for name in ("--seed", "--seeds"):
        text = given_value(config, name)
        if text:
            return _parse(name, parse_seeds, text)
    return []


def _parse(name: str, parse: Callable[[str], _Value], text: str) -> _Value:
    try:
        return parse(text)
    except ValueError as error:
        raise pytest.UsageError(f"{name}: {error}") from None


# The seeds and the folder of a plain pytest session.
#
# They depend on chance, the clock and pytest's cache, so the controller chooses them once for all workers. It must do
# so in every project, because workers start before anybody knows whether they will meet a suite.


@dataclass(frozen=True, slots=True, kw_only=True)
class SharedChoices:
    """The controller's choices. They have only built-in types, so that pytest-xdist can send them as they are.

    Attributes:
        seeds: The seeds with which every test is collected.
        runs_pinned_seeds: Whether tests also get their pinned seeds: the user has chosen none.
        failed_seeds: The earlier failures, if this session repeats them. Their items must get their old names.
        folder: The absolute path of the session's folder.
    """

    seeds: list[int]
    runs_pinned_seeds: bool
    failed_seeds: FailedSeeds
    folder: str


def make_choices(config: pytest.Config) -> SharedChoices:
    """Choose the seeds and the folder.

    Raises:
        pytest.UsageError: ``--seed`` or ``--seeds`` has a wrong value.
    """
    seeds = given_seeds(config)
    runs_pinned_seeds = not seeds
    failed_seeds: FailedSeeds = {}
    if not seeds and _repeats_failures(config):
        failed_seeds = load_failed_seeds(config)
        # All tests get these seeds, and pytest then selects the items that have failed. If only the failed tests had
        # them, `--ff` would split the virtual time of a session among several seeds, and miss the total limit.
        seeds = all_seeds(failed_seeds)
    if not seeds:
        seeds = [draw_seed()]

    folder = new_run_folder(seeds[0], config.invocation_params.dir / RUNS)
    return SharedChoices(
        seeds=seeds, runs_pinned_seeds=runs_pinned_seeds, failed_seeds=failed_seeds, folder=str(folder)
    )


def _repeats_failures(config: pytest.Config) -> bool:
    """Whether ``--last-failed``, ``--failed-first`` or ``--stepwise`` is given."""
    # `--sw-skip` and `--sw-reset` imply `--stepwise`, but pytest may set that only after raftkit has chosen its seeds.
    names = ("lf", "failedfirst", "stepwise", "stepwise_skip", "stepwise_reset")
    return any(config.getoption(name, False) for name in names)
