"""Delivers a run's settings, and the controller's decisions, to every process of pytest.

``raftkit test`` hands its settings to the controller. In plain pytest, the controller makes them from its options.
Either way it sends them on to the workers of pytest-xdist, which parse nothing again.
"""

from __future__ import annotations

import os
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import pytest

from raftkit.pytest_plugin.chosen_runs import ChosenRuns
from raftkit.pytest_plugin.options import parse_settings
from raftkit.pytest_plugin.settings import Settings
from raftkit.support.option_values import draw_seed, seeds_text
from raftkit.support.paths import new_run_folder

FIRST_PASSED = "first-passed"
"""The controller's signal to the workers whose storms wait: all tests before them have passed."""
FIRST_FAILED = "first-failed"
"""The opposite signal: one of those tests has not passed."""
CANCELLED = "all"
"""The signal to end all tests at once."""

_SETTINGS = pytest.StashKey[Settings]()
_CHOSEN = pytest.StashKey[ChosenRuns]()
_DECISIONS = pytest.StashKey["SharedDecisions"]()


@dataclass(frozen=True, slots=True)
class SharedDecisions:
    """What chance or the clock decides, so that no worker may decide it again.

    These are apart from the settings because workers start before anybody knows whether they will meet a suite.
    Deciding is cheap and never fails; making settings means finding an implementation.

    Attributes:
        seeds: Those of the settings, or one that was drawn.
        folder: Where this run leaves its traces and results.
        signal: The beginning of the names of the files by which the controller signals to the workers.
    """

    seeds: list[int]
    folder: str
    signal: str

    @property
    def headline(self) -> str:
        """The seeds, as people read them."""
        return f"seed {self.seeds[0]}" if len(self.seeds) == 1 else f"seeds {seeds_text(self.seeds)}"

    def signal_file(self, signal: str) -> str:
        """Return the file whose existence gives a signal."""
        return f"{self.signal}-{signal}"


# --- from `raftkit test` to the controller ---


class Handover:
    """The plugin by which ``raftkit test`` gives pytest its settings, and the runs that it has chosen."""

    def __init__(self, settings: Settings, chosen: ChosenRuns) -> None:
        self._settings = settings
        self._chosen = chosen

    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config: pytest.Config) -> None:
        """Store them before any plugin is configured."""
        config.stash[_SETTINGS] = self._settings
        config.stash[_CHOSEN] = self._chosen


# --- from the controller to a worker ---


def send_to_worker(config: pytest.Config, worker_input: dict[str, Any]) -> None:
    """Add the decisions, and the settings if there are any yet. pytest-xdist sends only Python's built-in types."""
    sent: dict[str, Any] = {"decisions": asdict(decisions(config))}
    if has_settings(config):
        import msgspec  # other projects' runs do not pay for this import

        sent["settings"] = msgspec.to_builtins(settings(config), enc_hook=os.fspath)
    worker_input["raftkit"] = sent


def receive_from_controller(config: pytest.Config, worker_input: dict[str, Any]) -> None:
    """Store what ``send_to_worker`` has sent."""
    sent = worker_input.get("raftkit", {})
    if "decisions" in sent:
        config.stash[_DECISIONS] = SharedDecisions(**sent["decisions"])
    if "settings" in sent:
        import msgspec

        config.stash[_SETTINGS] = msgspec.convert(
            sent["settings"], Settings, dec_hook=lambda _, text: Path(text)
        )


# --- in every process ---


def has_settings(config: pytest.Config) -> bool:
    """Whether the settings were handed over, or have been made."""
    return _SETTINGS in config.stash


def settings(config: pytest.Config) -> Settings:
    """Return the run's settings. If nobody has handed any over, make them from pytest's options.

    Raises:
        pytest.UsageError: A value is not accepted; the message says what is.
    """
    if not has_settings(config):
        config.stash[_SETTINGS] = parse_settings(config)
    return config.stash[_SETTINGS]


def chosen_runs(config: pytest.Config) -> ChosenRuns | None:
    """Return the runs that ``raftkit test`` has chosen; None in plain pytest, and in a worker."""
    return config.stash.get(_CHOSEN, None)


def has_decisions(config: pytest.Config) -> bool:
    """Whether anything was decided yet."""
    return _DECISIONS in config.stash


def decisions(config: pytest.Config) -> SharedDecisions:
    """Return the run's decisions. The controller makes them when they are first needed."""
    if not has_decisions(config):
        given_seeds = settings(config).seeds if has_settings(config) else []
        seeds = given_seeds or [draw_seed()]
        config.stash[_DECISIONS] = SharedDecisions(
            seeds=seeds,
            folder=str(config.invocation_params.dir / new_run_folder(seeds[0])),
            signal=os.path.join(tempfile.gettempdir(), f"raftkit-{os.getpid()}-{os.urandom(8).hex()}"),
        )
    return config.stash[_DECISIONS]
