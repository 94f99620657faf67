"""Reads the tests of suites that earlier releases have written."""

from typing import Any


def upgrade_test(fields: dict[str, Any]) -> dict[str, Any]:
    """Return the fields of a test, with ``delays`` in the place of simulator version 1, which had none.

    The shrunk tests of that version have ``deviations``, and name no version.
    """
    default_version = 1 if "deviations" in fields else None
    if fields.get("schedule", default_version) != 1:
        return fields
    return {"delays": False} | fields | {"schedule": None}
