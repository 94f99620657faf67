"""Finds a function in the files of a package, and adds statements at its beginning. No line moves."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from raftkit.course.go.text import bare_code, end_of_declaration

_LIST = r"(?:[^()]|\([^()]*\)){0,1000}?"  # `a int, f func(int)`: one level of brackets
# Up to the brace of the body. That of a result, as in `func f() interface{} {`, is passed over.
_FUNCTION = re.compile(
    rf"^func[ \t]*(?:\((?P<receiver>\w+)?[ \t]*\*?\b(?P<type>\w+)\)[ \t]*)?(?P<name>\w+)"
    rf"[ \t]*\((?P<parameters>{_LIST})\)"
    rf"[ \t]*(?P<results>\({_LIST}\)|(?:[^{{\n]|\{{\}}(?= *\{{)){{0,200}}?)[ \t]*\{{(?!\}} *\{{)",
    re.MULTILINE,
)


class SeenFiles(Protocol):
    """The files of a lab, as a build sees them."""

    def read(self, path: Path) -> str: ...
    def put(self, path: Path, text: str) -> None: ...


@dataclass(frozen=True, slots=True)
class Function:
    """A function or method, as the build sees it now.

    Attributes:
        head: Its match, up to the brace that begins the body.
        body: Its bare code, up to the next declaration.
    """

    file: Path
    head: re.Match[str]
    body: str

    @property
    def parameters(self) -> list[str]:
        """Their names, as ``begin_with`` leaves them."""
        return _named(self.head["parameters"], "raftkitGiven")[0]

    @property
    def results(self) -> list[str]:
        """Their names, as ``begin_with`` leaves them."""
        return _named(self.head["results"].removeprefix("(").removesuffix(")"), "raftkitResult")[0]

    def begin_with(self, seen: SeenFiles, statements: str) -> None:
        """Name all parameters and results, and add statements. Functions of this file must then be found again."""
        head, text = self.head, seen.read(self.file)
        parameters = _named(head["parameters"], "raftkitGiven")[1]
        results = _named(head["results"].removeprefix("(").removesuffix(")"), "raftkitResult")[1]
        before, after = text[: head.start("parameters")], text[head.end() :]
        seen.put(self.file, f"{before}{parameters}) ({results}) {{ {statements}; {after}")


def functions(seen: SeenFiles, files: list[Path], of_type: str | None = None) -> Iterator[Function]:
    """Yield the methods of a type, or without one the plain functions."""
    for file in files:
        code = bare_code(seen.read(file))
        for head in heads(code):
            if head["type"] == of_type:
                yield Function(file, head, code[head.end() : end_of_declaration(code, head.end())])


def heads(code: str) -> Iterator[re.Match[str]]:
    """Find the heads in code without comments; their groups are receiver, type, name, parameters and results."""
    return _FUNCTION.finditer(code)


def find_function(
    seen: SeenFiles, files: list[Path], name: str, of_type: str | None = None
) -> Function | None:
    """Find one of them by its name."""
    return next((each for each in functions(seen, files, of_type) if each.head["name"] == name), None)


def _named(declared: str, prefix: str) -> tuple[list[str], str]:
    """Return the names in a list of parameters or results, and the list with a name for each that has none."""
    items = re.split(r",(?![^()]*\))", declared)
    # `a, b int` has names; `chan int, error` has two words in an item, and none.
    has_names = any(re.match(r"\s*(?!chan\b|func\b|interface\b)\w+\s+\S", item) for item in items)
    names = []
    for number, item in enumerate(items):
        if words := item.split():
            name = words[0] if has_names and words[0] != "_" else f"{prefix}{number}"
            items[number] = item.replace(words[0], name if has_names else f"{name} {words[0]}", 1)
            names.append(name)
    return names, ",".join(items)
