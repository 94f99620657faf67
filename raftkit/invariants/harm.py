"""The sorts of harm that a violation can do."""

from enum import Flag, auto


class Harm(Flag):
    """What a violation can break."""

    VOTES = auto()
    LOGS = auto()
    APPLYING = auto()
    PROGRESS = auto()
    TRAFFIC = auto()
    THREADS = auto()
    COMPACTION = auto()
    SAVED_TERM = auto()
    SAVED_VOTE = auto()
    SAVED_ENTRIES = auto()


SAFETY = Harm.VOTES | Harm.LOGS
