"""Chooses the world for Python code that runs in this process: that of a Raft, or that of an app."""

from typing import Any

from raftkit.contract import Location
from raftkit.worlds.python import PythonWorld


def in_process_world(location: Location, seed: str, **options: Any) -> PythonWorld:
    """Return the world for an implementation in Python; ``options`` are those of :class:`PythonWorld`."""
    if location.is_app:
        from raftkit.worlds.app import AppWorld  # no other Raft pays for this import

        return AppWorld(location, seed, **options)
    return PythonWorld(location, seed, **options)
