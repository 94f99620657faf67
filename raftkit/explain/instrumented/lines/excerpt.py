"""Ranks the code around a violation, so that a screen of any size can show the lines that tell most.

A *lead* is a statement that the run ties to the step, such as the one that made its value. Each lead has a distance
from the step. The distance grows from there with each line along the branch that ran, and into the helpers that these
lines have called. So an excerpt consists of a few whole pieces, in which a reader can also see what is not there.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines.function_run import FunctionRun
from raftkit.explain.instrumented.lines.function_text import FunctionText
from raftkit.explain.instrumented.lines.marked_pass import MarkedPass
from raftkit.explain.instrumented.lines.values import values_text
from raftkit.invariants.recording.execution import Execution, Statement
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import NO_SITE, SiteKind
from raftkit.model import MOST_EXCERPT_LINES, MOST_FULL_LINES, Code, SourceLine

NEXT_LINE, SAME_BLOCK = 1.0, 0.7
"""What a line adds to the distance; less if it stands in one block with the line before."""
SKIPPED_LINE = 1.5
"""What a line adds to its distance if it did not run. Each further line of its branch adds that again."""
HELPER = CONDITION = 0.5
SMALL_HELPER = 12
"""Lines of code in a function such as ``becomeFollower``, which a reader takes for a part of its caller."""
NEW_PIECE = 1.0
"""What a line adds if it needs a further row, for a gap or for the name of its function."""
LINES_OF_A_STATEMENT = 3
FARTHEST = 8.0
_Key = tuple[str, int]


class Lead(NamedTuple):
    """A statement to show. ``line`` is the part that matters, if it has several; ``note`` replaces its values."""

    distance: float
    execution: Execution
    statement: Statement
    line: int = 0
    note: str = ""


class _Function(NamedTuple):
    text: FunctionText
    run: FunctionRun

    def has_run(self, line: int) -> bool | None:
        return self.run.has_run(self.text.sites[line]) if line in self.text.sites else None


class Excerpt:
    """The lines around some leads. Each function is shown in one call: that of the step, or of its nearest lead."""

    def __init__(
        self, program: Program, code: Code, leads: list[Lead], begun: set[int], marked_pass: MarkedPass
    ) -> None:
        """The first lead is the step. ``begun`` are the sites that may have run without a record."""
        self._program, self._code, self._begun = program, code, begun
        self._pass = marked_pass
        self._told = {(line.file, line.line): line for line in code.lines}
        self._functions: dict[_Key, _Function] = {}
        self._distances = {key: FARTHEST if line.function else NEXT_LINE for key, line in self._told.items()}
        self._focus = leads[0].statement.site
        self._function_of(leads[0])
        for lead in sorted(leads, key=lambda each: each.distance):
            self._spread(lead)
            site = lead.statement.site
            if lead.note or self._is_test_of_other_call(lead):
                line = program.line(site.file, site.line, site.function, lead.note)
                shown = lead.statement if lead.note else self._function_of(lead).run.anchor
                when = marked_pass.when(lead.execution.life, shown)
                self._told[site.file, site.line] = replace(line, when=when)

    def _is_test_of_other_call(self, lead: Lead) -> bool:
        """Whether a condition has not run in the call that is shown. Its outcome would contradict that call."""
        test, site = lead.statement, lead.statement.site
        if (
            site.kind is not SiteKind.CONDITION
            or test.ran is None
            or (site.file, site.line) not in self._told
        ):
            return False
        run = self._function_of(lead).run
        return test.number not in run.statements and run.is_in_own_function(site)

    def _function_of(self, lead: Lead) -> _Function:
        site = lead.statement.site
        if known := self._functions.get((site.file, site.line)):
            return known
        run = FunctionRun(self._program, lead.execution, lead.statement, self._begun)
        function = _Function(FunctionText(self._program, site), run)
        self._functions.update({(site.file, line): function for line in function.text.span})
        return function

    def _spread(self, lead: Lead) -> None:
        function, site = self._function_of(lead), lead.statement.site
        lines = [*_around(function, lead.line or site.line, lead.distance)]
        if site.parent != NO_SITE:  # the condition of the branch, however far above it stands
            lines.append((self._program.sites[site.parent].line, lead.distance + CONDITION))
        if lead.statement.ran and lead.statement.ran.outcome is False:
            lines += [(line, lead.distance + CONDITION) for line in function.text.behind_body(site.line)]
        for line, distance in lines:
            if distance < self._distances.get((site.file, line), FARTHEST):
                self._distances[site.file, line] = distance
                for last in function.run.helpers.get(function.text.sites.get(line, -1), ()):
                    if self._is_small_helper(last):
                        self._spread(Lead(distance + HELPER, function.run.execution, last))

    def _is_small_helper(self, last: Statement) -> bool:
        """Whether a function is short, and does more than to return a value."""
        program = self._program
        syntax = last.site.syntax
        decides = any(node.name in ("&&", "||", "and", "or") for node in syntax.all(Form.OPERATOR))
        is_getter = last.site.kind is SiteKind.RETURN and bool(syntax.parts) and not decides
        return not is_getter and len(program.functions[last.site.function]) <= SMALL_HELPER

    def ranked_lines(self, partner: SourceLine | None) -> tuple[SourceLine, ...]:
        """Return the nearest lines with their ranks, in reading order. ``partner`` must stay with the marked line."""
        chosen = [(self._code.file, self._code.line)]
        chosen += self._rest_of_statement(chosen[0], chosen)
        for line in filter(None, (self._code.led_by, partner)):
            if (key := (line.file, line.line)) not in chosen:
                chosen += [key, *self._rest_of_statement(key, [*chosen, key])]
        while len(chosen) < MOST_EXCERPT_LINES and (left := self._distances.keys() - chosen):
            best = min(left, key=lambda key: (self._distances[key] + self._new_pieces(key, chosen), key))
            chosen += [*self._missing_heads([*chosen, best]), best]
            chosen += self._rest_of_statement(best, chosen)
        ranks = {key: rank for rank, key in enumerate(chosen[:MOST_EXCERPT_LINES])}
        return tuple(replace(self._line(key), rank=ranks[key]) for key in self._in_reading_order(ranks))

    def _rest_of_statement(self, key: _Key, chosen: list[_Key]) -> list[_Key]:
        """Return the other lines of a short statement. Half of a condition would mislead."""
        (file, line), function = key, self._functions.get(key)
        if function is None or line not in (sites := function.text.sites):
            return []
        lines = [(file, each) for each in function.text.code if sites.get(each) == sites[line]]
        return [each for each in lines if each not in chosen] if len(lines) <= LINES_OF_A_STATEMENT else []

    def _new_pieces(self, key: _Key, chosen: list[_Key]) -> float:
        """A line that closes a gap takes the row of that gap, and so costs nothing."""
        (file, line), function = key, self._functions.get(key)
        code = function.text.code if function else []
        if line not in code:
            return NEW_PIECE
        at = code.index(line)
        neighbours = sum((file, each) in chosen for each in code[max(at - 1, 0) : at + 2])
        return (NEW_PIECE, 0, -FARTHEST)[neighbours]

    def _missing_heads(self, chosen: list[_Key]) -> list[_Key]:
        """Return each ``else`` that is left out between two of these lines."""
        heads = {
            (file, head)
            for file, line in chosen
            if (function := self._functions.get((file, line)))
            for head in function.text.branch_heads(line)
            if any(self._functions.get(other) is function and other[1] < head for other in chosen)
        }
        return sorted(heads.difference(chosen))

    def whole_function(self, ranked: Iterable[SourceLine]) -> tuple[SourceLine, ...]:
        """Return all lines that tell of the step, with as much of its own function as a report may have."""
        keys = {*self._told, *((line.file, line.line) for line in ranked)}
        # After a crash in an accessor, the focus is on its call.
        for file, middle in ((self._code.file, self._code.line), (self._focus.file, self._focus.line)):
            function = self._functions.get((file, middle))
            missing = [line for line in (function.text.span if function else ()) if (file, line) not in keys]
            missing.sort(key=lambda line: abs(line - middle))
            keys.update((file, line) for line in missing[: MOST_FULL_LINES - len(keys)])
        return tuple(map(self._line, self._in_reading_order(keys)))

    def _in_reading_order(self, keys: Iterable[_Key]) -> list[_Key]:
        """The functions on the way to the step keep their order, and the others follow."""
        names = {key: self._line(key).function for key in sorted(keys)}
        order = [*(line.function for line in self._code.lines), *names.values()]
        return sorted(names, key=lambda key: order.index(names[key]))

    def _line(self, key: _Key) -> SourceLine:
        (file, number), function, told = key, self._functions.get(key), self._told.get(key)
        if function is None:
            return told or self._program.line(file, number, "")
        run = function.run
        statement = run.statements.get(function.text.sites.get(number, -1))
        values, shown = "", run.anchor
        if statement and statement.site.line == number and run.has_values_of(statement):
            values, shown = values_text(run.execution.life, statement), statement
        when = told.when if told else self._pass.when(run.execution.life, shown)
        line = told or self._program.line(file, number, run.anchor.site.function, values)
        if not told and line.values == line.text.strip():
            line = replace(line, values="")  # `count = 1` says its own value
        has_run = True if line.values else function.has_run(number)
        return replace(line, has_run=has_run, blank_above=function.text.blank_above(number), when=when)


def _around(function: _Function, start: int, distance: float) -> Iterator[tuple[int, float]]:
    """Yield a line, and those above and below it, with their distances. A branch that did not run is stepped over."""
    yield start, distance
    text, own = function.text, function.text.sites.get(start)
    above, below = (
        [each for each in text.code[::-1] if each < start],
        [each for each in text.code if each > start],
    )
    for side in (above, below):
        walked, skipped, last = distance, 0.0, start
        for line in side:
            site = text.sites.get(line)
            is_next_branch = site is None and not skipped and text.indentation(line) == text.indentation(last)
            if not (function.has_run(line) or site == own or is_next_branch):
                skipped += SKIPPED_LINE
                yield line, walked + NEXT_LINE + skipped
                continue
            is_same_block = text.indentation(line) == text.indentation(last) or site == text.sites.get(last)
            walked, skipped, last = walked + (SAME_BLOCK if is_same_block else NEXT_LINE), 0.0, line
            if walked >= FARTHEST:
                break
            yield line, walked
