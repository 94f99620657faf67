"""Names the tested class if it is a subclass of another Raft, which the user may believe to be tested instead.

The command's process never imports an implementation, so ``find_class`` is applied to outlines of the classes.
A wrong name would be worse than none. So there is none if some statement may change the choice when it runs.
"""

import ast
import os
import sys
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType

from raftkit.contract._interface import find_class, has_raft_methods
from raftkit.contract._locate import AS_SERVICE, Location, locate
from raftkit.contract._raft_class import RAFT_METHODS, RAFT_NAME, parse_python
from raftkit.contract.languages import Ability
from raftkit.course.import_statements import ImportedName, read_imports
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.support.text import shorten

_LONGEST_NAME = 60
_HARMLESS_WRAPPERS = ("dataclass", "final", "ABCMeta")
"""Decorators and metaclasses that leave the name, the bases and the methods of a class as they are."""
_MAKES_CLASSES = ("exec", "globals", "new_class")
_MAIN_GUARD = "__name__ == '__main__'"

# This part rebuilds the class hierarchy of a Python file from its syntax tree, without running any of its code.
#
# An *outline* is an empty class with the name and the bases of a class in the source. It has ``start`` and
# ``get_state`` if the source defines them. ``find_class`` looks at nothing else, so it can choose among outlines,
# too.
#
# Only classes, imports and aliases at the top level of a file are read. ``OutlineModule.unread`` has the rest.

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


def with_tested_subclass(title: str, spec: str) -> str:
    """Return ``raft.py (class Experiment)`` for the title ``raft.py``, if ``spec`` leads to a subclass of a Raft.

    Otherwise, return the title as it is. The result is for people, and is not a value for ``--impl``.
    """
    try:
        location = locate(spec, impls=impls_dir())
    except ContractError:  # the load check reports this
        return title
    name = shorten(tested_subclass(location.raft), _LONGEST_NAME)
    if not name:
        return title
    return f"{title} (Raft class {name})" if location.service else f"{title} (class {name})"


def tested_subclass(location: Location) -> str:
    """Return the name of the subclass that raftkit chooses by itself. Return "" if there is none, or in doubt."""
    is_named_by_user = location.class_name not in ("", AS_SERVICE)
    if is_named_by_user or Ability.INLINE not in location.language.can:
        return ""
    reader = OutlineReader(location.roots)
    try:
        chosen = _choose_class(reader, reader.read(location.path))
        if chosen is None or not _extends_a_raft(chosen):
            return ""
        if any(_may_change_choice(module, chosen) for module in reader.modules.values()):
            return ""
    except (NoOutline, ContractError, RecursionError):
        return ""
    return chosen.__name__


def _choose_class(reader: OutlineReader, module: OutlineModule) -> type | None:
    """Return the outline that ``find_class`` chooses, or None if a class that is not fully known may be preferred."""
    # A package's __init__.py often has no class of its own. Then the classes that it imports count.
    only_imports = _only_imports(module)
    if only_imports:
        for name in list(module.names):
            reader.class_named(module, name)

    stand_in = ModuleType(str(module.path))
    stand_in.__file__ = str(module.path)
    for position, value in enumerate(module.names.values()):
        # The source's own names are not used, because one could be special, such as __name__.
        setattr(stand_in, f"value_{position}", value)
    chosen = find_class(stand_in)

    if chosen not in module.definitions:
        return chosen if only_imports else None
    # An unrelated class Raft wins if it has the methods, and it may inherit them from a base that was not read.
    has_rival = any(cls.__name__ == RAFT_NAME and cls not in chosen.__mro__ for cls in module.definitions)
    return None if has_rival else chosen


def _only_imports(module: OutlineModule) -> bool:
    """Whether a file has nothing but plain imports, docstrings, and constants such as ``__all__``."""
    if module.definitions:
        return False
    for statement in module.unread:
        if not isinstance(statement, ast.Expr | ast.Assign | ast.AnnAssign):
            return False
        if any(isinstance(node, ast.Call | ast.Attribute) for node in ast.walk(statement)):
            return False
    return True


def _extends_a_raft(cls: type) -> bool:
    """Whether a class with another name than ``Raft`` derives from an implementation, and not only from raftkit."""
    if cls.__name__ == RAFT_NAME:
        return False
    bases = [base for base in cls.__mro__[1:] if base is not RAFTKIT_BASE]
    return any(base.__name__ == RAFT_NAME or has_raft_methods(base) for base in bases)


def _may_change_choice(module: OutlineModule, chosen: type) -> bool:
    """Whether code that was not read may replace the chosen class or one of its bases, or derive a class from it.

    Other new classes do not matter: with several candidates, the loader refuses the file, and tests no class.
    """
    names = {name for name, value in module.names.items() if value in chosen.__mro__}
    names.add(chosen.__name__)  # this module may import it without the reader having followed that import

    for outline, definition in module.definitions.items():
        if outline in chosen.__mro__ and not _has_only_harmless_wrappers(definition):
            return True
        computed_bases = [base for base in definition.bases if not dotted_name(base)]
        if any(_uses_class(base, names) for base in computed_bases):
            return True

    first_line = min((node.lineno for node in module.definitions.values()), default=0)
    for statement in module.unread:
        if _is_main_guard(statement) and module.path.stem != "__main__":
            continue
        if _makes_class(statement, names | {RAFT_NAME}):
            return True
        if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef):
            # Its body does not run now, and its annotations may well name the class.
            if statement.name in names:
                return True
        elif _uses_class(statement, names) or _imports_over(statement, names, first_line):
            return True
    return False


def _is_main_guard(statement: ast.stmt) -> bool:
    return (
        isinstance(statement, ast.If) and not statement.orelse and ast.unparse(statement.test) == _MAIN_GUARD
    )


def _has_only_harmless_wrappers(definition: ast.ClassDef) -> bool:
    metaclasses = [keyword.value for keyword in definition.keywords if keyword.arg == "metaclass"]
    for wrapper in (*definition.decorator_list, *metaclasses):
        parts = dotted_name(wrapper.func if isinstance(wrapper, ast.Call) else wrapper)
        if not parts or parts[-1] not in _HARMLESS_WRAPPERS:
            return False
    return True


def _uses_class(code: ast.AST, names: set[str]) -> bool:
    """Whether code assigns, deletes or passes on one of these classes. ``Raft.TIMEOUT = 1`` does none of that."""
    nodes = list(ast.walk(code))
    owners = {
        node.value for node in nodes if isinstance(node, ast.Attribute) and node.attr not in RAFT_METHODS
    }
    for node in nodes:
        match node:
            case ast.Name(id=name) | ast.Attribute(attr=name) if name in names and node not in owners:
                return True
    return False


def _makes_class(code: ast.AST, names: set[str]) -> bool:
    """Whether code may replace one of these classes or derive a class from it, also inside a function."""
    for node in ast.walk(code):
        match node:
            case ast.ClassDef() if node.name in names or any(_uses_class(base, names) for base in node.bases):
                return True
            case ast.Global() if names.intersection(node.names):
                return True
            case ast.Call(func=ast.Name(id="type"), args=[_, _, _]):
                return True
            case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)) if name in _MAKES_CLASSES:
                return True
    return False


def _imports_over(statement: ast.stmt, names: set[str], first_class_line: int) -> bool:
    """Whether a conditional import, or an ``import *`` after the first class, may replace one of these names."""
    for imported in read_imports(ast.unparse(statement)):
        if (imported.alias or imported.name) in names:
            return True
        if imported.name == "*" and statement.lineno > first_class_line:
            return True
    return False
