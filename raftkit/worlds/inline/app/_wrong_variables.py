"""Notices that raftkit reads the wrong variable, such as a ``term`` that the app sets once and never uses.

That is so if the app's own requests show again and again what the variable has never shown. A bug may put a wrong value
into a message, but then the variable still changes at some time.
"""

from collections import Counter
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from raftkit.model import schedules
from raftkit.trace.messages import MessageKind, entry_count, field, kind_of, number
from raftkit.worlds.inline.app import _mistakes
from raftkit.worlds.inline.app._getters import Getters, StateReading
from raftkit.worlds.inline.app._variables import AppVariable
from raftkit.worlds.inline.app._words import command_of, find_word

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
        self._term = self._last_step = 0
        self._numbered_role: AppVariable | None = None  # until a request has confirmed the leader's number
        self._low_start: StateReading | None = None  # a first commit index below the last placeholder
        self._logs: list[AppVariable] = []  # until a request has shown a command

    def begin(self, getters: Getters, first: StateReading) -> None:
        """Take the first values. Only raftkit's own guesses are doubted, so a getter overrules this check."""
        self._getters = getters
        if self._server.incarnation == 1:
            self._sources = {name: fitting for name, fitting in getters.fitting.items() if name != "log"}
            self._unchanged = {name: getattr(first, name) for name in self._sources}
            commit = getters.places.get("commit_index")
            is_index = commit is not None and commit.plain_name.endswith("index")
            self._counts_from_one = is_index and first.length == first.commit_index == 0
            if schedules.APP_VARIABLES_CONFIRMED.is_in(self._server.world.schedule):
                role = getters.places.get("is_leader")
                self._numbered_role = role if role and type(role.value) is int else None
                self._logs = getters.fitting.get("log", [])
                self._low_start = first if commit and first.commit_index < first.length - 1 else None

    def on_reading(self, now: StateReading) -> None:
        """Trust the variables that have changed."""
        self._term = now.term
        self._unchanged = {
            name: first for name, first in self._unchanged.items() if getattr(now, name) == first
        }
        if now.is_leader and "term" in self._unchanged and self._stood_in_term not in (None, now.term):
            self._report("term")  # at once: a leader of the wrong term would fail the test

    def on_settled(self, now: StateReading, committed: int) -> None:
        """Check the assumption that all of the first log was committed: a leader cannot commit more than it has."""
        first = self._low_start
        if first is not None and now.is_leader and committed > now.length > first.length:
            self._server.report(_mistakes.low_commit_index(self._sources["commit_index"][0], first))

    def on_sent(self, title: str, view: Any) -> None:
        """Take in a request of this server."""
        kind, step = kind_of(title), self._server.world.kernel.steps
        if self._numbered_role is not None:
            self._check_role(self._numbered_role, kind)
        if len(self._logs) > 1:
            self._check_log(view)
        if kind is MessageKind.REQUEST_VOTE:
            self._stood_in_term = number(view, "term")
        if self._counts_from_one and number(view, "prev_index") == -1 and entry_count(view):
            self._server.report(
                _mistakes.unclear_commit_index(
                    self._sources["commit_index"][0], self._getters.places.get("log")
                )
            )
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

    def _check_role(self, role: AppVariable, kind: MessageKind | None) -> None:
        """A server does not lead before its first request for a vote. When it has just won, it does."""
        if (leads := self._getters.try_read_role()) is None:
            return
        is_first_ballot = kind is MessageKind.REQUEST_VOTE and self._stood_in_term is None
        has_won = kind is MessageKind.APPEND_ENTRIES and self._stood_in_term == self._term
        if has_won and leads:
            self._numbered_role = None
        elif (is_first_ballot and leads) or (has_won and "is_leader" not in self._unchanged):
            self._server.report(_mistakes.unclear_leader_number(role))

    def _check_log(self, view: Any) -> None:
        """Of two lists, such as ``log`` for debugging and ``entries``, the log has a command where a request says."""
        previous, entries = number(view, "prev_index"), field(view, "entries")
        if previous is None or type(entries) is not list or not entries:
            return
        if (command := field(entries[-1], "command")) is None:
            return
        logs, self._logs = self._logs, []
        fitting = [log for log in logs if _has_command_at(log, previous + len(entries), command)]
        if fitting and fitting[0] is not logs[0]:
            self._server.report(_mistakes.wrong_log(logs[0], fitting[0]))

    def _report(self, name: str) -> None:
        self._server.report(_mistakes.wrong_variable(name, self._sources[name]))


def _has_command_at(log: AppVariable, index: int, command: Any) -> bool:
    """The index may count from 0 or from 1."""
    with suppress(Exception):  # the variable may be gone, or no longer a list
        words = map(find_word, list(log.reader()())[max(index - 1, 0) : index + 1])
        return command in map(command_of, filter(None, words))
    return False
