"""What is stored to repeat a run: its recipe, its mode, the tested implementation, and its command."""

import re
from typing import Any

from raftkit.model.harshness import Harshness

_SCHEDULE_OPTION = re.compile(r" --schedule[= ]\d+(?= |$)")
_OLD_WARNINGS_OPTION = re.compile(r" --fail-on-remarks(?= |$)")
_DISK_TEST = re.compile(r"\bdisk\.yaml|\bTest\w+Disk")
_LAST_SIMULATOR_OF_1_7 = 9


def upgrade_recipe(stored: Any) -> Any:
    """Return a recipe in today's format."""
    if not isinstance(stored, dict):
        return stored
    mode = upgrade_mode(stored.get("mode", {}), stored.get("suite"))
    tested = upgrade_implementation(stored.get("implementation"), mode)
    return stored | {"mode": mode, "implementation": tested}


def upgrade_mode(stored: Any, tests: Any) -> Any:
    """Return a ``RunMode`` in today's format. ``tests`` is any JSON that names its tests or their suites."""
    if not isinstance(stored, dict):
        return stored
    mode = {"schedule": 1} | stored  # the first version of the simulator had no number
    # Up to 1.7.0, this key had the name of a condition, or true for the first one that there was.
    if harsh := mode.pop("harsh", False):
        mode["condition"] = Harshness.INJECTED_PAUSES.value if harsh is True else harsh
    # Up to 1.7.0, "kill" was the default. Today it is an option, which only the tests of the suite `disk` need.
    is_old = mode["schedule"] in range(_LAST_SIMULATOR_OF_1_7 + 1)
    if is_old and mode.get("disk") == "kill" and not _DISK_TEST.search(str(tests)):
        mode["disk"] = None
    return mode


def upgrade_implementation(stored: Any, mode: Any) -> Any:
    """Return an ``Implementation`` in today's format. Up to 1.2.0, only its ``mode`` said whether it is untrusted."""
    if not (isinstance(stored, dict) and isinstance(mode, dict)) or stored.get("scope") is not None:
        return stored
    return stored | {"scope": {"isolate": mode.get("isolate", False)}}


def upgrade_command(command: str, recipe: Any = None) -> str:
    """Return a stored command as today's raftkit accepts it. With another simulator version, it makes a new run.

    ``recipe`` has the command's ``mode``, in today's format.
    """
    match recipe:
        case {"mode": {"disk": "kill"}} if command and " --disk=" not in command:
            command += " --disk=kill"
    command = _SCHEDULE_OPTION.sub("", command)
    return _OLD_WARNINGS_OPTION.sub(" --fail-on-warnings", command)
