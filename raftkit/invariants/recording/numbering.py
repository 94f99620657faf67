"""The ways in which implementations turn positions in a list into the indexes of a log."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from raftkit.invariants.recording.log import Entries, Log, Runs
from raftkit.trace.messages import normalize_name


@dataclass(frozen=True, slots=True)
class LogPositions:
    """How the positions of a sequence become indexes.

    Attributes:
        source: The path of the number that position 0 is counted from. It is the sequence's own path if its entries
            carry their indexes, and empty if the count begins at 0.
        has_dummy: Whether position 0 of a new log is no entry.
        later_shift: What is added to that number once there is a snapshot, in the place of ``shift``.
        is_read_later: False if no numbering agrees with the trace once there is a snapshot.
        keeps_dummy: Whether position 0 stands for the snapshot, once there is one.
    """

    path: str
    source: str
    shift: int
    has_dummy: bool = False
    later_shift: int = 0
    keeps_dummy: bool = False
    is_read_later: bool = True

    def read(self, values: Mapping[str, Any], base_term: object = None) -> Log | None:
        """Return the log, given the values of all fields; None if they do not tell where it begins."""
        entries = values.get(self.path)
        if entries in (None, {}):  # a recorder cannot tell what an empty list is for
            entries = Entries()
        if type(entries) is not Entries or (start := self._start(entries, values)) is None:
            return None
        first_index, is_dummy = start
        base = first_index if is_dummy else first_index - 1
        if type(base_term) is not int:
            base_term = entries.runs[0][1] if is_dummy else None
        return _numbered(entries.runs, first_index, base, base_term)

    def _start(self, entries: Entries, values: Mapping[str, Any]) -> tuple[int, bool] | None:
        """Return the index of position 0, and whether that element is a dummy; None if that is not known."""
        origin = entries.first_index if self.source == self.path else values.get(self.source, 0)
        if type(origin) is not int:
            return None
        has_snapshot = origin + self.shift > (0 if self.has_dummy else 1)
        if has_snapshot and not self.is_read_later:
            return None
        shift, is_dummy = (
            (self.later_shift, self.keeps_dummy) if has_snapshot else (self.shift, self.has_dummy)
        )
        if self.has_dummy and not is_dummy and entries.first_index == origin + shift - 1:
            # By its own index, the first element still stands for the snapshot.
            return origin + shift - 1, True
        lacks_dummy = is_dummy and not entries.runs  # as in the middle of an update
        return None if lacks_dummy else (origin + shift, is_dummy)


@lru_cache(maxsize=32)
def _numbered(runs: Runs, first_index: int, base: int, base_term: int | None) -> Log:
    """Most steps leave a log as it is, so the same few are asked for again and again."""
    return Log(
        base, base_term, tuple((first_index + at, term) for at, term in runs if first_index + at > base)
    )


def after_a_snapshot(source: str, shift: int, has_dummy: bool) -> list[tuple[int, bool]]:
    """Return how a log may be numbered after a snapshot, the likeliest first.

    It may go on as before, or gain or lose a dummy entry. If the field is named after the snapshot, it still is the
    snapshot's index then. And ``lastIncludedIndex`` may have been -1 for "no snapshot", so that its shift ends.
    """
    is_the_snapshots = re.search("includ|snap|base", normalize_name(source))
    ways = [
        (shift, has_dummy),
        (shift + (1 if has_dummy else -1) if is_the_snapshots else shift, not has_dummy),
    ]
    began_below_zero = is_the_snapshots and shift == (1 if has_dummy else 2)
    return [*ways, (0, True), (1, False)] if began_below_zero else ways
