"""The options of plain pytest, and the settings that follow from them. ``raftkit test`` uses none of them.

The names are plain words, which projects use as well. So they exist only in runs with suites, and only
if no other plugin has declared them. ``--trace`` belongs to pytest's debugger, hence ``--trace-dir``.
"""

from __future__ import annotations

import os
from argparse import SUPPRESS
from collections.abc import Callable, Collection, Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any, TypeVar

import pytest

from raftkit.model import (
    LARGEST_CLOCK_FACTOR,
    SCHEDULE,
    Clock,
    DiskModel,
    Limits,
    OracleSet,
    RunMode,
    schedules,
)
from raftkit.pytest_plugin.settings import Settings
from raftkit.pytest_plugin.suite_files import names_suites
from raftkit.runs.options import RUN_OPTIONS, USUAL_LIMITS, WHICH_ORACLES
from raftkit.support.option_values import nanoseconds, parse_duration, parse_seeds, parse_size
from raftkit.support.paths import impls_dir

_Number = TypeVar("_Number", int, float)

NO_FIELD_CHECKS = "pytest does not check the servers' fields; `raftkit test --oracles all` does"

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
_FLAGS = (
    "--isolate",
    "--apart",
    "--preempt",
    "--no-held-calls",
    "--race",
    "--fail-on-remarks",
    "--check-determinism",
)
_CHOICES: dict[str, dict[str, Any]] = {
    "--oracles": {"choices": [oracles.value for oracles in OracleSet]},
    "--clock": {"choices": [clock.value for clock in Clock]},
    "--disk": {"choices": [disk.value for disk in DiskModel]},
    "--clock-factor": {"type": int, "metavar": "N"},
    "--schedule": {"type": int, "choices": schedules.KNOWN_SCHEDULES},
}
_HELP = {
    **RUN_OPTIONS,
    **{name: f"{RUN_OPTIONS[name]} Default: {usual}." for name, usual in USUAL_LIMITS.items()},
    "--oracles": f"{WHICH_ORACLES} {NO_FIELD_CHECKS}.",
    "--trace-dir": "The folder for the traces of all tests.",
    "--result-json": "The file for the results. It is updated while tests run.",
    "--live-logs": "Show what implementations log. This does not work with pytest-xdist's -n.",
    # Earlier releases of `raftkit test` passed these two to pytest, so they must keep working.
    "--storms-last": SUPPRESS,
    "--watch-later": SUPPRESS,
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
    """Whether any of the options with a free value was given, such as ``--impl`` or ``--seed``."""
    return any(_given(config, name) is not None for name in _METAVARS)


def asks_for_field_checks(config: pytest.Config) -> bool:
    """Whether the user has typed ``--oracles all``. That means more to ``raftkit test`` than pytest can do."""
    return bool(_given(config, "--oracles") == OracleSet.ALL)


def _given(config: pytest.Config, name: str) -> Any:
    """Return an option's value; None if it was not given, or not even declared."""
    return config.getoption(_dest(name), None)


def _dest(name: str) -> str:
    return "raftkit_" + name.removeprefix("--").replace("-", "_")


# --- from the options to the settings ---


def parse_settings(config: pytest.Config) -> Settings:
    """Make the settings that the options ask for.

    Raises:
        pytest.UsageError: A value is not accepted; the message says what is.
    """
    from raftkit.contract import title_of

    seeds = _seeds(_given(config, "--seed"), _given(config, "--seeds"))
    named = _given(config, "--impl") or _impl_of_the_project(config)
    implementation = named or _default(config)
    return Settings(
        implementation=implementation,
        title=named or title_of(implementation),
        spec=_spec(implementation, config),
        seeds=seeds,
        limits=_limits(config),
        trace_dir=_path(config, "--trace-dir"),
        json=_path(config, "--result-json"),
        live_logs=bool(_given(config, "--live-logs")),
        mode=_mode(config),
        check_determinism=bool(_given(config, "--check-determinism")),
        storms_last=bool(_given(config, "--storms-last")),
        examines_later=bool(_given(config, "--watch-later")),
    )


def _mode(config: pytest.Config) -> RunMode:
    return RunMode(
        isolate=bool(_given(config, "--isolate")),
        apart=bool(_given(config, "--apart")),
        oracles=OracleSet(_given(config, "--oracles") or OracleSet.ALL),
        preempt=bool(_given(config, "--preempt")),
        holds_calls=not _given(config, "--no-held-calls"),
        race=bool(_given(config, "--race")),
        clock=Clock(_given(config, "--clock") or Clock.VIRTUAL),
        schedule=_given(config, "--schedule") or SCHEDULE,
        fail_on_remarks=bool(_given(config, "--fail-on-remarks")),
        disk=DiskModel(_given(config, "--disk") or DiskModel.KILL),
        clock_factor=_clock_factor(_given(config, "--clock-factor")),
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
    from raftkit.contract import locate
    from raftkit.errors import ContractError

    try:
        return locate(named, impls=impls_dir(), cwd=config.invocation_params.dir).spec
    except ContractError as error:
        raise pytest.UsageError(str(error)) from None


def _seeds(one: str | None, many: str | None) -> list[int]:
    if one is not None and many is not None:
        raise pytest.UsageError("use only one of --seed and --seeds")
    try:
        return parse_seeds(one or many or "") if one or many else []
    except ValueError as error:
        raise pytest.UsageError(f"{'--seed' if one else '--seeds'}: {error}") from None


def _clock_factor(factor: int | None) -> int:
    if factor is None:
        return 1
    if not 1 <= factor <= LARGEST_CLOCK_FACTOR:
        raise pytest.UsageError(f"--clock-factor: {factor} is not between 1 and {LARGEST_CLOCK_FACTOR}")
    return factor


def _limits(config: pytest.Config) -> Limits:
    def value(name: str, parse: Callable[[str], _Number]) -> _Number:
        text = _given(config, name)
        try:
            return parse(USUAL_LIMITS[name] if text is None else text)
        except ValueError as error:
            raise pytest.UsageError(f"{name}: {error}") from None

    return Limits(
        test_ns=nanoseconds(value("--test-limit", parse_duration)),
        total_ns=nanoseconds(value("--total-limit", parse_duration)),
        cpu_seconds=value("--cpu-limit", parse_duration),
        memory_bytes=value("--memory-limit", parse_size),
    )


def _path(config: pytest.Config, name: str) -> Path | None:
    text: str | None = _given(config, name)
    return None if text is None else config.invocation_params.dir / text
