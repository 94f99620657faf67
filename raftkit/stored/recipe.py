"""What is stored to repeat a run: its recipe, its mode, the tested implementation, and its command."""

import re
from typing import Any

from raftkit.model.harshness import Harshness

_SCHEDULE_OPTION = re.compile(r" --schedule[= ]\d+(?= |$)")
_OLD_WARNINGS_OPTION = re.compile(r" --fail-on-remarks(?= |$)")


def upgrade_recipe(stored: Any) -> Any:
    """Return a recipe in today's format."""
    if not isinstance(stored, dict):
        return stored
    mode = upgrade_mode(stored.get("mode", {}))
    tested = upgrade_implementation(stored.get("implementation"), mode)
    return stored | {"mode": mode, "implementation": tested}


def upgrade_mode(stored: Any) -> Any:
    """Return a ``RunMode`` in today's format."""
    if not isinstance(stored, dict):
        return stored
    mode = {"schedule": 1} | stored  # the first version of the simulator had no number
    # Up to 1.7.0, this key had the name of a condition, or true for the first one that there was.
    if harsh := mode.pop("harsh", False):
        mode["condition"] = Harshness.SLOW_PLACES.value if harsh is True else harsh
    return mode


def upgrade_implementation(stored: Any, mode: Any) -> Any:
    """Return an ``Implementation`` in today's format. Up to 1.2.0, only its ``mode`` said whether it is untrusted."""
    if not (isinstance(stored, dict) and isinstance(mode, dict)) or stored.get("scope") is not None:
        return stored
    return stored | {"scope": {"isolate": mode.get("isolate", False)}}


def upgrade_command(command: str) -> str:
    """Return a stored command as today's raftkit accepts it. With another simulator version, it makes a new run."""
    command = _SCHEDULE_OPTION.sub("", command)
    return _OLD_WARNINGS_OPTION.sub(" --fail-on-warnings", command)
