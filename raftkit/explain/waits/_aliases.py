"""Finds the field for which a local variable stands, so that both ends of a channel get the same name.

``ch`` is ``waiters[]`` after ``ch := kv.waiters[index]``, after ``kv.waiters[index] = ch``, and after
``ch := kv.waiter(index)`` if that function returns an element of this table.
"""

from collections import defaultdict
from pathlib import PurePath
from typing import NamedTuple

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.invariants.recording.outline import Outline

MOST_COPIES = 4
"""On the way from a variable to its field. The way through a helper with a variable of its own has three."""
_RESULT = "return"
_LOOKUPS = ("get", "pop", "setdefault")


class Holder(NamedTuple):
    """A variable or the result of a function; or a field, which has no ``function``.

    Its ``name`` is ``wake`` for ``rf.wake``, and ``wake[]`` for ``r.wake[peer]``: functions differ in the other parts.
    """

    package: str
    function: str
    name: str

    @property
    def element(self) -> "Holder":
        return self._replace(name=f"{self.name.removesuffix('[]')}[]")


class Aliases:
    """Which holders an implementation's statements give the same value."""

    def __init__(self, outline: Outline) -> None:
        self._same: dict[Holder, set[Holder]] = defaultdict(set)
        for file, function, statement in outline.statements:
            scope = Holder(str(PurePath(file).parent), function, _RESULT)
            if statement.form is Form.RETURN:
                self._same[scope].update(filter(None, [_holder(statement.first, scope)]))
            for left, right in statement.assigned():
                target, source = _holder(left, scope), _holder(right, scope)
                if not (target and source):
                    continue
                if target.function:
                    self._same[target].add(source.element if statement.form is Form.RANGE else source)
                elif source.name != _RESULT:  # each call of `make` gives another channel
                    self._same[source].add(target)

    def holder_of(self, subject: SyntaxNode, file: str, function: str) -> Holder:
        """Return the one field that an expression stands for; or its variable, if there are none or several."""
        scope = Holder(str(PurePath(file).parent), function, "")
        own = _holder(subject, scope) or scope._replace(function="")
        reached = {own}
        for _ in range(MOST_COPIES):
            reached |= {other for each in reached if each.function for other in self._same.get(each, ())}
        fields = [each for each in reached if not each.function]
        return fields[0] if len(fields) == 1 else own


def _holder(node: SyntaxNode, scope: Holder) -> Holder | None:
    """Return what holds the value of an expression in the package and the function of ``scope``."""
    if node.method in _LOOKUPS and node.arguments:
        table = _holder(node.owner, scope)
        return table.element if table else None
    if node.callee:
        return Holder(scope.package, node.callee, _RESULT)
    if not node.is_path:
        return None
    container = node.container
    whole = Holder(scope.package, scope.function if container.form is Form.VARIABLE else "", container.key)
    return whole if container is node else whole.element
