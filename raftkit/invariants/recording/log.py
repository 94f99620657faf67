"""The variables of Figure 2 at one moment, and a server's log: the terms of its entries, in Raft's own numbering."""

import re
from bisect import bisect_left
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import StrEnum
from functools import lru_cache
from itertools import groupby
from typing import Any

import msgspec

from raftkit.invariants.recording.records import EntriesChanged
from raftkit.trace.messages import normalize_name

Runs = tuple[tuple[int, int], ...]
"""For each stretch of entries with one term: the position of its last entry, and the term."""
FOLLOWER, CANDIDATE, LEADER, OTHER_ROLE = "follower", "candidate", "leader", "other"
NOBODY = -1


class Entries(msgspec.Struct, frozen=True, gc=False):
    """A recorded sequence of entries, with positions from 0."""

    runs: Runs = ()
    first_index: int | None = None

    def __len__(self) -> int:
        return self.runs[-1][0] + 1 if self.runs else 0

    def term_at(self, position: int) -> int | None:
        """Return the term of the entry at a position; None if there is no such entry."""
        return self.runs[bisect_left(self.runs, (position,))][1] if 0 <= position < len(self) else None

    def changed(self, change: EntriesChanged) -> "Entries":
        """Return the sequence after a change: its first ``kept`` entries, and then the new ones."""
        runs = self._runs_of_first(change.kept)
        for term, same in groupby(change.terms):
            last_position = (runs[-1][0] if runs else -1) + len(list(same))
            if runs and runs[-1][1] == term:  # the new entries continue the last stretch
                runs.pop()
            runs.append((last_position, term))
        return Entries(tuple(runs), change.first_index)

    def continues(self, old: "Entries") -> bool:
        """Whether it has all entries of an earlier sequence, and more."""
        return len(self) > len(old) and tuple(self._runs_of_first(len(old))) == old.runs

    def _runs_of_first(self, count: int) -> list[tuple[int, int]]:
        """Return the stretches of the first so many entries."""
        if count <= 0 or not self.runs:
            return []
        *whole, (last_position, term) = self.runs[: bisect_left(self.runs, (count - 1,)) + 1]
        return [*whole, (min(last_position, count - 1), term)]


class Log(msgspec.Struct, frozen=True, gc=False):
    """The entries after ``base``, which is the last index of the snapshot. ``runs`` count in indexes."""

    base: int
    base_term: int | None
    runs: Runs

    @property
    def last(self) -> int:
        """The index of the last entry, or of the snapshot if no entry follows it."""
        return self.runs[-1][0] if self.runs else self.base

    def is_before_first(self, index: int) -> bool:
        """Whether an index lies before the first entry of any log. That is 0, or -1 in a Raft that counts from 0."""
        return index <= min(self.base, 0)

    def term_at(self, index: int) -> int | None:
        """Return the term of an entry, or None if the log does not tell it."""
        if index == self.base:
            return self.base_term if index > 0 else None
        return self.runs[bisect_left(self.runs, (index,))][1] if self.base < index <= self.last else None

    def has(self, index: int, term: int) -> bool:
        """Whether the log has this entry, or a snapshot that covers it."""
        return index <= self.base or self.term_at(index) == term

    def contradicts(self, index: int, term: int) -> bool:
        """Whether the log has an entry of another term at an index."""
        return self.term_at(index) not in (None, term)

    def lacking_in(self, other: "Log") -> Iterator[tuple[int, int]]:
        """Yield index and term of each entry that the other log does not have, nor covers with its snapshot."""
        if self is other:
            return
        index = self.base + 1
        for last, term in self.runs:
            while index <= last:
                if index <= other.base:  # skip all that the other snapshot covers
                    index = min(other.base, last)
                elif other.term_at(index) == term:  # skip as far as both logs have this term
                    index = min(other.runs[bisect_left(other.runs, (index,))][0], last)
                else:
                    yield index, term
                index += 1

    def text_at(self, index: int, *, is_past: bool = False) -> str:
        """Say what the log has at an index, or what it had, to follow "its log"."""
        term, (has, ends) = self.term_at(index), ("had", "ended") if is_past else ("has", "ends")
        if self.is_before_first(index):
            return f"{has} no entry there"
        return f"{ends} at index {self.last}" if term is None else f"{has} term {term} at index {index}"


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


class Field(StrEnum):
    """The variables that are recorded. Each value is the attribute of :class:`State`."""

    TERM = "term"
    VOTE = "vote"
    ROLE = "role"
    LOG = "log"
    BASE = "base"
    BASE_TERM = "base_term"
    COMMIT = "commit"
    APPLIED = "applied"
    NEXT = "next"
    MATCH = "match"


OF_THE_LOG = (Field.LOG, Field.BASE, Field.BASE_TERM)


class State(msgspec.Struct, frozen=True, gc=False):
    """A server's variables at one moment; None for one that was not found."""

    term: int | None = None
    vote: int | None = None
    role: str | None = None
    log: Log | None = None
    commit: int | None = None
    applied: int | None = None
    next: Mapping[int, int] | None = None
    match: Mapping[int, int] | None = None


def role_named(value: object) -> str | None:
    """Return the role that a value or a constant is named after, if any."""
    name = value.lower() if type(value) is str else ""
    if "cand" in name:
        return OTHER_ROLE if "pre" in name else CANDIDATE
    return LEADER if "lead" in name else FOLLOWER if "follow" in name else None
