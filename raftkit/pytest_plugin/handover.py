"""Keeps the values that all processes of a session share, and sends them from the controller to each worker.

- ``raftkit test`` hands over its ``Settings`` and its ``SessionPlan``.
- Under plain pytest, the controller makes the ``SharedChoices``, and the settings too if it can tell that there are
  suites. If it cannot, each process makes the settings when it meets its first suite.

Each value is stored in the stash of pytest's ``config``. This module is loaded in projects without suites too, so its
functions import what they need.
"""

from __future__ import annotations

from dataclasses import asdict
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from raftkit.pytest_plugin.channel import ControllerEnd, WorkerEnd, open_worker_end

if TYPE_CHECKING:
    from raftkit.pytest_plugin.option_values import SharedChoices
    from raftkit.sessions.test_session.plan import SessionPlan, Settings

_SETTINGS = pytest.StashKey["Settings"]()
_PLAN = pytest.StashKey["SessionPlan"]()
_CHOICES = pytest.StashKey["SharedChoices"]()
WORKER_END = pytest.StashKey[WorkerEnd]()
"""The end of the channel through which this process's worker talks to the controller."""


class Handover:
    """The plugin object through which ``raftkit test`` gives pytest its settings and its plan.

    Attributes:
        config: pytest's configuration, once pytest has started.
    """

    def __init__(self, settings: Settings, plan: SessionPlan) -> None:
        self._settings = settings
        self._plan = plan
        self.config: pytest.Config | None = None

    # pytest calls this hook before it configures any plugin, unless another plugin's hook has run the session by then.
    @pytest.hookimpl(tryfirst=True)
    def pytest_cmdline_main(self, config: pytest.Config) -> None:
        """Store both values."""
        self.config = config
        config.stash[_SETTINGS] = self._settings
        config.stash[_PLAN] = self._plan


# --- in every process ---


def has_settings(config: pytest.Config) -> bool:
    """Whether the settings were handed over, or have been made."""
    return _SETTINGS in config.stash


def settings_of(config: pytest.Config) -> Settings:
    """Return the session's settings. If this process has none yet, make them from pytest's options.

    Raises:
        pytest.UsageError: A value is not accepted; the message says what is.
    """
    if not has_settings(config):
        from raftkit.pytest_plugin.option_values import parse_settings

        config.stash[_SETTINGS] = parse_settings(config, Path(choices_of(config).folder))
    return config.stash[_SETTINGS]


def plan_from_command(config: pytest.Config) -> SessionPlan | None:
    """Return the plan of ``raftkit test``, or None under plain pytest."""
    return config.stash.get(_PLAN, None)


def choices_of(config: pytest.Config) -> SharedChoices:
    """Return the seeds and the folder of a plain pytest session. The controller chooses them when first asked."""
    if _CHOICES not in config.stash:
        from raftkit.pytest_plugin.option_values import make_choices

        config.stash[_CHOICES] = make_choices(config)
    return config.stash[_CHOICES]


# --- from the controller to a worker ---


def send_to_worker(config: pytest.Config, node: Any, controller_end: ControllerEnd) -> None:
    """Add the shared values to the input of a new worker of pytest-xdist."""
    values: dict[str, Any] = {"channel": controller_end.connect_remote_worker(node)}
    plan = plan_from_command(config)
    if plan is None:
        values["choices"] = asdict(choices_of(config))
    if has_settings(config):
        from raftkit.pytest_plugin.messages import encode

        values["settings"] = encode(settings_of(config))
        if plan is not None:
            values["plan"] = encode(plan)
    node.workerinput["raftkit"] = values


def receive_from_controller(config: pytest.Config, worker_input: dict[str, Any]) -> None:
    """Store the values that ``send_to_worker`` has sent."""
    # They are removed because other plugins may copy or serialize the input, which a channel does not allow.
    values = worker_input.pop("raftkit", {})
    if "channel" in values:
        config.stash[WORKER_END] = open_worker_end(*values["channel"])
    if "choices" in values:
        from raftkit.pytest_plugin.option_values import SharedChoices

        config.stash[_CHOICES] = SharedChoices(**values["choices"])
    if "settings" in values:
        from raftkit.pytest_plugin.messages import decode
        from raftkit.sessions.test_session.plan import SessionPlan, Settings

        config.stash[_SETTINGS] = decode(values["settings"], Settings)
        if "plan" in values:
            config.stash[_PLAN] = decode(values["plan"], SessionPlan)
