"""Decides which fields of a class are recorded: those that only recorded statements can change.

The statements of an installed package are not recorded. If a base class from there sets ``self.term``, the recorder
would see the new term too late, and blame another statement. But a base such as pydantic's ``BaseModel`` knows nothing
of the fields that its subclass declares, so those are recorded as usual.
"""

from collections.abc import Iterator
from types import CodeType, FunctionType

from raftkit.simulator import ModuleSpace
from raftkit.worlds.python.recorder._fields import ClassLayout
from raftkit.worlds.python.recorder._sources import SourceCompiler


def layout_of(space: ModuleSpace, sources: SourceCompiler, kind: type) -> ClassLayout:
    """Return how the objects of a class are read in this server."""

    def is_recorded(each: type) -> bool:
        return getattr(space.modules.get(each.__module__), "__file__", None) in sources

    if not (space.owns(kind) and is_recorded(kind)):
        return ClassLayout(kind, is_own=False)
    bases = [base for base in kind.__mro__ if space.owns(base) and not is_recorded(base)]
    return ClassLayout(
        kind, is_own=True, unrecorded={name for base in bases for name in _names_used_by(base)}
    )


def _names_used_by(kind: type) -> Iterator[str]:
    """Yield the attributes that a class has, or that its methods mention. A list changes without an assignment."""
    yield from vars(kind)
    pending, seen = list(vars(kind).values()), set[int]()
    while pending:
        each = pending.pop()
        if id(each) in seen:
            continue
        seen.add(id(each))
        if type(each) is CodeType:
            yield from each.co_names
            pending += each.co_consts
        elif type(each) is FunctionType:
            pending += [each.__code__, vars(each).get("__wrapped__")]
        elif type(each) is property:
            pending += [each.fget, each.fset]
        elif type(each) in (staticmethod, classmethod):
            pending.append(each.__func__)
