"""The statements that a server's threads ran before and after a place."""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice, takewhile

from raftkit.course.syntax_tree import VARIABLE_MARK
from raftkit.invariants.recording.incarnation import Life, Place
from raftkit.invariants.recording.records import Ran, Recording, Scalar, Site, Turn
from raftkit.model import CodeMoment

DEEPEST = 20
"""How many calls of a stack are read."""
DEFERRED = 8
"""How many statements may lie between a handler's last one and its reply, as those of a deferred ``persist`` do."""
LONGEST = 3000
"""How many statements are read in one direction. A handler runs a few dozen; this bounds a loop that never ends."""


@dataclass(frozen=True, slots=True)
class Statement:
    """One execution of a site. ``ran`` is None if its values are not known.

    Attributes:
        depth: How many of the implementation's functions are under way, from 1.
        batch: Equal for statements with no other record between them.
    """

    number: int
    site: Site
    thread: int
    position: int
    at_ns: int
    depth: int
    batch: int = -1
    ran: Ran | None = None

    @property
    def values(self) -> tuple[tuple[str, Scalar], ...]:
        return self.ran.values if self.ran else ()

    def value_of(self, variable: str) -> Scalar:
        """Return the value that it has given a variable, such as ``$votes``, or has compared; None if none is known."""
        return dict(self.values).get(variable.removeprefix(VARIABLE_MARK))


class Execution:
    """The statements of one life."""

    def __init__(self, recording: Recording, life: Life) -> None:
        self._records, self._sites, self.life = recording.records, recording.sites, life

    def _of_turn(self, start: int, turn: Turn) -> Iterator[Statement]:
        """Yield the statements of the turn whose record is at ``start``. Any other record begins a new batch."""
        batch = start
        for position in range(start + 1, len(self._records)):
            record = self._records[position]
            if type(record) is Turn:
                return
            if type(record) is Ran:
                site = self._sites[record.site]
                yield Statement(
                    record.site, site, turn.thread, position, turn.at_ns, record.depth, batch, record
                )
            else:
                batch = position

    def _turn_at(self, position: int) -> int:
        """Return the index in ``life.turns`` of the turn that holds a position."""
        return bisect_right(self.life.turns, position, key=lambda each: each[0]) - 1

    def after(self, position: int, thread: int | None, until_ns: int) -> Iterator[Statement]:
        """Yield the statements of one thread, or of all, that end after a position and by a time."""
        turns = self.life.turns
        for at in range(max(self._turn_at(position), 0), len(turns)):
            start, turn = turns[at]
            if turn.at_ns > until_ns:
                return
            if thread in (None, turn.thread):
                yield from (each for each in self._of_turn(start, turn) if each.position > position)

    def before_in_thread(self, position: int, thread: int) -> Iterator[Statement]:
        """Yield backwards the statements of one thread that have ended before a position."""
        return takewhile(lambda each: each.thread == thread, self._before(position - 1, thread))

    def last_statements(self) -> list[Statement]:
        """Return the last execution of each site, and the last statement of the threads that made these, in order."""
        records, by_site, by_thread = self._records, {}, {}
        # A long test has a million statements. Making a `Statement` of each would take seconds.
        for start, turn in self.life.turns:
            if turn.at_ns > self.life.end_ns:
                break
            for position in range(start + 1, len(records)):
                if type(record := records[position]) is Ran:
                    by_site[record.site] = by_thread[turn.thread] = position
                elif type(record) is Turn:
                    break
        threads = {self.life.turns[self._turn_at(position)][1].thread for position in by_site.values()}
        positions = {*by_site.values(), *(by_thread[thread] for thread in threads)}
        turns = (self.life.turns[at] for at in sorted({*map(self._turn_at, positions)}))
        return [each for turn in turns for each in self._of_turn(*turn) if each.position in positions]

    def under_way(self, position: int, thread: int) -> list[Statement]:
        """Return the statements that had begun at a position, from the inside, as far as they ever ended."""
        found: list[Statement] = []
        for each in islice(self.after(position, thread, self.life.end_ns), LONGEST):
            if not found or each.depth < found[-1].depth:
                found.append(each)
                if each.depth <= 1:
                    break
        return found

    def callers_of(self, statement: Statement) -> list[Statement]:
        """Return the calls that led to a statement, from the inside."""
        later = self.under_way(statement.position, statement.thread)
        return [each for each in later if each.depth < statement.depth]

    def place_of(self, statement: Statement) -> Place:
        """Return the place just before the end of a statement."""
        stack = tuple(each.number for each in (statement, *self.callers_of(statement)))
        return Place(self.life, statement.thread, statement.position - 1, statement.at_ns, 0, stack)

    def moment_of(self, statement: Statement, place: Place) -> CodeMoment | None:
        """Return when a statement ran. One that has never ended, such as a panic, was under way at the place."""
        if place.thread < 0:  # only a stack is known, as for an endless loop, and the server is a guess
            return None
        if statement.ran is None:
            return CodeMoment(self.life.server, place.at_ns)
        turns, at_ns = self.life.turns, statement.at_ns
        start, _ = turns[bisect_left(turns, at_ns, key=lambda each: each[1].at_ns)]
        at_once = [
            each.position for each in self.after(start, None, at_ns) if each.number == statement.number
        ]
        visit = bisect_right(at_once, statement.position)
        return CodeMoment(self.life.server, at_ns, visit if visit < len(at_once) else 0)

    def unrecorded(self, number: int, place: Place, depth: int = 1) -> Statement:
        """Return a statement without values."""
        return Statement(number, self._sites[number], place.thread, place.position, -1, depth)

    def stack(self, place: Place, *, has_ended: bool) -> list[Statement]:
        """Return the statements of a place's stack, with their values where they have ended.

        A reply follows the last statement of its handler, and that statement's deferred calls. Other places lie
        inside their statements.
        """
        has_values = has_ended and bool(place.stack)
        near = [*islice(self._before(place.position, place.thread), DEFERRED)][::-1] if has_values else []
        later = self.under_way(place.position, place.thread) if has_values else []
        ended = {each.number: each for each in (*near, *reversed(later))}
        return [
            ended.get(number) or self.unrecorded(number, place, len(place.stack) - at)
            for at, number in enumerate(place.stack[:DEEPEST])
        ]

    def recent(self, place: Place, thread: int | None) -> list[Statement]:
        """Return the last statements before a place, the latest first; after the constructor, none of its own."""
        born = self.life.born
        first = born.position if born and born.position < place.position else -1
        return [
            each for each in islice(self._before(place.position, thread), LONGEST) if each.position > first
        ]

    def _before(self, position: int, thread: int | None) -> Iterator[Statement]:
        """Yield backwards the statements of all threads; or of one, and then of the threads that started it."""
        for at in range(self._turn_at(position), -1, -1):
            start, turn = self.life.turns[at]
            if thread is not None and turn.thread != thread:
                parent, spawned = self.life.parents.get(thread, (thread, -1))
                if spawned < start:
                    continue
                thread, position = parent, spawned
                yield from self.under_way(spawned, thread)
            if thread in (None, turn.thread):
                yield from reversed(
                    [each for each in self._of_turn(start, turn) if each.position <= position]
                )
