"""A function's lines as a reader sees them: the statement of each, which do nothing, and where one is missing."""

import re
from difflib import SequenceMatcher

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.execution import Statement
from raftkit.invariants.recording.program import LONGEST_LINE, Program
from raftkit.invariants.recording.records import Site, SiteKind

FARTHEST_LINE = 1000
"""Lines that are read on each side of a statement. A generated function may have millions."""
_NOTHING = re.compile(r"[\s)\]},]*((//|#).*)?")
_OTHER_BRANCH = re.compile(r"[\s}]*(else|case|default|except|finally)\b")
_KEYWORD = re.compile(
    r"[\s}]*(else|case|default|except|finally|try|for|switch|select|def|async|pass|defer|go)\b"
)
"""Outside of statements, any other line is a declaration, or part of a long comment."""


class FunctionText:
    """The declared function around a statement.

    Attributes:
        span: The numbers of all its lines.
        sites: By line: the statement that it belongs to. A line such as ``else:`` has none.
        code: The lines of its body that do something. Comments, prints and closing brackets do not.
    """

    def __init__(self, program: Program, inside: Site) -> None:
        self._source = program.sources.get(inside.file, [])
        declared = program.outline.declaration_around(inside.file, inside.line)
        first = max(declared.line or inside.line, inside.line - FARTHEST_LINE, 1)
        last = min(declared.end or inside.line, inside.line + FARTHEST_LINE, len(self._source))
        self.span = range(first, last + 1)
        self.sites: dict[int, int] = {}
        own = [each for each in program.functions[inside.function] if program.sites[each].file == inside.file]
        for number in sorted(own, key=lambda each: (program.sites[each].line, -each)):
            site = program.sites[number]
            end = min([site.last_line, *(closure.line for closure in site.syntax.all(Form.FUNCTION))])
            lines = range(max(site.line, first), min(max(site.line, end), last) + 1)
            if self.sites.get(site.line) == site.parent:  # it shares the last line of its condition
                lines = lines[1:]
            self.sites.update(dict.fromkeys(lines, number))
        idle = {number for number in own if is_idle(program, program.sites[number])}
        self.code = [
            line
            for line in range(min(self.sites, default=first), last + 1)
            if self.sites.get(line) not in idle and self._is_code(line)
        ]

    def _is_code(self, line: int) -> bool:
        text = self._source[line - 1][:LONGEST_LINE]
        return not _NOTHING.fullmatch(text) and (line in self.sites or bool(_KEYWORD.match(text)))

    def blank_above(self, line: int) -> int:
        """Return how many lines directly above one do nothing."""
        return line - 1 - max((each for each in self.code if each < line), default=line - 1)

    def branch_heads(self, line: int) -> list[int]:
        """Return the ``else`` and ``case`` lines above a line. Without them, it seems to be in the ``if``."""
        heads, depth = [], self.indentation(line)
        for above in reversed([each for each in self.code if each < line]):
            if self.indentation(above) < depth:
                depth = self.indentation(above)
                if _OTHER_BRANCH.match(self._source[above - 1]):
                    heads.append(above)
        return heads

    def behind_body(self, head: int) -> list[int]:
        """Return the line at which a false condition goes on, such as its ``else``; none at the function's end."""
        below = (each for each in self.code if each > head)
        return [each for each in below if self.indentation(each) <= self.indentation(head)][:1]

    def indentation(self, line: int) -> int:
        """Return that of the line with this number."""
        return indentation_of("".join(self._source[line - 1 : line]))


def indentation_of(text: str) -> int:
    """Return how many spaces or tabs a line begins with."""
    return len(text) - len(text.lstrip())


def is_idle(program: Program, site: Site) -> bool:
    """Whether a statement is a docstring or a print. A call such as ``become("leader")`` only looks like a print."""
    call = site.syntax
    is_logger = re.search("(?i)print|debug|log|trace|info|warn", f"{call.owner.key}.{call.callee}")
    ends_thread = call.callee.startswith(("Fatal", "Panic"))
    prints = program.only_prints(site) or call.callee in program.asides
    return call.form is Form.TEXT or (prints and bool(is_logger) and not ends_thread)


# Signs in the source that a statement is missing: an empty branch, a typo, or a value that nothing uses.
#
# Sound code has such loose ends, too. So they only choose among the lines of a failure, and no report speaks of them.

_HEADS = ("if ", "elif ", "} else if ", "for ", "while ")
"""A `case` is often empty on purpose."""
_FILLER = re.compile(r"|pass|(//|#)(?!\s*[\w.]+\().*")
"""A print that is commented out is no filler: its branch was only ever meant for that."""
LONGEST_BRANCH = 200
LEAST_LIKENESS = 0.8
"""Of a misspelled name and the right one. ``rol`` and ``role`` have 0.86, ``next_index`` and ``match_index`` 0.67."""


class LooseEnds:
    """Those of one implementation."""

    def __init__(self, program: Program) -> None:
        self._program = program

    def _sites(self, function: str) -> list[Site]:
        return [self._program.sites[number] for number in self._program.functions[function]]

    def takes_empty_branch(self, test: Statement) -> bool:
        """Whether a condition has chosen a branch with nothing in it. Not even a print says that this is meant."""
        site = test.site
        if test.ran is None or test.ran.outcome is None:
            return False
        source = self._program.sources.get(site.file, [])
        head = "".join(source[site.line - 1 : site.line])
        if not head.lstrip().startswith(_HEADS):
            return False
        following = source[site.last_line : site.last_line + LONGEST_BRANCH]
        below = [line for line in following if not _FILLER.fullmatch(line[:LONGEST_LINE].strip())]
        ends = [at for at, line in enumerate(below) if indentation_of(line) <= indentation_of(head)]
        if test.ran.outcome:
            has_body = any(
                each.parent == test.number and each.line == site.line for each in self._sites(site.function)
            )
            return ends[:1] == [0] and not has_body
        if len(ends) < 2 or indentation_of(below[ends[0]]) < indentation_of(head):
            return False
        return below[ends[0]].strip() in ("} else {", "else:") and ends[1] == ends[0] + 1

    def ignores_argument(self, inside: Site) -> bool:
        """Whether a function has a parameter that it only prints, or does not use at all."""
        return any(
            not self._users(inside, name) for name in self._program.parameters(inside) if _is_named(name)
        )

    def makes_unused_value(self, site: Site) -> bool:
        """Whether a statement gives a variable a value, as ``Decode(&term)`` does, and nothing uses that variable."""
        filled = [
            each.first.key
            for call in site.syntax.all(Form.CALL)
            if call.callee == "Decode"
            for each in call.arguments
            if each.first.form is Form.VARIABLE
        ]
        assigned = [part.name for part in site.assigns if part.is_local and site.syntax.form is Form.ASSIGN]
        names = filter(_is_named, (*filled, *assigned))
        return any(all(each is site for each in self._users(site, name)) for name in names)

    def fails_to_set(self, site: Site, field: str) -> bool:
        """Whether a statement is a write of a field but for a typo: ``self.rol = LEADER``, ``self.role == LEADER``."""
        node = site.syntax
        if site.kind is SiteKind.PLAIN and node.form is Form.OPERATOR and node.name == "==":
            return node.first.field == field
        written = (target.field for target, _ in node.assigned() if target.field not in ("", field))
        # A message's field, such as ``command_index``, may have a similar name and only be read by the service.
        own = (name for name in written if _is_alike(name, field) and self._program.sets_own(site, name))
        return any(not self._is_read(name) for name in own)

    def _is_read(self, field: str) -> bool:
        return any(field in site.reads for site in self._program.sites)

    def _users(self, inside: Site, name: str) -> list[Site]:
        sites = (each for each in self._sites(inside.function) if not is_idle(self._program, each))
        return [
            each
            for each in sites
            if name in each.reads
            or (name in each.syntax.keys and all(part.name != name for part in each.assigns))
        ]

    def needed_fields(self, site: Site) -> set[str]:
        """Return the fields of the server that must have got a value before a statement can run.

        In Go, a number or a mutex needs none. A channel, a list or a pointer does.
        """
        nodes = [*site.syntax.walk()]
        if site.file.endswith(".go"):
            channels = [each.first for each in nodes if each.form is Form.SEND or each.name == "<-"]
            users = (each for each in nodes if each.form is Form.INDEX or each.method or each.field == "C")
            nodes = [*channels, *(each.owner for each in users if not each.method.lower().endswith("lock"))]
        fields = {each.field for each in nodes if each.field and each.owner.form is Form.RECEIVER}
        return {name for name in fields if not name.isupper()} - self._program.functions.keys()

    def is_never_started(self, function: str) -> bool:
        """Whether no statement mentions a function that runs a loop, as a ticker does."""
        first = self._sites(function)[0]
        has_loop = any(each.syntax.form is Form.LOOP for each in self._sites(function))
        is_mentioned = any(function in site.calls for site in self._program.sites)
        return has_loop and not is_mentioned and not self._program.parameters(first)


def fields_set_by(site: Site) -> set[str]:
    """Return the fields to which a statement gives a value. To write an element does not make a list."""
    targets = [target for target, _ in site.syntax.assigned() if target.field]
    in_literals = {pair.name for pair in site.syntax.all(Form.PAIR)}
    return in_literals | {node.field for target in targets for node in target.walk()}


def _is_alike(name: str, other: str) -> bool:
    return SequenceMatcher(None, name.lower(), other.lower()).ratio() >= LEAST_LIKENESS


def _is_named(variable: str) -> bool:
    """A name such as ``_`` says that its value is not needed."""
    return variable[1:2] not in ("", "_")
