"""A server's log in Raft's own numbering, reduced to the terms of its entries."""

from bisect import bisect_left
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import groupby

from raftkit.invariants.recording.records import EntriesChanged

Runs = tuple[tuple[int, int], ...]
"""For each stretch of entries with one term: the position of its last entry, and the term."""


@dataclass(frozen=True, slots=True)
class Entries:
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


@dataclass(frozen=True, slots=True)
class Log:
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
