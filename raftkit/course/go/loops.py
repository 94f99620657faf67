"""Finds the loops of a Go file. It matches brackets, and needs no parser."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

_BRACKET = re.compile(r"[(\[{}\])]")
_COMPARISON = re.compile(r"<(?!-)|>")  # `i < n`, but not the receive `<-done`
_ASSIGNMENT = re.compile(r"(?<![=!<>])=(?!=)")  # `i := 0`, but not `i <= n`
_AFTER_BLOCK = re.compile(r"[ \t\r]*([\n};]|\Z)")  # a statement ends there; after `[]int{1}` more follows
_LABEL = re.compile(
    r"(?:^|[{};])[ \t]*(?P<name>\w+)[ \t]*:(?!=)\s*", re.MULTILINE
)  # `retry:`, but not `x :=`


@dataclass(frozen=True, slots=True)
class OpenLoop:
    """A ``for`` statement that has no ``range``, and does not count to a bound. Positions are offsets in the text.

    Attributes:
        start: Where the statement begins, with its label if ``break`` or ``continue`` names that.
        body: Just after its ``{``.
        end: Just after its ``}``.
        header: What stands between ``for`` and ``{``, without what is in brackets.
        is_goto_target: Whether a ``goto`` names the label at ``start``.
    """

    start: int
    body: int
    end: int
    header: str
    is_goto_target: bool

    @property
    def compares(self) -> bool:
        """Whether its header has ``<`` or ``>``."""
        return _COMPARISON.search(self.header) is not None


def open_loops(code: str) -> Iterator[OpenLoop]:
    """Find the open loops in bare code; none if its brackets do not match."""
    closers = _closers(code)
    labels = {found.end(): found for found in _LABEL.finditer(code)}
    jumps = set(re.findall(r"\b(goto|break|continue)[ \t]+(\w+)", code))
    for keyword in re.finditer(r"\bfor\b", code):
        header, brace = _header(code, keyword.end(), closers)
        if brace is None or _is_bounded(header):
            continue
        start, is_goto_target = keyword.start(), False
        if (label := labels.get(start)) and jumps & {("break", label["name"]), ("continue", label["name"])}:
            start, is_goto_target = label.start("name"), ("goto", label["name"]) in jumps
        yield OpenLoop(start, brace + 1, closers[brace] + 1, header, is_goto_target)


def range_bodies(code: str) -> Iterator[int]:
    """Find where the body of each ``range`` loop begins, in bare code."""
    closers = _closers(code)
    for keyword in re.finditer(r"\brange\b", code):
        if (brace := _header(code, keyword.end(), closers)[1]) is not None:
            yield brace + 1


def backward_gotos(code: str) -> Iterator[int]:
    """Find where each ``goto`` begins whose label stands above it, in bare code."""
    first = {found["name"]: found.start() for found in reversed(list(_LABEL.finditer(code)))}
    for found in re.finditer(r"\bgoto[ \t]+(\w+)", code):
        if first.get(found[1], len(code)) < found.start():
            yield found.start()


def _closers(code: str) -> dict[int, int]:
    """The offset of each closing bracket, by that of its opening one."""
    opened, closers = list[int](), dict[int, int]()
    for found in _BRACKET.finditer(code):
        if found[0] in "([{":
            opened.append(found.start())
        elif opened:
            closers[opened.pop()] = found.start()
        else:
            return {}
    return {} if opened else closers


def _header(code: str, position: int, closers: dict[int, int]) -> tuple[str, int | None]:
    """The header of a ``for`` without what it has in brackets, and the offset of the brace that begins the body."""
    header = ""
    while (found := _BRACKET.search(code, position)) and found.start() in closers:
        header += code[position : found.start()]
        position = closers[found.start()] + 1
        # Other braces belong to a literal: the header goes on after it.
        if found[0] == "{" and (after := _AFTER_BLOCK.match(code, position)):
            ends_clause = after[1] == ";" and ";" not in header and _ASSIGNMENT.search(header)
            if not ends_clause:
                return header, found.start()
    return header, None


def _is_bounded(header: str) -> bool:
    clauses = header.split(";")
    if len(clauses) == 3:
        return bool(_COMPARISON.search(clauses[1]) and re.search(r"\+\+|--|\+=|-=", clauses[2]))
    return re.search(r"\brange\b", header) is not None
