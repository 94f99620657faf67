"""Notices that raftkit reads the wrong variable, such as a ``term`` that the app sets once and never uses.

That is so if the app's own requests show again and again what the variable has never shown. A bug may put a wrong value
into a message, but then the variable still changes at some time.
"""

from collections import Counter
from typing import TYPE_CHECKING, Any

from raftkit.trace.messages import MessageKind, entry_count, kind_of, number
from raftkit.worlds.inline.app import _mistakes
from raftkit.worlds.inline.app._getters import Getters, StateReading
from raftkit.worlds.inline.app._variables import AppVariable

if TYPE_CHECKING:
    from raftkit.worlds.inline.app._server import AppServer

CONTRADICTIONS = 3
"""A request may leave in the very step in which its variable changes. So each step counts once, and one is too few."""


class WrongVariables:
    """Compares a leader's requests with the variables that have not changed since the server's first start."""

    def __init__(self, server: "AppServer") -> None:
        self._server = server
        self._sources: dict[str, list[AppVariable]] = {}
        self._counts_from_one = False
        self._unchanged: dict[str, int] = {}
        self._contradictions = Counter[str]()
        self._stood_in_term: int | None = None
        self._last_step = 0

    def begin(self, getters: Getters, first: StateReading) -> None:
        """Take the first values. Only raftkit's own guesses are doubted, so a getter overrules this check."""
        if self._server.incarnation == 1:
            self._sources = {name: fitting for name, fitting in getters.fitting.items() if name != "log"}
            self._unchanged = {name: getattr(first, name) for name in self._sources}
            commit = getters.places.get("commit_index")
            is_index = commit is not None and commit.plain_name.endswith("index")
            self._counts_from_one = is_index and first.length == first.commit_index == 0

    def on_reading(self, now: StateReading) -> None:
        """Trust the variables that have changed."""
        self._unchanged = {
            name: first for name, first in self._unchanged.items() if getattr(now, name) == first
        }
        if now.is_leader and "term" in self._unchanged and self._stood_in_term not in (None, now.term):
            self._report("term")  # at once: a leader of the wrong term would fail the test

    def on_sent(self, title: str, view: Any) -> None:
        """Take in a request of this server."""
        kind, step = kind_of(title), self._server.world.kernel.steps
        if kind is MessageKind.REQUEST_VOTE:
            self._stood_in_term = number(view, "term")
        if self._counts_from_one and number(view, "prev_index") == -1 and entry_count(view):
            self._server.report(_mistakes.unclear_commit_index(self._sources["commit_index"][0]))
        if not self._unchanged or kind is not MessageKind.APPEND_ENTRIES or step == self._last_step:
            return
        self._last_step, term, commit = step, number(view, "term"), number(view, "commit")
        is_shown = {
            "term": term not in (None, self._unchanged.get("term")),
            "is_leader": self._stood_in_term is not None and not self._unchanged.get("is_leader"),
            # A request may count from 1 where the variable counts from 0.
            "commit_index": commit is not None and commit > self._unchanged.get("commit_index", 0) + 1,
        }
        for name in self._unchanged:
            self._contradictions[name] += is_shown[name]
            if self._contradictions[name] == CONTRADICTIONS:
                self._report(name)

    def _report(self, name: str) -> None:
        self._server.report(_mistakes.wrong_variable(name, self._sources[name]))
