"""What the source says about its statements, functions and variables, whether they ran or not."""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from functools import cached_property
from typing import NamedTuple

from raftkit.course.syntax_tree import NO_SYNTAX, VARIABLE_MARK, FileOutline, Form, SyntaxNode
from raftkit.invariants.recording.records import NO_SITE, Recording, Site, SiteKind
from raftkit.model import SourceLine
from raftkit.trace.messages import normalize_name

DEEPEST = 50
"""How many conditions around a statement are followed."""
FARTHEST = 3
"""How many calls away a statement may be, to count as one that a function leads to."""
LONGEST_ACCESSOR = 6
"""Statements: enough to compute a position, and to check both ends of the log."""
LONGEST_LINE = 200
"""Characters of a line that are kept. A generated file may have megabytes in one."""
SLICE = ":"
"""The word of a statement that takes a slice."""
_LOGGERS = ("log", "logger", "logging")
_SENDING = ("Call", "call", "call_async")
_CHANGING_FIRST_ARGUMENT = ("copy", "delete", "clear", "heappop", "heappush", "insort", "setitem")


def mentions(pattern: str, names: Iterable[str]) -> bool:
    """Whether a regular expression matches one of the names, whatever its case and underscores.

    It never matches a local variable: what that is called says nothing about the program.
    """
    others = (name for name in names if not name.startswith(VARIABLE_MARK))
    return bool(pattern) and any(re.search(pattern, normalize_name(name)) for name in others)


def is_lock_block(site: Site) -> bool:
    """Whether a statement is Python's ``with self.lock:``, and not ``with open(file):``."""
    return site.syntax.form is Form.WITH and any(item.is_path for item in site.syntax.parts)


def ends_thread(site: Site) -> bool:
    """Whether a statement ends its thread on purpose: ``raise``, ``panic(...)``, or Go's ``log.Fatalf(...)``."""
    node = site.syntax
    is_fatal_log = node.owner.key == "log" and node.method.startswith(("Fatal", "Panic"))
    return node.form is Form.RAISE or node.callee in ("panic", "Exit") or is_fatal_log


class Program:
    """The sites of a recording.

    Attributes:
        guards: The conditions under which a function returns early, or leaves a loop or its round. The value says
            whether it returns.
        asides: The functions that a report does not enter, such as a logger.
        declarations: Name, file and line of each function. One without statements has no site, but it is here.
    """

    def __init__(self, recording: Recording) -> None:
        self.sites, self.sources = recording.sites, recording.sources
        self.asides = {self.sites[number].function for number in recording.asides}
        self.outline = Outline(recording.outlines)
        self.declarations = [(each.name, file, each.line) for file, each in self.outline.declarations]
        self.functions: dict[str, list[int]] = {}
        self.guards: dict[int, bool] = {}
        for number, site in enumerate(self.sites):
            self.functions.setdefault(site.function, []).append(number)
            if site.kind in (SiteKind.RETURN, SiteKind.JUMP):
                for condition, _ in self.conditions_of(number):
                    self.guards[condition] = self.guards.get(condition, False) or site.kind is SiteKind.RETURN

    def line(self, file: str, number: int, function: str, values: str = "") -> SourceLine:
        """Return a line for an excerpt."""
        text = "".join(self.sources.get(file, [])[number - 1 : number])[:LONGEST_LINE]
        return SourceLine(file=file, line=number, function=function, text=text, values=values)

    def words(self, site: Site) -> Iterator[str]:
        """Yield the fields, functions, types, constants and texts of a statement, and ``+`` if it adds."""
        for node in site.syntax.walk():
            if node.form in (Form.FIELD, Form.NAME, Form.PAIR, Form.BUILD, Form.CONSTANT, Form.TEXT):
                yield from node.name.lstrip("-").split()
            elif node.form in (Form.OPERATOR, Form.ASSIGN) and node.name.startswith("+"):
                yield "+"
            elif node.form is Form.SLICE:
                yield SLICE
        if is_lock_block(site):
            yield "lock"

    def is_about(self, site: Site, pattern: str) -> bool:
        """Whether a regular expression matches one of the words of a statement."""
        return mentions(pattern, self.words(site))

    def applies(self, site: Site) -> bool:
        """Whether a statement sends on the service's channel."""
        return any(
            self.outline.is_apply_channel(node.first if node.form is Form.SEND else node.owner, site.function)
            for node in site.syntax.walk()
            if node.form is Form.SEND or node.method.startswith("put")
        )

    def only_prints(self, site: Site) -> bool:
        """Whether a statement calls a logger of any name: ``Debug(dVote, "...")``, or ``log.vote(what)``."""
        call = site.syntax
        if call.form is not Form.CALL or not call.first.is_path or call.method in _SENDING:
            return False
        if call.owner.form is Form.NAME and call.owner.name in _LOGGERS:
            return True
        for argument in call.arguments[:3]:  # a topic and a server may come before the text
            if _is_text(argument):
                return True
            if not (argument.is_path or argument.form is Form.CONSTANT):
                break
        return False

    def is_accessor(self, site: Site) -> bool:
        """Whether a statement is in a small function that looks something up for its caller, such as ``termAt``."""
        sites = [
            each
            for number in self.functions[site.function]
            if not self.only_prints(each := self.sites[number])
        ]
        has_result = any(each.kind is SiteKind.RETURN and each.syntax.parts for each in sites)
        writes = any(self.sets_own(each, part.name) for each in sites for part in each.assigns)
        builds_message = any(each.syntax.all(Form.PAIR) for each in sites)
        return len(sites) <= LONGEST_ACCESSOR and has_result and not (writes or builds_message)

    def only_checks(self, site: Site) -> bool:
        """Whether a statement's function neither returns a value nor writes a field, as ``checkIndex`` does."""
        for number in self.functions[site.function]:
            statement = self.sites[number]
            if statement.kind is SiteKind.RETURN and statement.syntax.parts:
                return False
            if any(self.sets_own(statement, part.name) for part in statement.assigns):
                return False
        return True

    def fields_in(self, site: Site, node: SyntaxNode) -> list[SyntaxNode]:
        """Return the fields of the server in a part of a statement: ``rf.term``, but not ``args.Term``."""
        return [
            each for each in node.walk() if each.field and self.outline.is_state(each.owner, site.function)
        ]

    def message_types(self, handler: str) -> list[str]:
        """Return the types that a handler declares for its request, and in Go for its reply; empty if unknown."""
        return [
            each.first.name for function in self.outline.named(handler)[:1] for each in function.parameters
        ]

    def is_decided(self, site: Site) -> bool:
        """Whether a condition comes before a statement in its function, so that the function decides something itself.

        A loop over a parameter, such as ``for entry in entries``, decides nothing: the caller has chosen the entries.
        Nor does an assertion, such as ``if err != nil { panic(err) }``.
        """
        own = (self.sites[number] for number in self.functions[site.function])
        assertions = {other.parent for other in own if ends_thread(other)}
        for number in set(self.functions[site.function]) - assertions:
            other = self.sites[number]
            is_earlier = other.file == site.file and other.line < site.line
            if (
                is_earlier
                and other.kind is SiteKind.CONDITION
                and self.looped_list(other) not in self.parameters(site)
            ):
                return True
        return False

    def looped_list(self, site: Site) -> str:
        """Return ``$entries`` for ``for entry in entries``; empty if the statement is no loop over a variable."""
        loop = site.syntax
        return loop.last.key if loop.form is Form.RANGE and loop.last.form is Form.VARIABLE else ""

    def site_at(self, path: str, line: int) -> int | None:
        """Return the statement at a line of a file, or the last before it. The path may begin anywhere."""
        here = [
            number
            for number, site in enumerate(self.sites)
            if site.line <= line and f"/{path}".endswith(f"/{site.file}")
        ]
        return max(here, key=lambda number: self.sites[number].line, default=None)

    def parameters(self, site: Site) -> list[str]:
        """Return the names of the parameters of a statement's function, other than the receiver."""
        return [each.key for each in self.outline.declaration_around(site.file, site.line).parameters]

    def argument(self, call: Site, inside: Site, parameter: str) -> SyntaxNode | None:
        """Return what a statement passes for a parameter of the function of ``inside``."""
        function = self.outline.declaration_around(inside.file, inside.line)
        calls = (effective_call(each) for each in call.syntax.all(Form.CALL))
        found = next((each for each in calls if each.callee == inside.function), NO_SYNTAX)
        return passed(found, function).get(parameter)

    def assigning(self, function: str, variable: str) -> set[int]:
        """Return the statements that give a function's variable a value."""
        return {
            number
            for number in self.functions[function]
            if any(part.is_local and part.name == variable for part in self.sites[number].assigns)
        }

    def other_cases(self, number: int) -> set[int]:
        """Return the other cases of the ``select`` that has this one: they are under the same condition."""
        site = self.sites[number]
        cases = {
            each
            for each in self.functions[site.function]
            if self.sites[each].parent == site.parent and self.sites[each].syntax.form is Form.CASE
        }
        return cases - {number} if number in cases else set()

    def sets_own(self, site: Site, name: str) -> bool:
        """Whether a statement sets the server's field of this name: ``rf.term = 1``, but not ``reply.term = 1``."""
        if not any(part.name == name and not part.is_local for part in site.assigns):
            return False
        written = (each.container for each in may_write(site.syntax))
        return any(
            each.field == name and self.outline.is_state(each.owner, site.function) for each in written
        )

    def conditions_of(self, number: int) -> Iterator[tuple[int, bool]]:
        """Yield the conditions around a statement from the inside, each with the outcome that it needs."""
        site = self.sites[number]
        for _ in range(DEEPEST):
            if site.parent == NO_SITE:
                return
            yield site.parent, site.branch
            site = self.sites[site.parent]

    def leading_to(self, targets: set[int]) -> dict[int, int]:
        """Return the targets and the statements that call towards them, each with its number of calls."""
        distances = dict.fromkeys(targets, 0)
        for distance in range(1, FARTHEST + 1):
            callees = {self.sites[number].function for number in distances}
            for number, site in enumerate(self.sites):
                if number not in distances and not callees.isdisjoint(site.calls):
                    distances[number] = distance
        return distances


def _is_text(argument: SyntaxNode) -> bool:
    """Whether an argument is a text, or is formatted from one: ``"S%d" % me``, ``fmt.Sprintf("S%d", me)``."""
    if argument.form is Form.OPERATOR:
        return _is_text(argument.first)
    return argument.form is Form.TEXT or argument.method in ("Sprintf", "format")


def may_write(statement: SyntaxNode) -> Iterator[SyntaxNode]:
    """Yield the targets of a statement, and what its calls could change: ``log.append(x)``, ``Decode(&term)``."""
    yield from (target for target, _ in statement.assigned())
    for node in statement.walk():
        if node.method:
            yield node.owner
        if node.callee in _CHANGING_FIRST_ARGUMENT:
            yield from node.arguments[:1]
        if node.form is Form.OPERATOR and node.name == "&":
            yield node.first


# What the parsers' outlines tell of a whole implementation: its functions, and what its variables stand for.
#
# A variable is known by where its value comes from, and never by its name. After ``disk = self.disk``, the statement
# ``disk.term = 3`` writes the server's state. ``reply.term = 3`` does not, because nothing leads from there to
# ``reply``.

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
