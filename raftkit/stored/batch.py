"""The options of a batch, in ``stress.json``.

Its journals need no upgrade: only a resumed batch reads them, and one of another simulator version is not resumed.
"""

from typing import Any

from raftkit.stored.format_number import is_older
from raftkit.stored.recipe import upgrade_implementation, upgrade_mode

BATCH_FORMAT = 2


def upgrade_batch(stored: Any) -> Any:
    """Return a ``BatchSpec`` in today's format.

    Raises:
        NewerFormat: A later release has written it.
    """
    if not is_older(stored, BATCH_FORMAT):
        return stored
    mode = upgrade_mode(stored.get("mode", {}), stored.get("tests"))
    versions = stored.get("versions")
    if isinstance(versions, list):
        versions = [upgrade_implementation(version, mode) for version in versions]
    return stored | {"format": BATCH_FORMAT, "mode": mode, "versions": versions}
