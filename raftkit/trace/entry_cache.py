"""Translates each log entry once, although message after message repeats it."""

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
