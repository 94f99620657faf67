"""What a Go file declares and uses, as Go's parser tells: see ``raftkit/worlds/go/source/reader``.

Each place is an offset in the file's text. Of a file with a syntax error, the bodies of functions are not known.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from raftkit.course.syntax_tree import FileOutline

Edit = tuple[int, int, str]
"""The start and the end of a part of a text, and what takes its place."""


class GoToken(NamedTuple):
    """A comment, a string, an imported path or the package clause, with its ``value``.

    ``name`` is that which an import is given, or that of the function whose first argument a string is.
    """

    start: int
    end: int
    value: str
    name: str = ""


class GoField(NamedTuple):
    """A parameter, a result or a field; an embedded one has no name. Its type and tag begin at ``type_at``."""

    name: str
    type: str
    start: int = 0
    type_at: int = 0
    end: int = 0

    @property
    def selector(self) -> str:
        """What follows the dot: its name, or ``Mutex`` for an embedded ``sync.Mutex``."""
        return self.name or self.type.partition("[")[0].lstrip("*").rpartition(".")[2]


class GoDeclaration(NamedTuple):
    """One name at the top level. Its ``kind`` is func, struct, type, var or const.

    Attributes:
        name: ``Raft.Start`` for a method.
        block_start: Where ``const (`` begins, if it stands in such a block, or else its own keyword.
        body: Just after the brace of a function or struct.
        fields: Those of a struct, and of the structs in it.
    """

    kind: str
    name: str
    name_at: int = 0
    start: int = 0
    end: int = 0
    block_start: int = 0
    block_end: int = 0
    body: int = 0
    fields: tuple[GoField, ...] = ()
    receiver: tuple[GoField, ...] = ()
    parameters: tuple[GoField, ...] = ()
    results: tuple[GoField, ...] = ()

    @property
    def pointer_type(self) -> str:
        """``Raft`` for a method of ``*Raft``; empty unless its receiver is a pointer."""
        return "".join(each.type[1:].strip() for each in self.receiver if each.type.startswith("*"))

    @property
    def outer_fields(self) -> list[GoField]:
        """The fields of a struct, without those of the structs in it."""
        found: list[GoField] = []
        for field in self.fields:
            if not found or field.start >= found[-1].end or field.type_at == found[-1].type_at:
                found.append(field)
        return found


class GoName(NamedTuple):
    """A name with its selectors: ``rf.mu.Lock``, or ``.mu.Lock`` after ``peers[i]``.

    Attributes:
        role: ``call``, ``defer``, or ``copy`` in ``*f()``; ``set`` before ``=``, ``change`` before ``++`` or ``[i] =``;
            ``drain`` after ``range`` or ``value, ok := <-``; else empty.
        passed_to: The function whose first argument begins with it.
    """

    start: int
    end: int
    name: str
    role: str
    passed_to: str

    @property
    def last(self) -> str:
        return self.name.rpartition(".")[2]

    @property
    def is_called(self) -> bool:
        return self.role in ("call", "defer", "copy")


class GoAssignment(NamedTuple):
    """A statement such as ``rf.me = me`` or ``reply := <-req.replyCh``, or ``me: me`` in a literal."""

    start: int
    end: int
    target: str
    operator: str
    value: str


class GoStatement(NamedTuple):
    """A statement with its body, or a case of a ``select``.

    Attributes:
        kind: Its type in ``go/ast``, such as ``AssignStmt``.
        parent: The same for what it stands in: ``IfStmt`` for the ``if`` after an ``else``.
        body: Just after the brace of a loop, or the colon of a case; else 0.
    """

    start: int
    end: int
    line: int
    last_line: int
    kind: str
    parent: str
    body: int


class OpenLoop(NamedTuple):
    """A ``for`` statement that has no ``range``, and does not count to a bound.

    Attributes:
        start: With its label, if ``break`` or ``continue`` names that.
        body: Just after its ``{``.
        is_goto_target: Whether a ``goto`` names the label at ``start``.
        compares: Whether its header has ``<`` or ``>`` outside of brackets.
        is_atomic: Whether it has ``atomic`` there.
    """

    start: int
    body: int
    end: int
    is_goto_target: bool
    compares: bool
    is_atomic: bool


@dataclass(frozen=True)
class GoFile:
    """A file.

    Attributes:
        is_built: Whether Go builds it, by its name and its constraints.
        is_built_in_virtual_time: The same with the tag ``faketime``.
        syntax_error: Its first, as in ``12:3: syntax error: expected '}'``; empty if it has none.
        tests: The tests, fuzz tests and examples that Go would run.
        flow: Where a path begins or ends: ``func``, ``defer func``, ``else`` or nothing at an opening brace, ``end`` at
            a closing one that no ``else`` follows, ``case``, and the keywords that jump.
        sends: Each variable that is sent on a channel, with the start of that statement or of its ``select``.
        reflective_calls: The start and the end of each ``x.Call`` that gets one argument, as that of ``reflect`` does.
    """

    path: Path = Path()
    text: str = ""
    is_built: bool = True
    is_built_in_virtual_time: bool = True
    syntax_error: str = ""
    clause: GoToken | None = None
    imports: tuple[GoToken, ...] = ()
    comments: tuple[GoToken, ...] = ()
    strings: tuple[GoToken, ...] = ()
    declarations: tuple[GoDeclaration, ...] = ()
    tests: tuple[str, ...] = ()
    names: tuple[GoName, ...] = ()
    statements: tuple[GoStatement, ...] = ()
    sends: tuple[tuple[int, str], ...] = ()
    reflective_calls: tuple[tuple[int, int], ...] = ()
    assignments: tuple[GoAssignment, ...] = ()
    open_loops: tuple[OpenLoop, ...] = ()
    range_bodies: tuple[int, ...] = ()
    backward_gotos: tuple[int, ...] = ()
    flow: tuple[tuple[int, str], ...] = ()
    packed_outline: bytes = b""

    @cached_property
    def outline(self) -> "FileOutline":
        """Its functions and statements as trees. Only explanations need them, so they are decoded late."""
        from raftkit.course.syntax_tree import decode_outline  # it needs msgspec, and --help must not wait

        return decode_outline(self.packed_outline)

    @cached_property
    def declared(self) -> dict[str, GoDeclaration]:
        """Its structs, functions and methods, as ``type Raft``, ``Make`` and ``Raft.Start``."""
        known = (each for each in self.declarations if each.kind in ("struct", "func"))
        return {"type " * (each.kind == "struct") + each.name: each for each in known}

    @cached_property
    def code(self) -> str:
        """Its text with blanks for comments."""
        return self.edited(map(self.blanked, self.comments))

    @property
    def functions(self) -> list[GoDeclaration]:
        """Its functions and methods that have a body."""
        return [each for each in self.declarations if each.kind == "func" and each.body]

    @property
    def imported_paths(self) -> list[str]:
        return [each.value for each in self.imports]

    @property
    def imports_by_name(self) -> dict[str, GoToken]:
        """An import without a name gets a guess: ``tester`` for ``tester1``, ``rand`` for ``rand/v2``."""
        return {
            each.name or each.value.rstrip("0123456789").removesuffix("/v").rpartition("/")[2]: each
            for each in self.imports
        }

    def blanked(self, part: tuple[int, int] | GoToken) -> Edit:
        """Return the edit that empties a part, and moves nothing."""
        lines = self.text[part[0] : part[1]].split("\n")
        return part[0], part[1], "\n".join(" " * len(line) for line in lines)

    def edited(self, edits: Iterable[Edit]) -> str:
        """Return its text after edits that do not overlap. Those at one offset keep their order."""
        pieces, position = [], 0
        for start, end, text in sorted(edits, key=lambda edit: edit[0]):
            pieces += [self.text[position:start], text]
            position = end
        return "".join([*pieces, self.text[position:]])

    def line_at(self, offset: int) -> int:
        """Return the number of a line."""
        return self.text.count("\n", 0, offset) + 1

    def start_of(self, line: int) -> int:
        """Return the offset at which a line begins."""
        return sum(len(each) + 1 for each in self.text.split("\n")[: line - 1])

    def declaration_at(self, offset: int) -> GoDeclaration | None:
        """Find the declaration around an offset."""
        return next((each for each in self.declarations if each.start <= offset < each.end), None)

    def names_in(self, start: int, end: int) -> list[GoName]:
        """Return the names in a part."""
        return [each for each in self.names if start <= each.start < end]

    def statements_in(self, function: GoDeclaration) -> tuple[GoStatement, ...]:
        """Return those of a function and its closures. The statements of a block come before those inside them."""
        first = bisect_left(self.statements, function.start, key=lambda each: each.start)
        end = bisect_left(self.statements, function.end, key=lambda each: each.start)
        return self.statements[first:end]

    def with_imports(self, change: Callable[[str], str]) -> str:
        """Return its text with each imported path changed. A path has no character that needs an escape."""
        changed = ((each, change(each.value)) for each in self.imports)
        return self.edited((each.start, each.end, f'"{new}"') for each, new in changed if new != each.value)


Parse = Callable[[Mapping[Path, str]], list[GoFile]]
"""Reads several files at once, by their paths and texts."""


def find(files: Iterable[GoFile], name: str) -> GoDeclaration | None:
    """Find a struct, function or method by its name in ``GoFile.declared``."""
    return next((file.declared[name] for file in files if name in file.declared), None)


def message_fields(files: Iterable[GoFile], name: str = "ApplyMsg") -> frozenset[str]:
    """Return the names of the fields of ``ApplyMsg``; none if the files lack the type, or one that it embeds."""
    files, types, names = list(files), [name], set[str]()
    for each in types:
        if (declared := find(files, f"type {each}")) is None or not declared.fields:
            return frozenset()
        embedded = [field.type.lstrip("*") for field in declared.fields if not field.name]
        names.update(embedded, (field.name for field in declared.fields if field.name))
        types += [inner for inner in embedded if inner not in types]
    return frozenset(names)
