"""The fields that the lines of an excerpt read."""

from collections.abc import Iterable, Iterator

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.invariants.recording.field_values import name_in_source
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Site, SiteKind
from raftkit.model import Code, SourceLine

DEEPEST_CALL = 3
"""As in ``rf.lastTerm()``, which asks ``rf.log.at``, which asks ``rf.log.base``."""


def read_paths(program: Program, code: Code, paths: Iterable[str]) -> list[str]:
    """Return those of the paths that the shown lines read, also through their callees; the marked line's first."""
    lines = sorted(code.lines, key=lambda line: (line.function != code.function, abs(line.line - code.line)))
    shown = [*filter(None, (_find_statement(program, line) for line in lines))]
    sources = [
        source for site, line in shown for source in _assignments_before(program, site, line, site.syntax)
    ]
    seen: set[str] = set()
    names = [*_fields_of_arguments(program, code)]
    names += [name for each in (*shown, *sources) for name in _names_read(program, *each, seen, DEEPEST_CALL)]
    ranks = {name: rank for rank, name in enumerate(dict.fromkeys(names))}
    return sorted(
        (path for path in paths if name_in_source(path) in ranks),
        key=lambda path: ranks[name_in_source(path)],
    )


def _fields_of_arguments(program: Program, code: Code) -> Iterator[str]:
    """After a crash in ``termAt(prev)``, yield the fields from which the callers have computed that argument."""
    if code.caller is None:
        return
    functions = {line.function for line in code.lines}
    for site, line in filter(None, (_find_statement(program, shown) for shown in code.lines)):
        calls = [
            call for call in site.syntax.all(Form.CALL) if call.callee in functions and call.line == line
        ]
        for argument in (argument for call in calls for argument in call.arguments):
            yield from (node.field for node in program.fields_in(site, argument))
            for source, source_line in _assignments_before(program, site, line, argument):
                yield from _names_read(program, source, source_line, set(), DEEPEST_CALL)


def _find_statement(program: Program, line: SourceLine) -> tuple[Site, int] | None:
    """Return the statement of a line, with the line's own number. The declaration of a constant has none."""
    number = program.site_at(line.file, line.line)
    if number is None or line.line > program.sites[number].last_line:
        return None
    return program.sites[number], line.line


def _keys_at(statement: SyntaxNode, line: int | None) -> set[str]:
    """Return the names in one line of a statement; in all its lines for None."""
    return {node.key for node in statement.walk() if line in (None, node.line)}


def _assignments_before(
    program: Program, site: Site, line: int, within: SyntaxNode
) -> Iterator[tuple[Site, int]]:
    """Yield the lines that give a line its variables, such as ``prev := rf.nextIndex[i] - 1`` for ``rf.log[prev]``."""
    used = _keys_at(within, line).intersection(site.reads)
    for other in (program.sites[number] for number in reversed(program.functions[site.function])):
        if other.file == site.file and other.line < site.line:
            yield from ((other, part.line) for part in other.assigns if part.name in used)


def _names_read(program: Program, site: Site, line: int | None, seen: set[str], depth: int) -> Iterator[str]:
    """Yield the fields in a line of a statement, and those in the functions whose results it uses."""
    if program.only_prints(site):
        return
    fields = (each for each in program.fields_in(site, site.syntax) if line in (None, each.line))
    yield from (each.field for each in fields if each.field in site.reads)
    uses_result = bool(site.assigns) or site.kind is not SiteKind.PLAIN or len(site.calls) > 1
    for function in site.calls if uses_result and depth else ():
        if function in _keys_at(site.syntax, line) and function not in seen:
            seen.add(function)
            for inner in (program.sites[number] for number in program.functions.get(function, ())):
                yield from _names_read(program, inner, None, seen, depth - 1)
