"""The lines of an implementation, each with its function, what it can wait for, and whom it can wake.

All its texts are untrusted.
"""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from enum import Enum
from functools import cached_property
from pathlib import PurePath
from typing import NamedTuple

from raftkit.course.syntax_tree import NO_SYNTAX, FileOutline, Form, SyntaxNode
from raftkit.invariants.recording.program import LONGEST_LINE, Outline, effective_call, passed

MOST_CALLS = 100
"""Of one function. A helper that sends on a channel has a dozen."""

# A local variable is named by the field for which it stands, so that both ends of a channel get the same name.
#
# ``ch`` is ``waiters[]`` after ``ch := kv.waiters[index]``, after ``kv.waiters[index] = ch``, and after
# ``ch := kv.waiter(index)`` if that function returns an element of this table.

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


class Blocking(Enum):
    """A way in which threads wait for each other.

    Attributes:
        state: How a list of threads calls it.
        waiting: What a thread does that is stuck in it.
        waking: What a thread does that could end such a wait.
    """

    def __init__(self, state: str, waiting: str, waking: str) -> None:
        self.state, self.waiting, self.waking = state, waiting, waking

    LOCK = "lock", "waits for {}", "holds {}"
    SEND = "send", "waits to send on {}", "should read {}"
    RECEIVE = "receive", "waits to read {}", "sends on {}"
    WAIT = "wait", "waits on {}", "signals {}"
    SIGNAL = "running", "is", ""
    CALL = "in an RPC", "waits for a reply", "handles that request"
    SLEEP = "sleep", "sleeps", ""


WOKEN_BY = {Blocking.SEND: Blocking.RECEIVE, Blocking.RECEIVE: Blocking.SEND, Blocking.WAIT: Blocking.SIGNAL}

_METHODS = {
    method: kind
    for kind, methods in {
        Blocking.LOCK: ("Lock", "RLock", "acquire"),
        Blocking.SEND: ("put", "put_nowait", "put_async"),
        Blocking.RECEIVE: ("get", "get_nowait", "get_async"),
        Blocking.WAIT: ("Wait", "wait", "wait_for"),
        Blocking.SIGNAL: ("Signal", "Broadcast", "Done", "notify", "notify_all", "set"),
        Blocking.CALL: ("Call", "call", "call_async"),
    }.items()
    for method in methods
}
"""Those of Go's ``sync``, of Python's ``threading``, ``queue`` and ``asyncio``, and of the lab's contract."""


class SyncOperation(NamedTuple):
    """Such as a send on ``rf.wake``. ``subject`` is the lock, the channel or the condition."""

    kind: Blocking
    subject: SyntaxNode = NO_SYNTAX

    @property
    def name(self) -> str:
        """Its subject, as the source has it. A thread that was woken in ``cond.Wait()`` waits for an unnamed lock."""
        return str(self.subject) or "the lock"


def operations_in(statement: SyntaxNode) -> list[SyncOperation]:
    """Return the operations of a statement, without those of its body, in the order of ``Blocking``."""
    found = [operation for node in statement.walk() for operation in _operations_of(node)]
    return sorted(found, key=lambda each: list(Blocking).index(each.kind))


def _operations_of(node: SyntaxNode) -> list[SyncOperation]:
    if node.callee in ("Sleep", "sleep"):
        return [SyncOperation(Blocking.SLEEP)]
    kind, subjects = _kind_and_subjects(node)
    if kind is Blocking.CALL:
        return [SyncOperation(kind)]
    # The result of a call, as in `<-time.After(d)` or `with open(file)`, is nothing that another thread could name.
    return [SyncOperation(kind, each) for each in subjects if kind and each.is_path]


def _kind_and_subjects(node: SyntaxNode) -> tuple[Blocking | None, tuple[SyntaxNode, ...]]:
    if node.form is Form.WITH:
        return Blocking.LOCK, node.parts
    if node.form is Form.SEND:
        return Blocking.SEND, (node.first,)
    if node.form is Form.OPERATOR and node.name == "<-":
        return Blocking.RECEIVE, (node.first,)
    if node.form is Form.RANGE and node.name == "range" and len(node.parts) <= 2:
        return Blocking.RECEIVE, (node.last,)  # a channel gives one value at a time, and no key
    kind = _METHODS.get(node.method)
    has_positional = any(each.form is not Form.PAIR for each in node.arguments)
    is_namesake = node.method in ("get", "set") and has_positional  # `table.get(key)`, `cell.set(value)`
    is_of_asyncio = node.owner.key == "asyncio"  # what `asyncio.wait_for` waits for is its argument
    return (None, ()) if is_namesake or is_of_asyncio else (kind, (node.owner,))


class FileLine(NamedTuple):
    """A place in the source."""

    file: str
    number: int


class Source:
    """The lines and the outlines of an implementation's files, by their paths. A line of any other file is empty."""

    def __init__(self, files: Mapping[str, Sequence[str]], outlines: Mapping[str, FileOutline]) -> None:
        self._files, self._outline = files, Outline(outlines)
        self._statements: dict[FileLine, list[SyntaxNode]] = {}
        for file, _, statement in self._outline.statements:
            self._statements.setdefault(FileLine(file, statement.line), []).append(statement)

    def text(self, line: FileLine) -> str:
        """Return a line as it is written, without its indentation."""
        return "".join(self._files.get(line.file, ())[line.number - 1 : line.number]).strip()[:LONGEST_LINE]

    def function_of(self, line: FileLine) -> FileLine | None:
        """Return the head of the function or closure that a line is in."""
        around = self._outline.functions_around(*line)
        return FileLine(line.file, around[-1].line) if around else None

    def name_of(self, line: FileLine) -> str:
        """Return the name of the outermost function that a line is in. Its closures share its variables."""
        return self._outline.declaration_around(*line).name

    def is_select(self, line: FileLine) -> bool:
        """Whether a line begins Go's ``select``."""
        return any(each.form is Form.SELECT for each in self._statements.get(line, ()))

    def is_on_apply_channel(self, line: FileLine, operation: SyncOperation) -> bool:
        """Whether an operation at a line is on the one channel that a Raft shares with its service."""
        return self._outline.is_apply_channel(operation.subject, self.name_of(line))

    def is_local(self, line: FileLine, operation: SyncOperation) -> bool:
        """Whether an operation is on a variable that is neither a parameter nor another name of a field."""
        function = self._outline.declaration_around(*line)
        holder = self._aliases.holder_of(operation.subject, line.file, function.name)
        is_parameter = any(each.key == operation.subject.container.key for each in function.parameters)
        return bool(holder.function) and not is_parameter

    def awaited_at(self, line: FileLine) -> list[SyncOperation]:
        """Return what a thread waits for that stands at a line; for a ``select``, each of its cases."""
        if self.is_select(line):
            return [each for case in self._cases[line] for each in operations_in(case)[:1]]
        return self._operations_at.get(line, [])[:1]

    @cached_property
    def _operations_at(self) -> dict[FileLine, list[SyncOperation]]:
        """A recording names the first line of a statement, and a stack the line of the operation within it."""
        found = defaultdict(list)
        for line, statements in self._statements.items():
            for operation in (each for statement in statements for each in operations_in(statement)):
                for number in {line.number, operation.subject.line or line.number}:
                    found[FileLine(line.file, number)].append(operation)
        return found

    @cached_property
    def _cases(self) -> dict[FileLine, list[SyntaxNode]]:
        """The cases of each ``select``."""
        cases = defaultdict(list)
        for file, trees in self._outline.files.items():
            selects: list[SyntaxNode] = []  # those around the statement at hand
            for tree in trees:
                while selects and selects[-1].end < tree.line:
                    selects.pop()
                if tree.form is Form.SELECT:
                    selects.append(tree)
                elif tree.form is Form.CASE and selects:
                    cases[FileLine(file, selects[-1].line)].append(tree)
        return cases

    def locks_around(self, line: FileLine) -> set[str]:
        """Return the locks of Python's ``with`` blocks that a line is in."""
        function = self.function_of(line) or line
        return {
            operation.name
            for tree in self._outline.files.get(line.file, ())
            if tree.form is Form.WITH and function.number < tree.line < line.number <= tree.end
            for operation in operations_in(tree)
            if operation.kind is Blocking.LOCK
        }

    def lock_at(self, line: FileLine, name: str) -> str:
        """Return ``Raft.mu`` for ``rf.mu``. Each function may have another name for the object that owns a lock."""
        variable, dot, rest = name.partition(".")
        function = self._outline.declaration_around(*line)
        declared = (each.first.name for each in function.parts if each.name == variable)
        built = (
            node.name
            for tree in self._outline.files.get(line.file, ())
            if function.line <= tree.line <= line.number
            for target, value in tree.assigned()
            if target.form is Form.VARIABLE and target.name == variable
            for node in value.all(Form.BUILD)[-1:]
        )
        return next(filter(None, (*declared, *built)), variable) + dot + rest

    def waking_lines(self, stack: Sequence[FileLine], awaited: SyncOperation) -> list[FileLine]:
        """Return the lines that could end a thread's wait, such as those that read the channel on which it sends."""
        if awaited.kind not in WOKEN_BY:
            return []
        return self._lines_by_effect.get((WOKEN_BY[awaited.kind], self.identity(stack, awaited)), [])

    def identity(self, stack: Sequence[FileLine], awaited: SyncOperation) -> str:
        """Return a key for the channel or condition of a thread's wait. A parameter is what its caller has passed."""
        passed_at = dict(self._arguments(stack[0], awaited))
        callers = [line for line in stack[1:2] if line in passed_at] or [*passed_at]
        identities = {self._identity(line, passed_at[line]) for line in callers}
        return identities.pop() if len(identities) == 1 else self._identity(stack[0], awaited)

    @cached_property
    def _lines_by_effect(self) -> dict[tuple[Blocking, str], list[FileLine]]:
        """The lines by what they do. ``notify(rf.wake)`` sends on ``rf.wake`` if ``notify`` sends on its parameter."""
        lines = defaultdict(list)
        for line in self._statements:
            for operation in self._operations_at.get(line, ()):
                lines[operation.kind, self._identity(line, operation)].append(line)
                for call, of_caller in self._arguments(line, operation):
                    is_new_thread = any(map(_starts_thread, self._statements[call]))
                    lines[operation.kind, self._identity(call, of_caller)].append(
                        line if is_new_thread else call
                    )
        return lines

    def _identity(self, line: FileLine, operation: SyncOperation) -> str:
        """A field is the same in its whole package, and a variable only in its function."""
        if self.is_on_apply_channel(line, operation):
            return "applyCh"
        holder = self._aliases.holder_of(operation.subject, line.file, self.name_of(line))
        return " ".join(holder)

    @cached_property
    def _aliases(self) -> Aliases:
        return Aliases(self._outline)

    def _arguments(
        self, line: FileLine, operation: SyncOperation
    ) -> Iterator[tuple[FileLine, SyncOperation]]:
        """For an operation on a parameter, yield each call of its function, and the operation on what that passes."""
        if operation.subject.form is not Form.VARIABLE:
            return
        function = self._outline.declaration_around(*line)
        for at, call in self._calls[function.name][:MOST_CALLS]:
            if argument := passed(call, function).get(operation.subject.key):
                is_address = argument.form is Form.OPERATOR and argument.name == "&"
                yield at, operation._replace(subject=argument.first if is_address else argument)

    @cached_property
    def _calls(self) -> dict[str, list[tuple[FileLine, SyntaxNode]]]:
        """The calls by the name of their function."""
        calls = defaultdict(list)
        for line, statements in self._statements.items():
            for call in (effective_call(each) for tree in statements for each in tree.all(Form.CALL)):
                calls[call.callee].append((line, call))
        return calls


def _starts_thread(statement: SyntaxNode) -> bool:
    """Whether it is ``go ask(votes)``, or has ``Thread(target=ask, args=(votes,))``."""
    calls = statement.all(Form.CALL)
    return statement.form is Form.SPAWN or any(effective_call(call) is not call for call in calls)
