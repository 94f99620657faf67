"""Removes servers as NuRaft does. A leader refuses to remove itself: its user must transfer the leadership first. It
announces another server's removal to that server, and appends the change when the call has ended, with or without an
answer. The removed server still gets the log for a while, so that it learns of the change.

Sound: the change is only appended later, under the usual conditions, and the removed server counts for nothing.
"""

import time
from dataclasses import dataclass

from complete import ELECTION_TIMEOUT_SECONDS, Members, TermReply
from complete import Raft as Complete


@dataclass(slots=True)
class LeaveArgs:
    term: int


class Raft(Complete):
    _is_announcing = False
    _leaving: int | None = None
    _leaving_until = 0.0

    def _become_leader(self) -> None:
        self._is_announcing, self._leaving = False, None
        super()._become_leader()

    def _may_begin_change(self) -> bool:
        return not self._is_announcing and super()._may_begin_change()

    def _is_allowed(self, wanted: Members) -> bool:
        return self._me in wanted.voters and super()._is_allowed(wanted)

    def _begin_change(self, wanted: Members) -> None:
        append = super()._begin_change
        leaving = set(self._members().voters) - {*wanted.voters, *wanted.learners}

        def on_announced(peer: int, args: LeaveArgs, reply: TermReply | None) -> None:
            self._is_announcing = False
            if self._takes_entries():
                self._leaving, self._leaving_until = peer, time.monotonic() + ELECTION_TIMEOUT_SECONDS[0]
                append(wanted)

        if leaving:
            self._is_announcing = True
            self._call(leaving.pop(), "leave", LeaveArgs(self.current_term), on_announced)
        else:
            append(wanted)

    def leave(self, args: LeaveArgs) -> TermReply:
        """A real server would prepare to shut down. This one keeps running, since it may be added again."""
        return TermReply(self.get_state()[0])

    def _followers(self) -> list[int]:
        if self._leaving is None or time.monotonic() > self._leaving_until:
            return super()._followers()
        return sorted({*super()._followers(), self._leaving})
