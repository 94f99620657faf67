"""Ranks the code around a violation, so that a screen of any size can show the lines that tell most.

A *lead* is a statement that the run ties to the step, such as the one that made its value. Each lead has a distance
from the step. The distance grows from there with each line along the branch that ran, and into the helpers that these
lines have called. So an excerpt consists of a few whole pieces, in which a reader can also see what is not there.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import islice
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines.function_text import FunctionText
from raftkit.invariants.recording.execution import LONGEST, Execution, Statement
from raftkit.invariants.recording.incarnation import Life, Place, Write
from raftkit.invariants.recording.log import Entries, Field
from raftkit.invariants.recording.program import LONGEST_LINE, Program
from raftkit.invariants.recording.records import NO_SITE, Site, SiteKind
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
MOST_VALUES = 4
_GO = {"True": "true", "False": "false", "None": "nil"}

# Which statements ran in one call of a function. Of a loop that never ends, only one round counts.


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


# The statements of the marked line's pass through the code are told apart from those that ran at another time.
#
# A listing also has lines of earlier calls and rounds, such as the one that last wrote a field. Without a label,
# ``commit_index = 7`` from there would seem to follow the marked ``8 → 9``.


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


def values_text(life: Life, statement: Statement, write: Write | None = None) -> str:
    """Return the values, spelled as in the statement's language. ``write`` is the one to tell, if it made several."""
    values = _change(write) if write else _values(life, statement)
    is_go = statement.site.file.endswith(".go")
    return re.sub(r"\b(True|False|None)\b", lambda word: _GO[word[0]], values) if is_go else values


def _values(life: Life, statement: Statement) -> str:
    """Say what a statement wrote; or else its outcome, and what it compared or computed."""
    if write := _write_by(life, statement):
        return _change(write)
    if (ran := statement.ran) is None:
        return ""
    telling = [
        f"→ {value}" if text == "return" else f"{text} = {value}"
        for text, value in ran.values
        if not (text.isupper() or text.lower() == str(value).lower())  # a constant says its own value
    ]
    outcome = "" if ran.outcome is None else str(ran.outcome)
    return ": ".join(filter(None, (outcome, ", ".join(telling[:MOST_VALUES]))))[:LONGEST_LINE]


def _write_by(life: Life, statement: Statement) -> Write | None:
    """Return the write of a Raft variable that this very run of a statement has made, if any."""
    this_run = (statement.number,), statement.thread, statement.at_ns
    for variable in Field:
        write = life.last_write(variable, statement.position)
        if write and (write.stack[:1], write.thread, write.at_ns) == this_run:
            return write
    return None


def _change(write: Write) -> str:
    """Say how a write has changed its variable: ``3 → 4``, ``length 5 → 2``, or ``[1]: 7 → 8`` for one server."""
    old, new, first_id = write.old, write.new, write.life.first_id
    if isinstance(new, Entries):
        return f"length {len(old) if isinstance(old, Entries) else 0} → {len(new)}"
    if not isinstance(new, dict) and write is write.life.writes[write.variable][0]:
        return f"→ {new}"  # the field did not exist before
    if not isinstance(new, dict):
        return f"{old} → {new}"
    changed = [*filter(write.concerns, new)]
    if len(changed) == 1 and changed[0] in (old or {}):
        return f"[{changed[0] + first_id}]: {old[changed[0]]} → {new[changed[0]]}"
    return f"→ {list(new.values())}"[:LONGEST_LINE]
