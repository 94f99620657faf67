"""A server that does make progress, but one entry at a time, does not get there before the test ends."""

from collections.abc import Iterator
from itertools import takewhile

from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import Finding, Flaw, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Life, Write
from raftkit.explain.watched.variables import LEADER, Field
from raftkit.model import SECOND, seconds

MANY = 12
"""So many steps of one in a row are no accident."""
LAST_STEP_NS = SECOND
"""A field that has not moved for this long before the end does not creep: it stands still."""
_ADVICE = {
    (
        Field.NEXT,
        -1,
    ): "let a refusal say where the conflicting term begins, or where the log ends, and go back there at once",
    (Field.NEXT, 1): "send all entries from next_index on in one request",
    (Field.COMMIT, 1): "commit the highest index that may be committed, and not only the next one",
    (Field.APPLIED, 1): "apply all committed entries before waiting again",
}
"""By field and direction."""


def creeping(history: History) -> Iterator[Finding]:
    """Yield the fields that still moved by one at the end of the run, far from where they had to get."""
    for life in history.lives if history.events else ():
        state = life.state_at(END)
        if state.log is None or life.end_ns < history.events[-1].at_ns:
            continue
        goals: list[tuple[Field, int | None, int]] = [(Field.APPLIED, None, state.commit or 0)]
        if state.role == LEADER:
            peers = [each for each in state.next or () if each != life.server]
            goals[:0] = [(Field.NEXT, peer, _agreed(history, life, peer) + 1) for peer in peers]
            goals += [(Field.NEXT, peer, state.log.last + 1) for peer in peers]
            held = sorted(_agreed(history, life, each) for each in history.quorum.members)
            goals.append((Field.COMMIT, None, held[(len(held) - 1) // 2]))
        for variable, peer, goal in goals:
            yield from _creeps(history, life, variable, peer, goal)


def _agreed(history: History, leader: Life, peer: int) -> int:
    """The last index at which a server's log agrees with the leader's, at the end."""
    other = history.life_of(peer, END)
    own, theirs = leader.state_at(END).log, other.state_at(END).log if other else None
    if own is None or theirs is None:
        return 0
    return next((index for index, _ in own.lacking_in(theirs)), own.last + 1) - 1


def _creeps(history: History, life: Life, variable: Field, peer: int | None, goal: int) -> Iterator[Finding]:
    def values(write: Write) -> tuple[int, int]:
        old, new = (each if peer is None else (each or {}).get(peer) for each in (write.old, write.new))
        return old or 0, new or 0

    writes = [each for each in life.writes[variable] if peer is None or each.concerns(peer)]
    if not writes or writes[-1].at_ns < life.end_ns - LAST_STEP_NS:
        return
    last, now = writes[-1], values(writes[-1])[1]
    way = 1 if goal > now else -1
    steps = [*takewhile(lambda each: values(each)[1] - values(each)[0] == way, reversed(writes))]
    took_ns = last.at_ns - steps[-1].at_ns if steps else 0
    if len(steps) < MANY or took_ns < LAST_STEP_NS or now == goal or (variable, way) not in _ADVICE:
        return
    slot = history.name(variable) + ("" if peer is None else f"[{peer}]")
    rate, since = (len(steps) - 1) * SECOND / took_ns, seconds(steps[-1].at_ns)
    text = (
        f"{last.who} {'raises' if way > 0 else 'lowers'} {slot} by one at a time, {rate:.0f} times a second: "
        f"from {values(steps[-1])[0]} to {now} since t={since}. It has to reach {goal}"
    )
    yield Finding(Breach.TOO_SLOW, text, Taken(last, flaw=Flaw.EXACT), took_ns, advice=_ADVICE[variable, way])
