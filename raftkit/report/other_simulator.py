"""What raftkit says about a stored run of another simulator version, whose seed gives a different run today."""

from raftkit.model import SIMULATOR_VERSION
from raftkit.model.simulator_version import releases_with


def both_versions(version: int) -> str:
    """Return the end of a sentence that begins with "it ran with"."""
    return (
        f"simulator version {version} ({releases_with(version)}), "
        f"but this raftkit has version {SIMULATOR_VERSION}"
    )


def repeat_lines(command: str, version: int) -> list[str]:
    """Return the command that repeats a run of a simulator version, and then what it needs, if anything."""
    if version == SIMULATOR_VERSION or not command:
        return [command]
    return [
        f"{command} --schedule={version}",
        f"this needs {releases_with(version)}",
        "without --schedule, this raftkit makes a different run of the seed",
    ]
