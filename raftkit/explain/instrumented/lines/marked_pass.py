"""Tells the statements of the marked line's pass through the code from those that ran at another time.

A listing also has lines of earlier calls and rounds, such as the one that last wrote a field. Without a label,
``commit_index = 7`` from there would seem to follow the marked ``8 → 9``.
"""

from collections.abc import Iterable, Iterator
from itertools import islice

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.execution import LONGEST, Execution, Statement
from raftkit.invariants.recording.incarnation import Life, Place


class MarkedPass:
    """The calls that are under way at the marked statement, each in its present round, and their helpers."""

    def __init__(self, execution: Execution, callers: list[Statement], step: Place) -> None:
        """``callers`` has the marked statement, and then the calls that led to it."""
        marked = callers[0]
        self._life, self._marked, self._step = execution.life, marked, step
        # A caller in another thread has only started this one.
        self._under_way = {each.depth: each for each in callers if each.thread == marked.thread}
        # A statement without a record has borrowed the position of one that has run before it.
        end = marked.position if marked.ran else marked.position + 1
        before = execution.before_in_thread(end, marked.thread)
        after = execution.after(marked.position, marked.thread, execution.life.end_ns)
        statements = (*self._under_way.values(), *self._in_pass(before, -1), *self._in_pass(after, 1))
        self._positions = {statement.position for statement in statements}

    def _in_pass(self, statements: Iterable[Statement], direction: int) -> Iterator[Statement]:
        """Walk away from the marked statement, up (-1) or down (1), and yield what a reader expects to find there."""
        last, is_other_round = self._marked, False
        for statement in islice(statements, LONGEST):
            if statement.depth > last.depth:
                # A helper is listed apart from its call, so the order of the lines does not show a wait between.
                is_same_moment = statement.at_ns in (self._marked.at_ns, self._step.at_ns)
                is_called_by_marked = direction < 0 and last is self._marked
                if not is_other_round and (is_same_moment or is_called_by_marked):
                    yield statement
                continue
            if statement.depth < last.depth:
                if statement.depth not in self._under_way:
                    return
                last = self._under_way[statement.depth]
            is_in_order = (statement.site.line - last.site.line) * direction > 0
            if statement.position == last.position:  # the call itself has ended
                is_other_round = False
            elif is_in_order and statement.site.function == last.site.function:
                is_other_round = False
                if not _ends_loop(statement):  # the head of a loop is tested once more after its body
                    last = statement
                yield statement
            else:
                is_other_round = True

    def when(self, life: Life, statement: Statement) -> str:
        """Return "earlier" or "later", with the server if that is another one; empty for a statement of this pass."""
        if life is self._life and self._includes(statement):
            return ""
        word = "earlier" if statement.position < self._marked.position else "later"
        return word if life.server == self._life.server else f"{word} on S{life.server}"

    def _includes(self, statement: Statement) -> bool:
        if statement.ran is not None:
            return statement.position in self._positions
        # It has no record of its own, as after an exception. Its position is that of the step, or of another record.
        is_between = min(self._positions) <= statement.position <= max(self._positions)
        is_near = is_between or statement.position == self._step.position
        return is_near and statement.thread == self._marked.thread


def _ends_loop(statement: Statement) -> bool:
    is_head = statement.site.syntax.form in (Form.LOOP, Form.RANGE)
    return is_head and statement.ran is not None and statement.ran.outcome is False
