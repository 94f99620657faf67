"""Rebuilds the class hierarchy of a Python file from its syntax tree, without running any of its code.

An *outline* is an empty class with the name and the bases of a class in the source. It has ``start`` and ``get_state``
if the source defines them. ``find_class`` looks at nothing else, so it can choose among outlines, too.

Only classes, imports and aliases at the top level of a file are read. ``OutlineModule.unread`` has the rest.
"""

import ast
import os
import sys
from dataclasses import dataclass, field
from pathlib import Path

from raftkit.contract._raft_class import RAFT_METHODS, RAFT_NAME, parse_python
from raftkit.course.import_statements import ImportedName, read_imports

MOST_CLASSES = 500
"""A chain of classes takes quadratic memory, and the source may be hostile."""

_WITH_METHODS = dict.fromkeys(RAFT_METHODS)
_FOREIGN_RAFT = type(RAFT_NAME, (), _WITH_METHODS)
"""Stands for a class called ``Raft`` whose source was not found, as in an installed package."""
RAFTKIT_BASE = type("RaftkitBase", (), _WITH_METHODS | {"__module__": "raftkit"})
"""Stands for raftkit's own protocols and adapters."""


class NoOutline(Exception):
    """A file cannot be parsed, or its classes cannot be rebuilt."""


@dataclass(frozen=True, slots=True)
class _Import:
    """A name that is not looked up yet. ``from .core import Raft`` has the file's folder, and ``("core", "Raft")``."""

    folders: tuple[Path, ...]
    parts: tuple[str, ...]


@dataclass(slots=True, kw_only=True)
class OutlineModule:
    """One file.

    Attributes:
        names: The module's variables that hold a class or an import.
        definitions: The statement that has defined each outline of this file.
        unread: The top-level statements that are not reflected in ``names``.
    """

    path: Path
    names: dict[str, type | _Import] = field(default_factory=dict)
    definitions: dict[type, ast.ClassDef] = field(default_factory=dict)
    unread: list[ast.stmt] = field(default_factory=list)


class OutlineReader:
    """Reads the files of one implementation. It follows an import only when it needs that class."""

    def __init__(self, roots: tuple[Path, ...]) -> None:
        self._roots = roots
        self._class_count = 0
        self.modules: dict[Path, OutlineModule] = {}

    def read(self, path: Path) -> OutlineModule:
        """Return the outlines of a file.

        Raises:
            NoOutline: This file or one that it needs is broken, or they have too many classes.
        """
        if path in self.modules:
            return self.modules[path]
        tree = parse_python(path)
        if tree is None:
            raise NoOutline
        # As in Python, a circular import finds the module while it is still incomplete.
        module = self.modules[path] = OutlineModule(path=path)
        for statement in tree.body:
            self._read_statement(module, statement)
        return module

    def class_named(self, module: OutlineModule, name: str) -> type | None:
        """Return the outline that a variable holds, or None if it holds no known class."""
        value = module.names.get(name)
        if isinstance(value, _Import):
            value = self._import_class(value)
            if value is not None:
                module.names[name] = value
        return value

    def _read_statement(self, module: OutlineModule, statement: ast.stmt) -> None:
        match statement:
            case ast.ClassDef():
                self._define_class(module, statement)
            case ast.Assign(targets=[ast.Name(id=new)], value=ast.Name(id=old)) if old in module.names:
                module.names[new] = module.names[old]
            case _ if imports := _plain_imports(statement):
                for imported in imports:
                    self._bind_import(module, imported)
            case _:
                module.unread.append(statement)

    def _bind_import(self, module: OutlineModule, imported: ImportedName) -> None:
        folders = self._roots
        if imported.level:  # one dot means the file's own folder
            folders = tuple(module.path.parents)[imported.level - 1 : imported.level]

        parts = tuple(imported.parts)
        if not imported.source and not imported.alias:  # "import a.b" binds only a
            parts = parts[:1]
        module.names[imported.alias or parts[-1]] = _Import(folders, parts)

    def _define_class(self, module: OutlineModule, node: ast.ClassDef) -> None:
        self._class_count += 1
        if self._class_count > MOST_CLASSES:
            raise NoOutline

        bases = []
        for expression in node.bases:
            base = self._base_class(module, dotted_name(expression))
            if base is not None and base not in bases:
                bases.append(base)

        namespace: dict[str, object] = {"__module__": str(module.path)}
        for member in node.body:
            if isinstance(member, ast.FunctionDef | ast.AsyncFunctionDef) and member.name in RAFT_METHODS:
                namespace[member.name] = None

        try:
            outline = type(node.name, tuple(bases), namespace)
        except TypeError:  # the order of the bases is inconsistent
            raise NoOutline from None
        module.names[node.name] = outline
        module.definitions[outline] = node

    def _base_class(self, module: OutlineModule, parts: tuple[str, ...]) -> type | None:
        if not parts:
            return None
        first = module.names.get(parts[0])
        if first is None:  # a builtin, or a name from "import *" or from an import inside "try"
            return _FOREIGN_RAFT if parts[-1] == RAFT_NAME else None
        if len(parts) == 1:
            return self.class_named(module, parts[0])
        if isinstance(first, _Import):
            return self._import_class(_Import(first.folders, first.parts + parts[1:]))
        return None

    def _import_class(self, target: _Import) -> type | None:
        *module_parts, name = target.parts
        is_absolute = target.folders is self._roots
        if is_absolute and target.parts[0] == "raftkit":
            return RAFTKIT_BASE if name.endswith(("Raft", "Adapter")) else None
        if is_absolute and target.parts[0] in sys.stdlib_module_names:
            return None

        file = _find_module(target.folders, module_parts)
        found = self.class_named(self.read(file), name) if file else None
        if found is None and name == RAFT_NAME:
            return _FOREIGN_RAFT
        return found


def _plain_imports(statement: ast.stmt) -> list[ImportedName]:
    """Return the names of an import statement. Return none for ``import *``, and for any other statement."""
    if not any(isinstance(child, ast.alias) for child in ast.iter_child_nodes(statement)):
        return []
    return [imported for imported in read_imports(ast.unparse(statement)) if imported.name != "*"]


def _find_module(folders: tuple[Path, ...], parts: list[str]) -> Path | None:
    for folder in folders:
        base = folder.joinpath(*parts)
        if os.path.isfile(base / "__init__.py"):
            return base / "__init__.py"
        if parts and os.path.isfile(base.with_suffix(".py")):
            return base.with_suffix(".py")
    return None


def dotted_name(expression: ast.expr) -> tuple[str, ...]:
    """Return ``("core", "Raft")`` for ``core.Raft`` or ``core.Raft[int]``; nothing for any other expression."""
    match expression:
        case ast.Name():
            return (expression.id,)
        case ast.Subscript():
            return dotted_name(expression.value)
        case ast.Attribute() if owner := dotted_name(expression.value):
            return (*owner, expression.attr)
    return ()
