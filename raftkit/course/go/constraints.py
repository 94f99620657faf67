"""Whether Go builds a file, as far as its text tells. A build asks Go; a search for a lab must work without Go."""

import re
import sys

_LINE = re.compile(r"^\ufeff?[ \t]*//(?:go:build|[ \t]*(\+)build)[ \t]+(.{0,500})", re.MULTILINE)
_SET_BY_GO = re.compile(rf"{sys.platform}|unix|amd64|arm64|gc|go1\.\d+")
"""The tags that are set. Others, such as ``ignore`` and ``race``, are set only on request."""


def is_built(head: str) -> bool:
    """Whether the constraint in the text before a package clause holds: ``//go:build !race && unix``."""
    lines = _LINE.findall(head)
    # Without that line, Go reads the older form, in which the same is `// +build !race,unix`.
    old = (" || ".join(line.split()).replace(",", "&&") for _, line in lines)
    return all(map(_holds, [line for is_old, line in lines if not is_old] or old))


def _holds(expression: str) -> bool:
    while inner := re.search(r"\(([^()]*)\)", expression):
        expression = expression.replace(inner[0], "gc" if _holds(inner[1]) else "ignore")
    return any(
        all(
            term.count("!") % 2 != bool(_SET_BY_GO.fullmatch(term.strip("! \t\r")))
            for term in part.split("&&")
        )
        for part in expression.split("||")
    )
