"""Names the tested class if it is a subclass of another Raft, which the user may believe to be tested instead.

The command's process never imports an implementation, so ``find_class`` is applied to outlines of the classes.
A wrong name would be worse than none. So there is none if some statement may change the choice when it runs.
"""

import ast
from types import ModuleType

from raftkit.contract._class_outline import (
    RAFTKIT_BASE,
    NoOutline,
    OutlineModule,
    OutlineReader,
    dotted_name,
)
from raftkit.contract._interface import find_class, has_raft_methods
from raftkit.contract._locate import AS_SERVICE, Location, locate
from raftkit.contract._raft_class import RAFT_METHODS, RAFT_NAME
from raftkit.contract.languages import Ability
from raftkit.course.import_statements import read_imports
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.support.text import shorten

_LONGEST_NAME = 60
_HARMLESS_WRAPPERS = ("dataclass", "final", "ABCMeta")
"""Decorators and metaclasses that leave the name, the bases and the methods of a class as they are."""
_MAKES_CLASSES = ("exec", "globals", "new_class")
_MAIN_GUARD = "__name__ == '__main__'"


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
