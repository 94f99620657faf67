"""Finds a function in the files of a package, and adds statements at its beginning. No line moves."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go.loops import bare_code

_LIST = r"(?:[^()]|\([^()]*\)){0,1000}?"
_FUNCTION = re.compile(
    rf"^func[ \t]*(?:\((?P<receiver>\w+)?[ \t]*\*?\b(?P<type>\w+)\)[ \t]*)?(?P<name>\w+)"
    rf"[ \t]*\((?P<parameters>{_LIST})\)"
    rf"[ \t]*(?P<results>\({_LIST}\)|(?:[^{{\n]|\{{\}}(?= *\{{)){{0,200}}?)[ \t]*\{{(?!\}} *\{{)",
    re.MULTILINE,
)
_END = re.compile(r"^(?:func|type|var|const)\b|\Z", re.MULTILINE)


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

    def begin_with(self, seen: Replacements, statements: str) -> None:
        """Name all parameters and results, and add statements. Functions of this file must then be found again."""
        head, text = self.head, seen.read(self.file)
        parameters = _named(head["parameters"], "raftkitGiven")[1]
        results = _named(head["results"].removeprefix("(").removesuffix(")"), "raftkitResult")[1]
        before, after = text[: head.start("parameters")], text[head.end() :]
        seen.put(self.file, f"{before}{parameters}) ({results}) {{ {statements}; {after}")


def functions(seen: Replacements, files: list[Path], of_type: str | None = None) -> Iterator[Function]:
    """Yield the methods of a type, or without one the plain functions."""
    for file in files:
        code = bare_code(seen.read(file))
        for head in _FUNCTION.finditer(code):
            if head["type"] == of_type and (end := _END.search(code, head.end())):
                yield Function(file, head, code[head.end() : end.start()])


def find_function(
    seen: Replacements, files: list[Path], name: str, of_type: str | None = None
) -> Function | None:
    """Find one of them by its name."""
    return next((each for each in functions(seen, files, of_type) if each.head["name"] == name), None)


def _named(declared: str, prefix: str) -> tuple[list[str], str]:
    """Return the names in a list of parameters or results, and the list with a name for each that has none."""
    items = re.split(r",(?![^()]*\))", declared)
    has_names = any(re.match(r"\s*(?!chan\b|func\b|interface\b)\w+\s+\S", item) for item in items)
    names = []
    for number, item in enumerate(items):
        if words := item.split():
            name = words[0] if has_names and words[0] != "_" else f"{prefix}{number}"
            items[number] = item.replace(words[0], name if has_names else f"{name} {words[0]}", 1)
            names.append(name)
    return names, ",".join(items)
