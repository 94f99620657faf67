"""Numbers the slots of ``nextIndex`` and ``matchIndex`` as raftkit numbers its servers, from 0.

This is only the likeliest reading. ``field_validation.py`` decides whether the run confirms it.
"""

from raftkit.invariants.recording.fields import is_named
from raftkit.invariants.recording.records import Changed, Recording, Turn
from raftkit.invariants.recording.variables import Field


def first_server_id(recording: Recording, servers: int) -> int:
    """Return the key of the slot for S0: 0, or 1 in a Raft that counts from 1, or the first of its ports."""
    keys: list[int] = []
    owner = server = 0
    for record in recording.records:
        if type(record) is Turn:
            server = record.server
        elif type(record) is Changed and isinstance(record.value, dict):
            is_fuller = len(record.value) > len(keys)  # a dict may get its slots one by one
            if is_fuller and is_named(Field.MATCH, record.path):
                keys, owner = list(record.value), server
    if len(keys) not in (servers - 1, servers) or not keys:
        return 0
    lacks_first_slot = len(keys) < servers and owner == 0  # S0 has no slot for itself
    return max(min(keys) - lacks_first_slot, 0)


def numbered_from_zero(record: Changed, first_id: int, servers: int) -> Changed:
    """Return a record whose keys are raftkit's numbers, if they all name servers."""
    value = record.value
    if not isinstance(value, dict) or not all(0 <= key - first_id < servers for key in value):
        return record
    return Changed(record.path, {key - first_id: slot for key, slot in value.items()}, record.stack)
