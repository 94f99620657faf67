"""A server that does make progress, but one entry at a time, does not get there before the test ends."""

from collections.abc import Iterator
from itertools import takewhile
from statistics import median_low
from typing import NamedTuple

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Write
from raftkit.invariants.recording.variables import LEADER, Field
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import Flaw, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import SECOND, seconds

MANY = 12
"""So many steps of one in a row are no accident."""
LAST_STEP_NS = SECOND
"""A field that has not moved for this long before the end does not creep: it stands still."""
_ADVICE = {
    (
        Field.NEXT,
        -1,
    ): "after a refusal, move next_index back by a whole term, or to the end of the follower's log",
    (Field.NEXT, 1): "send all entries from next_index onward in one request",
    (Field.COMMIT, 1): "commit the highest index that can be committed, not just the next index",
    (Field.APPLIED, 1): "apply all committed entries before waiting again",
}
"""By field and direction."""


class _Goal(NamedTuple):
    """The value that a variable has to reach. ``peer`` names the slot of a next index."""

    variable: Field
    peer: int | None
    wanted: int

    def before_and_after(self, write: Write) -> tuple[int, int]:
        """Return the old and the new value of this variable or slot."""
        if self.peer is None:
            return write.old or 0, write.new or 0
        return (write.old or {}).get(self.peer) or 0, (write.new or {}).get(self.peer) or 0

    def moved_by(self, write: Write) -> int:
        old, new = self.before_and_after(write)
        return new - old


@rule(Field.TERM)
def too_slow(history: History) -> Iterator[Violation]:
    """Yield the indexes that still moved by one at the end of the run, and had not got where they had to.

    A leader that lowers a next index by one for each heartbeat needs 50 seconds to go back 500 entries.
    """
    for life in history.lives:
        if life.end_ns < history.events[-1].at_ns:
            continue  # it has crashed
        for goal in _goals(history, life):
            steps = _last_single_steps(life, goal)
            is_creeping = len(steps) >= MANY and steps[-1].at_ns - steps[0].at_ns >= LAST_STEP_NS
            if is_creeping and (goal.variable, goal.moved_by(steps[-1])) in _ADVICE:
                yield _too_slow(history, goal, steps)


def _goals(history: History, life: Life) -> Iterator[_Goal]:
    """Yield where a server's indexes have to get, by the state of all servers at the end of the run."""
    state = life.state_at(END)
    if state.log is None:
        return
    peers = [peer for peer in state.next or () if peer != life.server] if state.role == LEADER else []
    for peer in peers:  # back to where the logs agree
        yield _Goal(Field.NEXT, peer, _agreed(history, life, peer) + 1)
    yield _Goal(Field.APPLIED, None, state.commit or 0)
    for peer in peers:  # and then forward to the end of the leader's log
        yield _Goal(Field.NEXT, peer, state.log.last + 1)
    if state.role == LEADER:
        yield _Goal(Field.COMMIT, None, _held_by_majority(history, life))


def _held_by_majority(history: History, leader: Life) -> int:
    """Return the highest index up to which a majority has the leader's log, at the end."""
    return median_low(_agreed(history, leader, server) for server in history.quorum.members)


def _last_single_steps(life: Life, goal: _Goal) -> list[Write]:
    """Return the last writes of a variable that each moved it by one towards its goal; none if it has stopped."""
    writes = [write for write in life.writes[goal.variable] if goal.peer is None or write.concerns(goal.peer)]
    if not writes or writes[-1].at_ns < life.end_ns - LAST_STEP_NS:
        return []
    _, reached = goal.before_and_after(writes[-1])
    if reached == goal.wanted:
        return []
    direction = 1 if goal.wanted > reached else -1
    return [*takewhile(lambda write: goal.moved_by(write) == direction, reversed(writes))][::-1]


def _too_slow(history: History, goal: _Goal, steps: list[Write]) -> Violation:
    """Describe an index that creeps towards its goal by these writes."""
    first, last = steps[0], steps[-1]
    direction, took_ns = goal.moved_by(last), last.at_ns - first.at_ns
    per_second = (len(steps) - 1) * SECOND / took_ns
    text = (
        f"{last.who} {'raises' if direction > 0 else 'lowers'} {history.slot_name(goal.variable, goal.peer)} by one "
        f"at a time, {per_second:.0f} times a second: from {goal.before_and_after(first)[0]} to "
        f"{goal.before_and_after(last)[1]} since t={seconds(first.at_ns)}. It has to reach {goal.wanted}"
    )
    advice = _ADVICE[goal.variable, direction]
    return Violation(ViolationKind.TOO_SLOW, text, Taken(last, flaw=Flaw.EXACT), took_ns, advice=advice)


def _agreed(history: History, leader: Life, peer: int) -> int:
    """The last index at which a server's log agrees with the leader's, at the end."""
    other = history.life_of(peer, END)
    own, theirs = leader.state_at(END).log, other.state_at(END).log if other else None
    if own is None or theirs is None:
        return 0
    return next((index for index, _ in own.lacking_in(theirs)), own.last + 1) - 1
