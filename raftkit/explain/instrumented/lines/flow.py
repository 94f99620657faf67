"""Follows a value backwards through one execution: through variables, arguments, results and conditions."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from itertools import islice, pairwise

from raftkit.course.syntax_tree import VARIABLE_MARK, Form, SyntaxNode
from raftkit.invariants.recording.execution import Execution, Statement
from raftkit.invariants.recording.incarnation import Place
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Assignment, Site, SiteKind

FARTHEST = 5
"""Steps from a use to what it depends on. An entry's term takes four: getter, argument, variable, ``nextIndex``."""
CALLERS = 3
"""How far up a decision is looked for. A role is set two calls below it: ``becomeLeader``, then ``setRole``."""
_NO_VALUES = frozenset({"true", "false", "nil", "int", "int32", "int64", "append", "list"})
"""Constants and conversions, which recorders list among the names that an expression reads."""


@dataclass(frozen=True, slots=True)
class ValueUse:
    """An expression in one execution of a statement.

    Attributes:
        at: Where the statements before it begin in ``Flow.earlier``.
        reads: Its variables, fields and functions, each by its last name.
        syntax: Its tree, if that is known; otherwise that of its statement.
        line: Its line, if it is only a part of the statement; otherwise 0.
    """

    statement: Statement
    at: int
    reads: tuple[str, ...]
    syntax: SyntaxNode
    line: int = 0

    @property
    def site(self) -> Site:
        return self.statement.site

    @property
    def slots(self) -> set[str]:
        """The names that stand alone in brackets. In ``match[peer]``, ``peer`` only says whose value it is."""
        return {
            node.last.key
            for node in self.syntax.all(Form.INDEX)
            if node.last.form in (Form.VARIABLE, Form.NAME)
        }


def variables_of(use: ValueUse, written: str) -> list[str]:
    """Return the names that an expression takes its value from; none for a constant.

    ``written`` is the field that gets the value. For ``match``, ``max(rf.match[peer], index)`` gives only ``index``.
    """
    nodes = [*use.syntax.walk()]
    owners = {
        node.owner.key for node in nodes if node.field and node.owner.root is node.owner
    }  # of ``args.Term``
    ignored = {*_NO_VALUES, *use.slots, *owners}
    if written and any(
        node.callee == "max" for node in nodes
    ):  # the old value only keeps the field from falling
        ignored |= {written, "max"}
    return [name for name in use.reads if name not in ignored and not _is_constant(name)]


def _is_constant(name: str) -> bool:
    """Whether a name is one of Python's constants, such as ``LEADER``. Go's recorder lists no constants."""
    return name.isupper() and not name.startswith(VARIABLE_MARK)


def _value_of(site: Site, part: Assignment) -> SyntaxNode:
    """Return the tree of what an assignment assigns; else, as for ``n += 1`` or ``log.append(x)``, the statement's."""
    for node in site.syntax.walk():
        if node.form is Form.PAIR and node.name == part.name and node.line <= part.line <= node.end:
            return node.first
    for assignment in site.syntax.all(Form.ASSIGN):
        for target, value in assignment.assigned():
            if assignment.name == "=" and target.container.key == part.name:
                return value
    return site.syntax


def is_rpc(use: ValueUse) -> bool:
    """Whether an expression is the contract's ``peer.call(method, args)``, or Go's ``Call``."""
    return use.syntax.method in ("call", "call_async", "Call") and len(use.syntax.arguments) > 1


class Flow:
    """What the thread of a place has run, and before it the threads that started it.

    Attributes:
        earlier: The statements that have ended, the latest first.
        stack: Those that are under way, from the inside.
    """

    def __init__(
        self, program: Program, execution: Execution, place: Place, *, has_ended: bool = True
    ) -> None:
        """``has_ended`` is false if the statements of the stack never ended, so that no values are theirs."""
        self.program, self.execution = program, execution
        self.earlier = execution.recent(place, place.thread)
        stack = execution.stack(place, has_ended=has_ended)
        if not stack and (spawn := place.life.parents.get(place.thread)):
            stack = execution.under_way(spawn[1], spawn[0])
        ended = {each.position: at for at, each in enumerate(self.earlier, 1)}
        self.stack = [self.use(each, ended.get(each.position, 0) if each.ran else 0) for each in stack]

    def use(self, statement: Statement, at: int, part: Assignment | None = None) -> ValueUse:
        """Return a whole statement, or the value of one assignment in it."""
        site = statement.site
        if part is None:
            return ValueUse(statement, at, (*site.reads, *site.calls), site.syntax)
        return ValueUse(statement, at, part.reads, _value_of(site, part), part.line)

    def expression(self, use: ValueUse, node: SyntaxNode, reads: Collection[str] | None = None) -> ValueUse:
        """Return a part of a statement, such as an argument; with ``reads``, only these of its names count."""
        known = (*use.site.reads, *use.site.calls) if reads is None else reads
        return replace(use, reads=tuple(name for name in node.keys if name in known), syntax=node, line=0)

    def _frame(self, use: ValueUse) -> Iterator[tuple[int, Statement]]:
        """Yield backwards the statements of the same call. A function literal shares those of the code around it."""
        thread, depth, latest = use.statement.thread, use.statement.depth, use.statement.position
        for at, each in enumerate(islice(self.earlier, use.at, None), use.at + 1):
            if each.thread == thread and each.position > latest:
                continue  # it has called the statement that started a thread
            if each.thread != thread or each.depth <= depth:
                if each.site.function != use.site.function:
                    return
                thread, depth, latest = each.thread, each.depth, each.position
                yield at, each

    def _earlier_run(self, use: ValueUse, numbers: set[int]) -> tuple[int, Statement] | None:
        """Return the last run of one of these sites before a use, and where the statements before it begin.

        A recorder keeps only a site's last run between two other records. So if a loop has run the site again after
        the use, the wanted run is lost. The later one stands in for it, without its values.
        """
        own = use.statement
        found = next(((at, each) for at, each in self._frame(use) if each.number in numbers), None)
        for later in self.earlier[: use.at]:
            is_rerun = later.number in numbers and later.batch == own.batch and later.position > own.position
            if is_rerun and self._has_overwritten(later, own, found[1] if found else None):
                return use.at, replace(later, ran=None, position=own.position)
        return found

    def _has_overwritten(self, later: Statement, own: Statement, found: Statement | None) -> bool:
        """Whether a later run of a site has replaced the record of a run that was nearer to ``own`` than ``found``."""
        if later.site.line > own.site.line:
            return False  # it stands below, so it has not run before in the same round
        if found is None or found.batch != own.batch:
            return True
        # The head of the enclosing loop has run after anything that stands above the loop.
        is_loop_head = later.number in dict(self.program.conditions_of(own.number))
        return is_loop_head and found.site.line < later.site.line

    def last_run(self, use: ValueUse, numbers: set[int]) -> ValueUse | None:
        """Return the last of these statements that the same call has run before a use."""
        found = self._earlier_run(use, numbers)
        return self.use(found[1], found[0]) if found else None

    def caller(self, use: ValueUse) -> ValueUse | None:
        """Return the statement that has called the function of a use, or has started its thread."""
        own = use.statement
        for inner, outer in pairwise(self.stack):
            if self._is_in_call_of(own, inner):
                return outer
        if own.depth > 1:  # its function has returned already, so the call is the next statement that ended
            return next((self.use(each, use.at) for each in self.execution.callers_of(own)), None)
        # It is in its thread's first function. ``earlier`` goes on with the statement that started the thread.
        rest = enumerate(islice(self.earlier, use.at, None), use.at + 1)
        return next((self.use(each, at) for at, each in rest if each.thread != own.thread), None)

    def _is_in_call_of(self, statement: Statement, under_way: ValueUse) -> bool:
        """Whether a statement has run in the same call of a function as one that is still under way."""
        if (statement.site.function, statement.depth) != (under_way.site.function, under_way.statement.depth):
            return False
        return statement is under_way.statement or any(
            each is statement for _, each in self._frame(under_way)
        )

    def source(self, use: ValueUse, name: str) -> ValueUse | None:
        """Return what has given a variable its value, or what a function has returned; None for a field."""
        program = self.program
        if name in use.site.calls and name in program.functions:
            return self._last_return(use, name)
        if not name.startswith(VARIABLE_MARK):
            return None
        if found := self._earlier_run(use, program.assigning(use.site.function, name)):
            at, statement = found
            part = next(part for part in statement.site.assigns if part.name == name and part.is_local)
            return self.use(statement, at, part)
        return self._argument(use, name)

    def _last_return(self, use: ValueUse, function: str) -> ValueUse | None:
        """Return the ``return`` by which a function has last ended before a use."""
        for at, statement in enumerate(islice(self.earlier, use.at, None), use.at + 1):
            if statement.site.function == function:
                return self.use(statement, at) if statement.site.kind is SiteKind.RETURN else None
        return None

    def _argument(self, use: ValueUse, parameter: str) -> ValueUse | None:
        """Return the expression that the caller has passed for a parameter."""
        caller = self.caller(use)
        argument = caller and self.program.argument(caller.site, use.site, parameter)
        return self.expression(caller, argument) if caller and argument else None

    def sources(self, use: ValueUse, *, with_slots: bool = True) -> Iterator[tuple[int, ValueUse]]:
        """Yield all that a value depends on, the nearest first, each with its number of steps.

        It leaves out ``peer`` in ``match[peer]``, which only says whose value it is. With ``with_slots``, such a name
        does count in the use itself.
        """
        level, seen = [use], {(use.statement.number, use.reads)}
        for steps in range(1, FARTHEST + 1):
            found = {
                (source.statement.number, source.reads): source
                for each in level
                for source in self._direct_sources(each, with_slots=with_slots and steps == 1)
            }
            level = [source for key, source in found.items() if key not in seen]
            seen.update(found)
            yield from ((steps, source) for source in level)

    def _direct_sources(self, use: ValueUse, *, with_slots: bool) -> Iterator[ValueUse]:
        """Yield the source of each name in an expression; of names in brackets only if ``with_slots``."""
        if is_rpc(use):
            return  # its result is the reply, or the sign that none came, and is not computed from the request
        for name in use.reads:
            if (with_slots or name not in use.slots) and (source := self.source(use, name)):
                yield source

    def conditions(self, use: ValueUse) -> list[ValueUse]:
        """Return the conditions around a statement, from the inside."""
        found = []
        for number, outcome in self.program.conditions_of(use.statement.number):
            if run := self._earlier_run(use, {number}):
                at, each = run
                is_same_turn = each.ran is not None and each.ran.outcome == outcome
                found.append(self.use(each if is_same_turn else replace(each, ran=None), at))
        return found

    def guards(self, use: ValueUse) -> list[ValueUse]:
        """Return the conditions of the early exits that a statement has passed, the nearest first."""
        around = dict(self.program.conditions_of(use.statement.number))
        passed: dict[int, ValueUse] = {}
        for at, each in self._frame(use):
            returns = self.program.guards.get(each.number)
            # A break in a loop that the statement is not in has skipped nothing of it.
            is_guard = returns or (returns is False and each.site.parent in around)
            if is_guard and each.number not in around and each.site.line < use.site.line:
                passed.setdefault(each.number, self.use(each, at))
        return [*passed.values()]

    def tests(self, use: ValueUse) -> list[ValueUse]:
        """Return the conditions that have let a statement run, in its function and its callers, the nearest first."""
        return [each for one in self.callers(use) for each in (*self.conditions(one), *self.guards(one))]

    def callers(self, use: ValueUse, most: int = CALLERS) -> list[ValueUse]:
        """Return a statement, and the nearest calls that led to it."""
        found = [use]
        while len(found) <= most and (caller := self.caller(found[-1])):
            found.append(caller)
        return found

    def branches(self, use: ValueUse) -> list[ValueUse]:
        """Return all conditions that the same call has tested before a statement, the latest first."""
        found: dict[int, ValueUse] = {}
        for at, each in self._frame(use):
            if each.site.kind is SiteKind.CONDITION:
                found.setdefault(each.number, self.use(each, at))
        return [*found.values()]
