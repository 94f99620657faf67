"""Follows a value back through the source, to tell what a field is used for."""

from collections.abc import Iterable, Iterator

from raftkit.course.syntax_tree import VARIABLE_MARK, Form
from raftkit.field_rules.recording.program import Program, may_write
from raftkit.field_rules.recording.records import Site, SiteKind

_Read = tuple[int, str]
"""A statement, and a name that it reads."""


def setters(program: Program, name: str) -> list[int]:
    """Return the statements that set the server's field of this name."""
    return [number for number, site in enumerate(program.sites) if program.sets_own(site, name)]


def names_behind(program: Program, statements: Iterable[int], *, with_conditions: bool) -> set[str]:
    """Return the fields and functions on which these statements depend.

    For ``rf.commitIndex = sorted[2]`` after ``copy(sorted, rf.matchIndex)``, ``matchIndex`` is one of them. The way
    leads through local variables, arguments and results, and ends at a field.
    """
    open_reads = [read for number in statements for read in _reads(program, number)]
    seen = set(open_reads)
    while open_reads:
        number, name = open_reads.pop()
        earlier = {
            *_origins(program, number, name),
            *(_conditions(program, number) if with_conditions else ()),
        }
        open_reads += earlier - seen
        seen |= earlier
    return {name for _, name in seen if not name.startswith(VARIABLE_MARK)}


def _reads(program: Program, number: int) -> Iterator[_Read]:
    """Yield what a statement reads. The empty name stands for the statement itself, as in ``return true``."""
    site = program.sites[number]
    if not program.only_prints(site):
        yield from ((number, name) for name in ("", *site.reads, *site.calls))


def _origins(program: Program, number: int, name: str) -> Iterator[_Read]:
    """Yield what the value of a local variable, or the result of a function, is made of."""
    site = program.sites[number]
    if not name.startswith(VARIABLE_MARK):
        for inner in program.functions.get(name, ()):
            if program.sites[inner].kind is SiteKind.RETURN:
                yield from _reads(program, inner)
        return
    variable = next((each for each in site.syntax.all(Form.VARIABLE) if each.key == name), None)
    if variable and program.outline.is_state(variable, site.function):
        return  # ``rf`` itself, which nearly every statement changes
    for other in program.functions[site.function]:
        if _may_fill(program.sites[other], name):
            yield from _reads(program, other)
    if name in program.parameters(site):
        for caller, call in enumerate(program.sites):
            if site.function in call.calls and (argument := program.argument(call, site, name)):
                yield from ((caller, key) for key in argument.keys)


def _may_fill(site: Site, variable: str) -> bool:
    """Whether a statement may give a variable its content: ``x = …``, ``x.append(…)``, ``copy(x, …)``, ``f(&x)``."""
    if any(part.name == variable for part in site.assigns):
        return True
    return any(target.root.key == variable for target in may_write(site.syntax))


def _conditions(program: Program, number: int) -> Iterator[_Read]:
    """Yield what decides whether a statement runs: the conditions around it, and the early exits before it."""
    site = program.sites[number]
    exits = (each for each in program.functions[site.function] if each in program.guards)
    for condition in (
        *(condition for condition, _ in program.conditions_of(number)),
        *(each for each in exits if program.sites[each].line < site.line),
    ):
        yield from _reads(program, condition)
