"""Finds the entry that only marks a heartbeat, as in ``entries=[Entry(term, key="heartbeat")]``.

No log has it, so the oracles must not take it for the entry behind ``prev_log_index``. It looks like a no-op. But a
leader cannot send no-ops of its term at more indexes than it has added to its own log.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from raftkit.trace.messages import number
from raftkit.worlds.app._getters import StateReading
from raftkit.worlds.app._words import find_word


@dataclass(slots=True)
class _TermEntries:
    """What a server has added to its log in one term, up to the position ``end``."""

    end: int
    no_ops: int = 0
    commands: int = 0
    sent_no_ops: set[int] = field(default_factory=set)


class DummyEntries:
    """Compares the requests of one incarnation with its log."""

    def __init__(self, first: StateReading) -> None:
        self._terms = {first.term: _TermEntries(first.length)}
        self._length = first.length
        self._began_empty = first.length == 0
        self._may_hide_words = True  # a request may encode its commands, so that they look like no-ops

    def on_reading(self, now: StateReading) -> None:
        """Count the new entries."""
        added = self._terms.setdefault(now.term, _TermEntries(self._length))
        words = [*map(find_word, now.entries(added.end, now.length))]
        added.no_ops += words.count(None)
        added.commands += len(words) - words.count(None)
        added.end = self._length = now.length

    def without_dummy(self, view: Any, read: Callable[[], StateReading | None]) -> Any:
        """Return the view of a request, with an empty list where it has a dummy."""
        term, previous = number(view, "term"), number(view, "prev_index")
        if term is None or (name := next((each for each in view if _are_entries(view[each])), None)) is None:
            return view
        # A leader may add a no-op and send it in one step.
        if view[name][-1]["command"] is None and (now := read()) is not None:
            self.on_reading(now)
        is_dummy = term in self._terms and self._is_dummy(view[name], term, previous)
        return {**view, name: []} if is_dummy else view

    def _is_dummy(self, entries: list[dict[str, Any]], term: int, previous: int | None) -> bool:
        added = self._terms[term]
        # A dummy may have no term. Neither has the placeholder of a log, but no entry lies before that.
        may_send_placeholder = not self._began_empty and (previous is None or previous < 0)
        terms = (term,) if may_send_placeholder else (term, 0)
        numbered = enumerate(entries, (previous or 0) + 1)
        no_ops = {index for index, entry in numbered if entry["command"] is None and entry["term"] in terms}
        stored = added.no_ops + (added.commands if self._may_hide_words else 0)
        is_one_too_many = bool(no_ops - added.sent_no_ops) and len(added.sent_no_ops) >= stored
        is_dummy = len(entries) == 1 and is_one_too_many
        if is_dummy or any(entry["command"] is not None for entry in entries):
            self._may_hide_words = False
        if not is_dummy:
            added.sent_no_ops |= no_ops
        return is_dummy


def _are_entries(value: Any) -> bool:
    return (
        type(value) is list
        and bool(value)
        and all(type(each) is dict and each.keys() == {"term", "command"} for each in value)
    )
