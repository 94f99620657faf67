"""Adds statements at the beginning of a function. No line moves."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from raftkit.course.go.syntax import Edit, GoDeclaration, GoField, GoFile, GoName


class Function(NamedTuple):
    """A function or method. Its receiver, parameters and results have the names that ``begin_with`` leaves them."""

    file: GoFile
    declared: GoDeclaration

    @property
    def receiver(self) -> str:
        return "".join(_names(self.declared.receiver))

    @property
    def parameters(self) -> list[str]:
        return _names(self.declared.parameters)

    @property
    def results(self) -> list[str]:
        return _names(self.declared.results)

    @property
    def used(self) -> list[GoName]:
        return self.file.names_in(self.declared.body, self.declared.end)

    def begin_with(self, statements: str) -> Iterator[Edit]:
        """Yield the edits that name all parameters and results, and add statements."""
        declared = self.declared
        fields = (*declared.receiver, *declared.parameters, *declared.results)
        for last in declared.results[-1:]:
            if ")" not in self.file.code[last.end : declared.body]:
                yield from ((last.start, last.start, "("), (last.end, last.end, ")"))
        for field, name in zip(fields, _names(fields), strict=True):
            if name != field.name:
                yield field.start, field.start + len(field.name), name if field.name else f"{name} "
        yield declared.body, declared.body, f" {statements}; "


def find_function(files: Iterable[GoFile], name: str) -> Function | None:
    """Find ``Make`` or ``Raft.Start``."""
    return next((Function(file, file.declared[name]) for file in files if name in file.declared), None)


def begin_functions(added: list[tuple[Function, str]]) -> dict[Path, str]:
    """Return the texts of files after statements were added to their functions."""
    files = {function.file.path: function.file for function, _ in added}
    edits = [(each.file.path, edit) for each, statements in added for edit in each.begin_with(statements)]
    return {path: file.edited(edit for of, edit in edits if of == path) for path, file in files.items()}


def signature(file: GoFile, function: GoDeclaration) -> str:
    """Return the head of a function, in one line."""
    return " ".join(file.code[function.start : function.body or function.end].split())


def _names(fields: Iterable[GoField]) -> list[str]:
    return [f"raftkit{field.start}" if field.name in ("", "_") else field.name for field in fields]
