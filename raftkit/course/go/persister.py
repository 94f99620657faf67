"""Edits the source of a lab's Persister, so that it reports its saves, or makes room for raftkit's. No line moves.

To make room, the file with the lab's type cannot simply be hidden: students have put helpers and methods of ``Raft``
into it. So that type gets another name, and keeps its methods. Methods that a student has added can go over to
raftkit's type instead, and so can fields. Each start of a server gets a new Persister, so these fields keep nothing
across a crash.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from raftkit.course.go.syntax import Edit, GoDeclaration, GoField, GoFile, GoName, find

OWN_MAKER, RESET = "makeSubmittedPersister", "resetAddedFields"
"""In a graded copy: the submission's ``MakePersister``, and the function that gives its values to the added fields."""
_OF_PERSISTER = ("Persister", "MakePersister", OWN_MAKER, RESET)

# This part adds statements at the beginning of a function. No line moves.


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

    def begin_with(self, statements: str, skipped: int = 0) -> Iterator[Edit]:
        """Yield the edits that name all parameters and results, and add statements after ``skipped`` characters."""
        declared = self.declared
        fields = (*declared.receiver, *declared.parameters, *declared.results)
        for last in declared.results[-1:]:
            if ")" not in self.file.code[last.end : declared.body]:
                yield from ((last.start, last.start, "("), (last.end, last.end, ")"))
        for field, name in zip(fields, _names(fields), strict=True):
            if name != field.name:
                yield field.start, field.start + len(field.name), name if field.name else f"{name} "
        start = declared.body + skipped
        yield start, start, f" {statements}; "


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


class SavedFields(NamedTuple):
    """The names of the two fields of a Persister that survive a crash."""

    state: str
    snapshot: str


COURSE_FIELDS = SavedFields("raftstate", "snapshot")
_PLAIN_USES = ("", "clone", "Clone", "len", "append", "copy")


def saved_fields(files: Sequence[GoFile]) -> SavedFields | None:
    """Return the fields that a package's Persister reads its bytes from; None if it has no such Persister."""
    struct, maker = find(files, "type Persister"), find(files, "MakePersister")
    if struct is None or maker is None or maker.parameters:
        return None
    slices = {field.name for field in struct.outer_fields if field.type == "[]byte"}
    names: list[str] = []
    for method_name in ("Persister.ReadRaftState", "Persister.ReadSnapshot"):
        method = find_function(files, method_name)
        if method is None:
            return None
        read = {used.name.removeprefix(f"{method.receiver}.") for used in method.used if "." in used.name}
        if len(read & slices) != 1:
            return None
        (name,) = read & slices
        if not _returns_unchanged(method, name):
            return None
        names.append(name)
    return SavedFields(*names)


def _returns_unchanged(method: Function, field: str) -> bool:
    """Whether a method does no more with a field than to copy it. raftkit's service reads the field's own bytes."""
    for used in method.used:
        if used.name == f"{method.receiver}.{field}":
            is_cut = method.file.text.startswith("[", used.end)
            if is_cut or used.passed_to.rpartition(".")[2] not in _PLAIN_USES:
                return False
    return True


def with_saves_reported(files: Sequence[GoFile], fields: SavedFields) -> dict[Path, str]:
    """Return the texts of files in which each saving method of the Persister tells the driver of its begin and end.

    A method saves if it writes one of the fields, or calls a saving method that leaves the lock to its caller. The
    course's tester can crash a server between two calls that each take the lock, so these stay two saves.
    """
    methods = {
        name.removeprefix("Persister."): Function(file, declaration)
        for file in files
        for name, declaration in file.declared.items()
        if name.startswith("Persister.") and declaration.body
    }
    written: dict[str, set[str]] = defaultdict(set)
    callers: dict[str, set[str]] = defaultdict(set)
    for name, method in methods.items():
        for used in method.used:
            owner, _, member = used.name.partition(".")
            if owner != method.receiver:
                continue
            if used.is_called:
                callers[member].add(name)
            elif member in fields and (used.role in ("set", "change") or used.passed_to == "copy"):
                written[name].add(member)

    saving, waiting = set(written), list(written)
    while waiting:
        name = waiting.pop()
        if any(used.last == "Lock" for used in methods[name].used):
            continue
        new_callers = callers[name] - saving
        saving |= new_callers
        waiting += new_callers

    added = []
    for name in sorted(saving):
        with_snapshot = "true" if fields.snapshot in written[name] else "false"
        state = f"&{methods[name].receiver}.{fields.state}"
        added.append((methods[name], f"defer RaftkitBeginSave({state}, {with_snapshot})()"))
    return begin_functions(added)


def parts_of_persister(file: GoFile) -> list[GoDeclaration]:
    """Return what a file declares of the type, its methods and ``MakePersister``."""
    return [each for each in file.declarations if each.name.partition(".")[0] in _OF_PERSISTER]


def set_persister_aside(
    file: GoFile, added: Collection[str] = (), struct: GoDeclaration | None = None
) -> str:
    """Return a file's text with another name for its type Persister, and all else left to use raftkit's.

    Args:
        added: The methods that go over to raftkit's type, as in ``Persister.SaveState``.
        struct: The lab's type, which may be in another file.
    """
    edits: list[Edit] = []
    for part in parts_of_persister(file):
        if part.name in added and part.name != OWN_MAKER:
            edits += _with_course_fields(file, part, struct)
            continue
        used = (name for name in file.names_in(part.start, part.end) if name.name in _OF_PERSISTER)
        edits += [
            (each.start, each.end, f"raftkit{each.name.removesuffix('Persister')}Aside") for each in used
        ]
        if part.kind == "struct" and added:  # the methods that it keeps may call those that it loses
            edits.append((part.body, part.body, " *Persister; "))
    return file.edited(edits)


def is_initialized(field: GoField, file: GoFile) -> bool:
    """Whether the file's ``MakePersister`` names a field, as it must to make a map or a channel."""
    maker = file.declared.get(RESET) or file.declared.get("MakePersister")
    return maker is not None and field.selector in re.findall(r"\w+", file.code[maker.body : maker.end])


def declare_added_fields(file: GoFile, added: Collection[str]) -> str:
    """Return the struct that raftkit's Persister embeds, for the end of the lab's file; empty if none is needed.

    Args:
        added: The members that the lab needs, as in ``Persister.saves``.
    """
    struct = file.declared.get("type Persister")
    course_names = _course_names(struct)
    if not (struct and added and any(course_names.get(each.name) == "raftstate" for each in struct.fields)):
        return ""  # in a Persister of another design, any field may be the one that must survive
    fields = [
        each
        for each in struct.outer_fields
        if each.name not in course_names and (not each.name or f"Persister.{each.name}" in added)
    ]
    if not fields:
        return ""
    declared = "".join(f"{each.name} {file.code[each.type_at : each.end]}\n" for each in fields)
    values = ", ".join(
        f"{each.selector}: own.{each.selector}" for each in fields if is_initialized(each, file)
    )
    make_own = "own := raftkitMakeAside(); " if values else ""
    return (
        f"\ntype raftkitFields struct {{\n{declared}}}\n"
        f"func raftkitNewFields() raftkitFields {{ {make_own}return raftkitFields{{{values}}} }}\n"
    )


def _with_course_fields(file: GoFile, method: GoDeclaration, struct: GoDeclaration | None) -> Iterator[Edit]:
    """Let a method use the fields of raftkit's type."""
    receiver = "".join(each.name for each in method.receiver)
    course_names = _course_names(struct)
    for used in file.names_in(method.body, method.end):
        of, field, *_ = [*used.name.split("."), ""]
        if of == receiver and field in course_names and file.text.startswith(f"{of}.{field}", used.start):
            yield used.start, used.start + len(f"{of}.{field}"), f"{of}.{course_names[field]}"


def _course_names(struct: GoDeclaration | None) -> dict[str, str]:
    """Return the course's name for each field of which it is clear what it is: ``raftstate`` for ``state []byte``."""
    fields = struct.fields if struct else ()
    data = [field.name for field in fields if field.type == "[]byte"]
    candidates = {
        "mu": [field.name for field in fields if field.type == "sync.Mutex"],
        "raftstate": [name for name in data if "snap" not in name.lower()],
        "snapshot": [name for name in data if "snap" in name.lower()],
    }
    if len(candidates["raftstate"]) > 1:  # the student has added one
        candidates["raftstate"] = [name for name in candidates["raftstate"] if "state" in name.lower()]
    renamed = {names[0]: course_name for course_name, names in candidates.items() if len(names) == 1}
    return {name: name for name in candidates} | renamed
