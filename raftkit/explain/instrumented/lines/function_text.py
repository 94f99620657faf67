"""The lines of a function as a reader sees them: which statement each belongs to, and which do nothing."""

import re

from raftkit.course.syntax_tree import Form
from raftkit.invariants.recording.program import LONGEST_LINE, Program
from raftkit.invariants.recording.records import Site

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
