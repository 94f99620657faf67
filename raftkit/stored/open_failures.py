"""The lists that ``--last-failed`` repeats."""

from typing import Any

from raftkit.stored.format_number import is_older
from raftkit.stored.recipe import upgrade_command, upgrade_mode

OPEN_FAILURES_FORMAT = 2


def upgrade_open_failures(stored: Any) -> Any:
    """Return a ``StoredRecord`` in today's format.

    Raises:
        NewerFormat: A later release has written it.
    """
    if not is_older(stored, OPEN_FAILURES_FORMAT):
        return stored
    if "entries" not in stored:  # the whole file of 1.3.0 is one entry
        stored = {"folder": stored.get("started_in"), "entries": [stored]}
    entries = stored["entries"]
    if isinstance(entries, list):
        entries = [_upgrade_entry(entry) for entry in entries]
    return stored | {"format": OPEN_FAILURES_FORMAT, "entries": entries}


def _upgrade_entry(entry: Any) -> Any:
    match entry:
        case {"mode": mode, "whole": str(command)}:
            upgraded = entry | {"mode": upgrade_mode(mode, entry.get("tests"))}
            return upgraded | {"whole": upgrade_command(command, upgraded)}
    return entry
