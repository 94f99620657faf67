"""What the parsers' outlines tell of a whole implementation: its functions, and what its variables stand for.

A variable is known by where its value comes from, and never by its name. After ``disk = self.disk``, the statement
``disk.term = 3`` writes the server's state. ``reply.term = 3`` does not, because nothing leads from there to ``reply``.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import NamedTuple

from raftkit.course.syntax_tree import NO_SYNTAX, FileOutline, Form, SyntaxNode
from raftkit.trace.messages import normalize_name

MOST_NAMESAKES = 10
"""Of the functions with one name, so many get the arguments of a call. Each class has an ``__init__``."""
_VIEWS = ("values", "items", "get", "setdefault")
"""Methods of a dict whose result is a part of it."""
_REARRANGING = ("enumerate", "zip", "sorted", "reversed", "list", "min", "max")
"""Python's functions whose result consists of the elements of their arguments."""
_APPLY_CHANNEL_AT = 3
"""Its position in ``Make(peers, me, persister, applyCh)``, and in the constructor of Python's ``Raft``."""
_APPLY_CHANNEL_FIELDS = ("applych", "applychan", "applychannel")
"""The contract's name for that channel. It counts for a field, whose value may come from code that is not read."""


class _Slot(NamedTuple):
    """What can hold a value: a variable of a function, the result of a function, or a field of any object."""

    function: str
    name: str


class _Copy(NamedTuple):
    """A value goes from one slot to another. ``is_assignment`` is false for an argument and for a result."""

    source: SyntaxNode
    function: str
    target: _Slot
    is_assignment: bool


_RESULT = "return"
_RECEIVER = _Slot("", "")


class Outline:
    """The functions and statements of an implementation's files, which are untrusted."""

    def __init__(self, files: Mapping[str, FileOutline]) -> None:
        self.files = files
        self._functions = {
            file: sorted((each for each in trees if each.form is Form.FUNCTION), key=lambda each: each.line)
            for file, trees in files.items()
        }
        self._named: dict[str, list[SyntaxNode]] = defaultdict(list)
        for _, function in self.declarations:
            is_constructor = function.name == "__init__"  # it is called by the name of its class
            self._named[function.first.first.name if is_constructor else function.name].append(function)

    @cached_property
    def declarations(self) -> list[tuple[str, SyntaxNode]]:
        """Each function that has a name, with its file. One without statements is among them."""
        return [
            (file, each) for file, functions in self._functions.items() for each in functions if each.name
        ]

    def named(self, name: str) -> list[SyntaxNode]:
        """Return the functions that a call of this name may mean."""
        return self._named.get(name, [])[:MOST_NAMESAKES]

    def functions_around(self, file: str, line: int) -> list[SyntaxNode]:
        """Return the functions and closures that a line is in, from the outside."""
        functions = self._functions.get(file, [])
        above = functions[: bisect_right(functions, line, key=lambda each: each.line)]
        return [each for each in above if line <= each.end]

    def declaration_around(self, file: str, line: int) -> SyntaxNode:
        """Return the outermost function that a line is in. Its closures share its variables."""
        return next((each for each in self.functions_around(file, line) if each.name), NO_SYNTAX)

    def class_around(self, file: str, line: int) -> str:
        """Return the class or type whose method a line is in; empty for a plain function, such as Go's ``Make``."""
        return self.declaration_around(file, line).first.first.name

    @cached_property
    def statements(self) -> list[tuple[str, str, SyntaxNode]]:
        """Each statement, after its file and the name of its outermost function."""
        return [
            (file, self.declaration_around(file, tree.line).name, tree)
            for file, trees in self.files.items()
            for tree in trees
            if tree.form not in (Form.FUNCTION, Form.DEFINITION)
        ]

    def definition(self, name: str, file: str) -> tuple[str, int] | None:
        """Return file and line that give a constant its value, outside all functions. ``file`` is searched first."""
        for each in sorted(self.files, key=lambda other: other != file):
            for tree in self.files[each]:
                if tree.form is Form.DEFINITION and tree.name == name:
                    return each, tree.line
        return None

    # -- what a variable stands for --------------------------------------------------

    def is_state(self, node: SyntaxNode, function: str) -> bool:
        """Whether an expression in a function is the receiver or a part of it, such as ``rf.progress[peer]``."""
        return not self._state.isdisjoint(_wholes(node, function))

    def is_apply_channel(self, node: SyntaxNode, function: str) -> bool:
        """Whether an expression is the channel that a Raft shares with its service."""
        return (
            normalize_name(node.field) in _APPLY_CHANNEL_FIELDS
            or _slot(node, function) in self._apply_channel
        )

    @cached_property
    def _state(self) -> set[_Slot]:
        edges = (
            (whole, copy.target)
            for copy in self._copies
            if copy.target.function  # a field of a message stays one, whatever it is given
            for whole in _wholes(copy.source, copy.function)
        )
        return _reached([_RECEIVER], edges)

    @cached_property
    def _apply_channel(self) -> set[_Slot | None]:
        edges = []
        for copy in self._copies:
            if source := _slot(copy.source, copy.function):
                edges.append((source, copy.target))
                if copy.is_assignment:  # but a helper's parameter may be another channel in each call
                    edges.append((copy.target, source))
        by_name = [
            slot
            for slot, _ in edges
            if not slot.function and normalize_name(slot.name) in _APPLY_CHANNEL_FIELDS
        ]
        return {*_reached([*self._apply_channel_of_contract(), *by_name], edges)}

    def _apply_channel_of_contract(self) -> Iterator[_Slot]:
        """Yield the parameter by which a Raft gets the channel, and what a service passes for it."""
        for constructor in (*self.named("Make"), *self.named("Raft")):
            for parameter in constructor.parameters[_APPLY_CHANNEL_AT:][:1]:
                yield _Slot(constructor.name, parameter.key)
        for _, function, statement in self.statements:
            for call in statement.all(Form.CALL):
                for argument in call.arguments[_APPLY_CHANNEL_AT:][:1] if call.callee == "Make" else ():
                    if slot := _slot(argument, function):
                        yield slot

    @cached_property
    def _copies(self) -> list[_Copy]:
        return [copy for _, function, tree in self.statements for copy in self._copies_in(tree, function)]

    def _copies_in(self, statement: SyntaxNode, function: str) -> Iterator[_Copy]:
        for target, value in statement.assigned():
            if slot := _slot(target, function):
                yield _Copy(value, function, slot, True)
        for pair in statement.all(Form.PAIR):
            yield _Copy(pair.first, function, _Slot("", pair.name), False)
        if statement.form is Form.RETURN and len(statement.parts) == 1:
            yield _Copy(statement.first, function, _Slot(function, _RESULT), False)
        for call in map(effective_call, statement.all(Form.CALL)):
            for callee in [call.first] if call.first.form is Form.FUNCTION else self.named(call.callee):
                for parameter, argument in passed(call, callee).items():
                    yield _Copy(argument, function, _Slot(callee.name or function, parameter), False)


def effective_call(call: SyntaxNode) -> SyntaxNode:
    """Return ``send(peer, term)`` for ``Thread(target=send, args=(peer, term))``, and any other call as it is."""
    keywords = {each.name: each.first for each in call.arguments if each.form is Form.PAIR}
    if "target" not in keywords or "args" not in keywords:
        return call
    return SyntaxNode(Form.CALL, "", call.line, call.end, (keywords["target"], *keywords["args"].parts))


def passed(call: SyntaxNode, function: SyntaxNode) -> dict[str, SyntaxNode]:
    """Return what a call passes for each parameter of a function, by the parameter's key."""
    by_position = [each for each in call.arguments if each.form is not Form.PAIR]
    by_keyword = {each.name: each.first for each in call.arguments if each.form is Form.PAIR}
    found = {each.key: value for each, value in zip(function.parameters, by_position, strict=False)}
    return found | {
        each.key: by_keyword[each.name] for each in function.parameters if each.name in by_keyword
    }


def _slot(node: SyntaxNode, function: str) -> _Slot | None:
    if node.form is Form.VARIABLE:
        return _Slot(function, node.key)
    return _Slot("", node.field) if node.field else None


def _wholes(node: SyntaxNode, function: str) -> Iterator[_Slot]:
    """Yield what an expression is a part of: the receiver for ``&rf.log[i]``, or the result for ``rf.peer(i).next``."""
    root = node.root
    if root.form is Form.RECEIVER:
        yield _RECEIVER
    elif root.form is Form.VARIABLE:
        yield _Slot(function, root.key)
    elif root.form is Form.OPERATOR and root.name == "&":
        yield from _wholes(root.first, function)
    elif root.method in _VIEWS and (root.method != "get" or _has_key(root)):
        yield from _wholes(root.owner, function)
    elif root.callee in _REARRANGING:
        for argument in root.arguments:
            yield from _wholes(argument, function)
    elif root.callee:
        yield _Slot(root.callee, _RESULT)


def _has_key(get: SyntaxNode) -> bool:
    """Whether a ``get`` is that of a dict. That of a queue has no key, and gives a message."""
    return any(each.form is not Form.PAIR for each in get.arguments)


def _reached(starts: Iterable[_Slot], edges: Iterable[tuple[_Slot, _Slot]]) -> set[_Slot]:
    following = defaultdict(set)
    for source, target in edges:
        following[source].add(target)
    found = set(starts)
    waiting = list(found)
    while waiting:
        new = following[waiting.pop()] - found
        found |= new
        waiting += new
    return found
