"""Follows a value back through the source, to tell what a field is used for."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator

from raftkit.course.syntax_tree import VARIABLE_MARK, Form
from raftkit.invariants.recording.program import Program, may_write
from raftkit.invariants.recording.records import Site, SiteKind

_RPC_CALLS = {"Call", "call"}


def setters(program: Program, name: str) -> list[int]:
    """Return the statements that set the server's field of this name."""
    return [number for number, site in enumerate(program.sites) if program.sets_own(site, name)]


def names_behind(program: Program, statements: Collection[int], *, with_conditions: bool) -> set[str]:
    """Return the fields and functions on which these statements depend.

    For ``rf.commitIndex = sorted[2]`` after ``copy(sorted, rf.matchIndex)``, ``matchIndex`` is one of them. The way
    leads through local variables, arguments and results, and ends at a field. It also ends at an RPC: a commit up to
    ``args.PrevLogIndex + len(args.Entries)`` reads the request, and not the next index from which that was once made.
    """
    search = _BackwardSearch(program, with_conditions)
    search.callers = {program.sites[number].function for number in statements}
    search.add_statements(statements)
    while search.open:
        search.follow(*search.open.pop())
    return {name for _, name in search.names if not name.startswith(VARIABLE_MARK)}


class _BackwardSearch:
    """Visits each statement once, and each name once in each function.

    Attributes:
        callers: The functions whose parameters are followed to their calls. A getter such as ``termAt(index)`` is not
            among them: what its other callers pass has nothing to do with this value.
    """

    def __init__(self, program: Program, with_conditions: bool) -> None:
        self._program, self._with_conditions = program, with_conditions
        self._statements: set[int] = set()
        self._fillers: dict[str, dict[str, list[int]]] = {}
        self._senders = _RPC_CALLS | {site.function for site in program.sites if _RPC_CALLS & {*site.calls}}
        self.callers: set[str] = set()
        self.names: set[tuple[str, str]] = set()
        self.open: list[tuple[Site, str]] = []

    def add_statements(self, numbers: Iterable[int]) -> None:
        reached = {each for number in numbers for each in (number, *self._conditions(number))}
        for number in reached - self._statements:
            self._statements.add(number)
            site = self._program.sites[number]
            if not self._program.only_prints(site):
                self._add_names(site, (*site.reads, *site.calls))

    def follow(self, site: Site, name: str) -> None:
        """Add what the result of a function, or the value of a local variable, is made of."""
        program = self._program
        if not name.startswith(VARIABLE_MARK):
            inside = program.functions.get(name, ())
            self.add_statements(each for each in inside if program.sites[each].kind is SiteKind.RETURN)
            return
        rpc_line = self._last_rpc_line(site)
        fillers = self._fillers_in(site.function)[name]
        self.add_statements(each for each in fillers if program.sites[each].line > rpc_line)
        if rpc_line or site.function not in self.callers or name not in program.parameters(site):
            return
        for number, call in enumerate(program.sites):
            if site.function in call.calls and (argument := program.argument(call, site, name)):
                self.callers.add(call.function)
                self._add_names(call, argument.keys)
                self.add_statements(self._conditions(number))

    def _last_rpc_line(self, site: Site) -> int:
        """Return the line of the last RPC above a statement in its function, also of one through a wrapper; or 0."""
        inside = (self._program.sites[each] for each in self._program.functions[site.function])
        return max(
            (each.line for each in inside if each.line < site.line and self._senders & {*each.calls}),
            default=0,
        )

    def _add_names(self, site: Site, names: Iterable[str]) -> None:
        for name in names:
            if (site.function, name) not in self.names:
                self.names.add((site.function, name))
                self.open.append((site, name))

    def _fillers_in(self, function: str) -> dict[str, list[int]]:
        """Return by variable the statements that may fill it: ``x = …``, ``x.append(…)``, ``copy(x, …)``, ``f(&x)``."""
        if function not in self._fillers:
            program = self._program
            fillers = self._fillers[function] = defaultdict(list)
            for number in program.functions[function]:
                site = program.sites[number]
                targets = (each.container for each in may_write(site.syntax))
                # ``rf.readPersist(data)`` gives ``rf`` no value.
                receivers = {
                    each.owner.key for each in site.syntax.all(Form.CALL) if each.method in program.functions
                }
                filled = {each.key for each in targets if each.form is Form.VARIABLE} - receivers
                for name in filled | {part.name for part in site.assigns}:
                    fillers[name].append(number)
        return self._fillers[function]

    def _conditions(self, number: int) -> Iterator[int]:
        """Yield what decides whether a statement runs: the conditions around it, and the early exits before it."""
        program, site = self._program, self._program.sites[number]
        if self._with_conditions:
            around = [condition for condition, _ in program.conditions_of(number)]
            exits = (each for each in program.functions[site.function] if each in program.guards)
            earlier = [each for each in exits if program.sites[each].line < site.line]
            rpc_line = self._last_rpc_line(site)
            yield from (each for each in (*around, *earlier) if program.sites[each].line > rpc_line)
