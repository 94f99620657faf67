"""``decided.json``, in which a grading run remembers which submission each decision was about.

The decisions themselves need no upgrade: people write them, and every key of an earlier release still has its meaning.
"""

from collections.abc import Collection, Iterable
from typing import Any

from raftkit.stored.format_number import is_older

FORMAT = 2
REPLACED_STAMP = "earlier"
"""In place of the stamp of a submission that was replaced before there were stamps."""

_CLASS_LINE = "whole class"


def upgrade_record(stored: Any, graded_keys: Collection[str]) -> Any:
    """Return ``decided.json`` in today's format. ``graded_keys`` are those of the students in the gradebook."""
    if not is_older(stored, FORMAT):
        return stored
    record: dict[str, Any] = stored | {"format": FORMAT}
    if "covered" not in stored and isinstance(lines := stored.get("lines"), dict):
        # Release 1.4.0 kept what a line for the whole class covers among the other lines. It listed every student,
        # as in "STAMP of KEY", also those of other shares.
        record["covered"] = {}
        for line, stamps in lines.items():
            if line.startswith(_CLASS_LINE) and isinstance(stamps, list):
                seen = [stamp for stamp in stamps if str(stamp).rpartition(" ")[2] in graded_keys]
                record["covered"][line] = [seen]
    return record


def record_of_resubmissions(person_keys: Iterable[str]) -> dict[str, Any]:
    """Return a record for a release up to 1.3.0, which kept none. These people have had other code in it."""
    return {"shown": {key: {"own": REPLACED_STAMP, "graded": REPLACED_STAMP} for key in person_keys}}
