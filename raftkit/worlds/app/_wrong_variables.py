"""Notices that raftkit reads the wrong variable, such as a ``term`` that the app sets once and never uses.

That is so if the app's own requests show again and again what the variable has never shown. A bug may put a wrong value
into a message, but then the variable still changes at some time. It is also so if another variable of a usual name
agrees with the requests where the chosen one does not, as when an old timer holds a copy of the role.
"""

from collections import Counter
from contextlib import suppress
from typing import Any

from raftkit.model import SECOND
from raftkit.trace.messages import MessageKind, entry_count, field, number
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._getters import Getters, StateReading
from raftkit.worlds.app._machine import AppMachine
from raftkit.worlds.app._variables import AppVariable
from raftkit.worlds.app._views import kind_of_request
from raftkit.worlds.app._words import command_of, find_word

CONTRADICTIONS = 3
"""A request may leave in the very step in which its variable changes. So each step counts once, and one is too few."""
GETTER_LAG_NS = SECOND
"""A getter may show a leader only once it is ready, and an entry only once it is applied."""


class WrongVariables:
    """Compares a leader's requests with the variables that have not changed since the server's first start."""

    def __init__(self, server: AppMachine) -> None:
        self._server = server
        self._sources: dict[str, list[AppVariable]] = {}
        self._counts_from_one = False
        self._unchanged: dict[str, int] = {}
        self._contradictions = Counter[tuple[str, int | None]]()
        self._getters: Getters | None = None
        # The index of the first command that it has sent, and its commit index then.
        self._first_command: tuple[int, int] | None = None
        self._shown_since_ns: dict[str, int] = {}
        self._stood_in_term: int | None = None
        self._term = self._last_step = 0
        self._numbered_role: AppVariable | None = None  # until a request has confirmed the leader's number
        self._low_start: StateReading | None = None  # a first commit index below the last placeholder
        self._logs: list[AppVariable] = []  # until a request has shown a command

    def begin(self, getters: Getters, first: StateReading) -> None:
        """Take the first values. What raftkit assumes about their counting, a getter overrules."""
        self._getters = getters
        if self._server.incarnation == 1:
            self._sources = {name: fitting for name, fitting in getters.fitting.items() if name != "log"}
            self._unchanged = {
                name: getattr(first, name) for name in (*self._sources, *getters.given) if name != "log"
            }
            commit = getters.places.get("commit_index")
            is_index = commit is not None and commit.plain_name.endswith("index")
            self._counts_from_one = is_index and first.length == first.commit_index == 0
            role = getters.places.get("is_leader")
            self._numbered_role = role if role and type(role.value) is int else None
            self._logs = getters.fitting.get("log", [])
            self._low_start = first if commit and first.commit_index < first.length - 1 else None

    def on_reading(self, now: StateReading) -> None:
        """Trust the variables that have changed."""
        self._term = now.term
        for name in [name for name, first in self._unchanged.items() if getattr(now, name) != first]:
            del self._unchanged[name]
            self._server.shared.changed_parts.add(name)
        if now.is_leader and "term" in self._unchanged and self._stood_in_term not in (None, now.term):
            may_count_from_one = "term" not in self._sources and (self._stood_in_term or 0) < now.term
            if not may_count_from_one:
                self._report("term")  # at once: a leader of the wrong term would fail the test

    def on_settled(self, now: StateReading, committed: int) -> None:
        """Check the assumption that all of the first log was committed: a leader cannot commit more than it has."""
        first = self._low_start
        if first is not None and now.is_leader and committed > now.length > first.length:
            self._server.report(_mistakes.low_commit_index(self._sources["commit_index"][0], first))

    def on_sent(self, target: int, title: str, view: Any) -> None:
        """Take in a request of this server."""
        getters = self._getters
        if getters is None:
            return
        kind, step = kind_of_request(title, view), self._server.world.kernel.steps
        if self._numbered_role is not None:
            self._check_role(self._numbered_role, getters, kind)
        if len(self._logs) > 1:
            self._check_log(view)
        if kind is MessageKind.REQUEST_VOTE:
            self._stood_in_term = number(view, "term")
        if self._counts_from_one and number(view, "prev_index") == -1 and entry_count(view):
            self._server.report(
                _mistakes.unclear_commit_index(self._sources["commit_index"][0], getters.places.get("log"))
            )
        if kind is MessageKind.APPEND_ENTRIES and step != self._last_step:
            self._last_step = step
            self._check_rivals(getters, target, number(view, "term"))
            if self._unchanged:
                self._check_unchanged(target, view)

    def _check_rivals(self, getters: Getters, target: int, term: int | None) -> None:
        """A late thread may send a request of an old term, but none of a later one, or of a term that was not won."""
        has_rivals = any(len(getters.fitting.get(name, ())) > 1 for name in ("term", "is_leader"))
        if term is None or not has_rivals or (now := getters.read_within_step(self._server.kernel)) is None:
            return
        if now.term < term:
            name, rival = "term", getters.rival_of("term", term)
        elif now.term == term == self._stood_in_term and not now.is_leader:
            name, rival = "is_leader", getters.rival_of("is_leader", True)
        else:
            return
        if rival is not None and self._is_too_often(rival.text, target):
            self._server.report(_mistakes.better_variable(name, getters.places[name], rival))

    def _is_too_often(self, subject: str, target: int | None) -> bool:
        """Count a contradiction, for one receiver or for all."""
        self._contradictions[subject, target] += 1
        return self._contradictions[subject, target] == CONTRADICTIONS

    def _check_unchanged(self, target: int, view: Any) -> None:
        term, commit = number(view, "term"), number(view, "commit")
        is_shown = {
            "term": term not in (None, self._unchanged.get("term")),
            "is_leader": self._stood_in_term is not None and not self._unchanged.get("is_leader"),
            # A request may count from 1 where the variable counts from 0.
            "commit_index": commit is not None and commit > self._unchanged.get("commit_index", 0) + 1,
        }
        for name in self._unchanged.keys() - self._sources.keys():
            is_shown[name] &= self._contradicts_getter(name, view)
        for name in self._unchanged:
            # A new leader may greet all the others before it changes its role.
            if is_shown[name] and self._is_too_often(name, target if name == "is_leader" else None):
                self._report(name)

    def _contradicts_getter(self, name: str, view: Any) -> bool:
        """Nothing overrules a doubt about a getter, so it takes more than one about a guess."""
        if name in self._server.shared.changed_parts:
            return False  # it works on another server, so this one has a bug
        term = number(view, "term")
        if name == "term":
            return (
                term is not None and term > self._unchanged["term"]
            )  # it may count from 1 where the app has 0
        is_shown = term == self._stood_in_term if name == "is_leader" else self._has_committed_command(view)
        if not is_shown:
            return False
        now_ns = self._server.world.kernel.now_ns
        return now_ns - self._shown_since_ns.setdefault(name, now_ns) >= GETTER_LAG_NS

    def _has_committed_command(self, view: Any) -> bool:
        """A getter may leave out the no-ops, so only a command counts."""
        previous, entries, commit = number(view, "prev_index"), field(view, "entries"), number(view, "commit")
        if commit is None:
            return False
        if self._first_command is not None:
            index, commit_before = self._first_command
            return commit >= index and commit > commit_before
        has_entries = previous is not None and type(entries) is list and entries
        if has_entries and field(entries[-1], "command") is not None:
            self._first_command = (previous or 0) + len(entries), commit
        return False

    def _check_role(self, role: AppVariable, getters: Getters, kind: MessageKind | None) -> None:
        """A server does not lead before its first request for a vote. When it has just won, it does."""
        if (leads := getters.try_read_role()) is None:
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
            self._server.report(_mistakes.better_variable("log", logs[0], fitting[0]))

    def _report(self, name: str) -> None:
        self._server.report(_mistakes.wrong_variable(name, self._sources.get(name, [])))


def _has_command_at(log: AppVariable, index: int, command: Any) -> bool:
    """The index may count from 0 or from 1."""
    with suppress(Exception):  # the variable may be gone, or no longer a list
        words = map(find_word, list(log.reader()())[max(index - 1, 0) : index + 1])
        return command in map(command_of, filter(None, words))
    return False
