"""Tells which statements ran in one call of a function. Of a loop that never ends, only one round counts."""

from collections.abc import Iterable, Iterator
from itertools import islice

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.execution import LONGEST, Execution, Statement
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Site, SiteKind


class FunctionRun:
    """The call in which a statement has run.

    Attributes:
        statements: Those of the function itself, by their sites. Of several executions, it has the nearest.
        helpers: By the site of a call: the last statement of each function that it has called.
    """

    def __init__(self, program: Program, execution: Execution, anchor: Statement, begun: set[int]) -> None:
        """``begun`` are sites that may have run without a record, because they have raised."""
        self._program, self.execution, self.anchor = program, execution, anchor
        # An anchor without a record has borrowed the position of another statement, which has run, too.
        end = anchor.position if anchor.ran else anchor.position + 1
        earlier = [*islice(execution.before_in_thread(end, anchor.thread), LONGEST)]
        later = [*islice(execution.after(anchor.position, anchor.thread, execution.life.end_ns), LONGEST)]
        self._at_ns = earlier[0].at_ns if anchor.ran is None and earlier else anchor.at_ns
        before, after = [*self._in_call(earlier, -1)], [*self._in_call(later, 1)]
        own = [each for each in (*after[::-1], *before[::-1], anchor) if each.depth == anchor.depth]
        self.statements = {each.number: each for each in own}
        self.helpers = _helpers([*before[::-1], anchor, *after], anchor.depth)

        # Within a batch, only the last execution of a site is recorded. That may belong to another call.
        batches = {each.batch for each in own}
        self._doubtful = begun | {each.number for each in (*earlier, *later) if each.batch in batches}
        # Of a loop that takes time, only the nearest rounds were read. The others may have taken any branch.
        unread = [*earlier[len(before) :][:1], *later[len(after) :][:1]]
        loops = {loop for each in unread for loop in self._loops_around(each.number)}
        self._cut_loops = loops - self._loops_around(anchor.number)
        self._first, self._last = min(each.site.line for each in own), max(each.site.line for each in own)
        self._has_returned = any(each.site.kind is SiteKind.RETURN and each.ran for each in own)

    def _in_call(self, statements: Iterable[Statement], direction: int) -> Iterator[Statement]:
        """Yield statements up to the end of the call, or up to another round of a loop at another time."""
        anchor, line, has_looped = self.anchor, self.anchor.site.line, False
        for each in statements:
            if each.depth < anchor.depth:
                return
            if each.depth == anchor.depth:
                has_looped = has_looped or (each.site.line - line) * direction < 0
                if each.site.function != anchor.site.function or (has_looped and each.at_ns != self._at_ns):
                    return
                line = each.site.line
            yield each

    def has_run(self, number: int) -> bool | None:
        """Whether a site of the function has run in this call; None if the recording does not tell."""
        site = self._program.sites[number]
        if number in self.statements:
            return True
        if number in self._doubtful or not self.is_in_own_function(site):
            return None
        if self._cut_loops & self._loops_around(number):
            return None
        if site.syntax.form is Form.SELECT:
            # A select has no record of its own. Only the case that it takes has one.
            return False if self._is_in_other_branch(number) else None
        is_passed = self._first < site.line and (site.line < self._last or self._has_returned)
        return False if is_passed or self._is_in_other_branch(number) else None

    def is_in_own_function(self, site: Site) -> bool:
        """Whether a site is in the same closure as the anchor, or like it in none."""
        return self._closure_of(site) == self._closure_of(self.anchor.site)

    def has_values_of(self, statement: Statement) -> bool:
        """Whether a statement's values belong to the anchor's round. A loop keeps only those of its last one."""
        anchor = self.anchor
        if not self._loops_around(statement.number):
            return True
        has_entered = any(each.site.parent == statement.number for each in self.statements.values())
        has_ended = statement.ran is not None and statement.ran.outcome is False
        if statement.site.syntax.form is Form.RANGE and has_entered and has_ended:
            return False  # its last `False` would read as if the list had been empty
        is_in_order = (statement.site.line < anchor.site.line) == (statement.position < anchor.position)
        return statement is anchor or (is_in_order and statement.batch == anchor.batch)

    def _loops_around(self, number: int) -> set[int]:
        """Return the heads of the loops to which a site belongs."""
        around = [number, *dict(self._program.conditions_of(number))]
        return {each for each in around if self._program.sites[each].syntax.form in (Form.LOOP, Form.RANGE)}

    def _is_in_other_branch(self, number: int) -> bool:
        for condition, needed in self._program.conditions_of(number):
            if (test := self.statements.get(condition)) and test.ran:
                return test.ran.outcome is (not needed)
        return False

    def _closure_of(self, site: Site) -> list[int]:
        """Return the first lines of the functions around a site. A closure may run in another thread."""
        around = self._program.outline.functions_around(site.file, site.line)
        return [each.line for each in around if each.line < site.line]


def _helpers(statements: list[Statement], depth: int) -> dict[int, list[Statement]]:
    """A call is recorded after the statements of the functions that it calls."""
    found: dict[int, list[Statement]] = {}
    called: dict[str, Statement] = {}
    for each in statements:
        if each.depth == depth + 1:
            called[each.site.function] = each
        elif each.depth == depth and called:
            found[each.number] = [last for name, last in called.items() if name in each.site.calls]
            called = {}
    return found
