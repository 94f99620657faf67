"""Changes its members as braft does. The leader accepts a change at once, but appends it only when each new server has
caught up, and gives it up if one of them does not answer (thesis §4.2.1). A change of one voter needs no joint
configuration. Each leader begins its term by repeating its configuration, and a removed one names its successor.

Sound: a server outside the configuration counts for nothing. A change waits for the commit of the repeated
configuration, which is an entry of the leader's own term.
"""

import time

from changes_by_joint_consensus import Raft as Joint
from complete import ELECTION_TIMEOUT_SECONDS, LEADER, MEMBERS, Entry, Members, TimeoutNowArgs
from complete import Raft as Complete


class Raft(Joint):
    has_learners = False
    _wanted: Members | None = None  # accepted, and not appended yet

    def _open_term(self) -> None:
        self._wanted = None
        self._propose(Entry(self.current_term, self._members()._asdict(), MEMBERS))

    def _may_begin_change(self) -> bool:
        return self._wanted is None and super()._may_begin_change()

    def _begin_change(self, wanted: Members) -> None:
        self._forget_strangers()
        self._wanted, self._goal = wanted, self.log.last_index
        self._answered_at = dict.fromkeys(self._joining(), time.monotonic())
        for peer in self._joining():
            self._send_entries(peer)
        self._append_if_caught_up()

    def _joining(self) -> set[int]:
        return set() if self._wanted is None else set(self._wanted.voters) - set(self._members().voters)

    def _followers(self) -> list[int]:
        return sorted({*super()._followers(), *self._joining()})

    def _note_answer(self, peer: int, sent_in_round: int) -> None:
        super()._note_answer(peer, sent_in_round)
        if peer in self._joining():
            self._answered_at[peer] = time.monotonic()

    def _note_match(self, peer: int, index: int) -> None:
        super()._note_match(peer, index)
        self._append_if_caught_up()

    def _send_heartbeats(self) -> None:
        too_old = time.monotonic() - ELECTION_TIMEOUT_SECONDS[0]
        if any(self._answered_at[peer] < too_old for peer in self._joining()):
            self._wanted = None
        super()._send_heartbeats()

    def _append_if_caught_up(self) -> None:
        wanted = self._wanted
        if wanted is None or not self._takes_entries():
            return
        if all(self.match_index[peer] >= self._goal for peer in self._joining()):
            self._wanted = None
            is_single = Complete._is_allowed(self, wanted)
            (Complete if is_single else Joint)._begin_change(self, wanted)

    def _step_down(self, why: str) -> None:
        if self.role == LEADER and not self._may_stand():
            successor = max(self._other_voters(), key=self.match_index.__getitem__)
            self._call(successor, "timeout_now", TimeoutNowArgs(self.current_term, self._me), lambda *_: None)
        super()._step_down(why)
