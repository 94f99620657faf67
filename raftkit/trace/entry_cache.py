"""Translates and reads each log entry once, although message after message repeats it."""

from collections.abc import Callable
from operator import is_
from typing import Any

SHORTEST = 16
"""A shorter list is translated anew."""
MOST_LISTS = 32
"""More than a cluster has followers that lag."""


class EntryCache:
    """Remembers the results for the last long lists."""

    def __init__(self) -> None:
        self._lists: dict[tuple[object, int], tuple[list[Any], list[Any]]] = {}

    def map(self, translate: Callable[[Any], Any], entries: list[Any]) -> list[Any]:
        """Return the translated entries; where the list begins with the very objects of an earlier one, from memory."""
        if len(entries) < SHORTEST:
            return list(map(translate, entries))
        key = translate, id(entries[0])
        before, known = self._lists.pop(key, ([], []))
        known = known[: len(entries)] if all(map(is_, before, entries)) else []
        translated = [*known, *map(translate, entries[len(known) :])]
        self._lists[key] = entries, translated
        if len(self._lists) > MOST_LISTS:
            del self._lists[next(iter(self._lists))]
        return translated


Columns = tuple[tuple[int, ...], tuple[Any, ...]]
"""The terms and the commands of some entries."""


class ColumnCache:
    """Remembers the terms and commands of the last long lists. Nobody may change an entry afterwards."""

    def __init__(self) -> None:
        self._lists: dict[int, tuple[list[Any], Columns]] = {}
        """By the id of the first entry, which the list keeps alive; the oldest first."""

    def known_prefix(self, entries: list[Any]) -> Columns:
        """Return the columns of the first entries, if an earlier list had the same objects there; else empty columns.

        That list leaves the cache. The caller reads the remaining entries, and passes the result to ``remember``.
        """
        if len(entries) < SHORTEST:
            return (), ()
        earlier, (terms, commands) = self._lists.pop(id(entries[0]), ([], ((), ())))
        count = min(len(earlier), len(entries))
        if not all(map(is_, earlier, entries)):
            return (), ()
        return terms[:count], commands[:count]

    def remember(self, entries: list[Any], columns: Columns) -> None:
        """Keep the columns of a list, if it is long."""
        if len(entries) >= SHORTEST:
            self._lists[id(entries[0])] = entries.copy(), columns
            # Threads share this cache. An iterator over it would fail if another thread added a list meanwhile.
            for oldest in list(self._lists)[:-MOST_LISTS]:
                self._lists.pop(oldest, None)
