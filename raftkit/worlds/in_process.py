"""Chooses the world for Python code that runs in this process: that of a Raft, or that of an app."""

from typing import Any

from raftkit.contract import Location
from raftkit.worlds.inline import InlineWorld


def inline_world(location: Location, seed: str, **options: Any) -> InlineWorld:
    """Return the world for an implementation in Python; ``options`` are those of :class:`InlineWorld`."""
    if location.is_app:
        from raftkit.worlds.inline.app import AppWorld  # no other Raft pays for this import

        return AppWorld(location, seed, **options)
    return InlineWorld(location, seed, **options)
