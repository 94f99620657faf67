"""Compares the term and the role that a test asks for with those that the server's own messages have shown.

A variable can change and still be the wrong one, such as a ``term`` that counts only the server's own elections.
"""

from typing import Any

from raftkit.trace.messages import MessageKind, accepted_term, kind_of, number
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._getters import Getters, StateReading
from raftkit.worlds.app._machine import AppMachine
from raftkit.worlds.app._views import kind_of_request
from raftkit.worlds.app._wrong_variables import GETTER_LAG_NS


class ShownStateCheck:
    """Only AppendEntries and its acceptance show a term: a ballot may be a PreVote for one that never comes."""

    def __init__(self, server: AppMachine) -> None:
        self._server = server
        self._highest_read_term = 0
        self._shown_term = 0
        self._stood_in_term: int | None = None
        self._led_term: int | None = None
        self._first_append_ns = self._last_append_ns = 0

    def on_reading(self, now: StateReading) -> None:
        """A term that falls is a bug of the app, so the highest one counts."""
        self._highest_read_term = max(self._highest_read_term, now.term)

    def on_request(self, title: str, view: Any) -> None:
        """Take in a request of this server."""
        kind, term = kind_of_request(title, view), number(view, "term")
        if kind is MessageKind.REQUEST_VOTE:
            self._stood_in_term = term
        elif kind is MessageKind.APPEND_ENTRIES and term is not None and term == self._stood_in_term:
            self._shown_term = term
            self._last_append_ns = self._server.world.kernel.now_ns
            if term != self._led_term:
                self._led_term, self._first_append_ns = term, self._last_append_ns

    def on_reply(self, request_title: str, view: Any) -> None:
        """Take in a reply of this server."""
        if kind_of(request_title) is MessageKind.APPEND_ENTRIES:
            self._shown_term = accepted_term(view) or self._shown_term

    def check(self, getters: Getters, settled: StateReading) -> None:
        """Report a contradicted variable, before the test judges its value."""
        shared = self._server.shared
        if self._shown_term > self._highest_read_term:
            fact = f"it is {settled.term} after this server has sent term {self._shown_term}"
            self._server.report(_mistakes.contradicted_variable("term", getters, fact))
        elif settled.term == self._led_term:
            # Once the role has been right on any server, a follower that sends heartbeats has a bug.
            shared.is_role_confirmed |= settled.is_leader
            has_led_long = self._last_append_ns - self._first_append_ns >= GETTER_LAG_NS
            if has_led_long and not shared.is_role_confirmed:
                fact = "it shows no leader while this server sends AppendEntries"
                self._server.report(_mistakes.contradicted_variable("is_leader", getters, fact))
