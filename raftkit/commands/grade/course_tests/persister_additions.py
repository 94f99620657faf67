"""What a submission has added to one of the teacher's files, and which additions to the Persister it needs.

Students add methods such as ``SaveState`` to ``persister.go``, and fields such as a counter. Nothing else is kept: what
is not used may not compile beside the teacher's file, and an ``init`` has no business in the tester's package.

A tester crashes a server by copying its Persister. An added field starts anew in each copy, or else a lab could keep
its state there without saving it.
"""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from raftkit.course.go.persister import OWN_MAKER, RESET, is_initialized
from raftkit.course.go.syntax import Edit, GoDeclaration, GoField, GoFile, GoName


def persister_fields(own: GoFile, teachers: GoFile) -> list[GoField]:
    """Return the added fields. There are none if a field of the teacher's is gone: it may only have a new name."""
    struct, theirs = own.declared.get("type Persister"), teachers.declared["type Persister"]
    return [] if struct is None or added_fields(theirs, struct) else added_fields(struct, theirs)


def with_own_maker(own: GoFile) -> str:
    """Return the text of a submission's file in which ``MakePersister`` is an addition."""
    maker = own.declared.get("MakePersister")
    return own.edited([(maker.name_at, maker.name_at + len(maker.name), OWN_MAKER)] if maker else [])


def with_fields_reset(teachers: GoFile, fields: Iterable[GoField], needed: Collection[str]) -> str:
    """Let each function of the teacher's that returns a Persister reset the added fields, however it copies."""
    edits: list[Edit] = []
    for function in teachers.declarations:
        if [result.type for result in function.results] != ["*Persister"]:
            continue
        edits += [
            (
                function.body,
                function.body,
                f" return {RESET}(func() ({function.results[0].name} *Persister) {{",
            ),
            (function.end, function.end, "()) }"),
        ]
    first = f"{OWN_MAKER}()" if OWN_MAKER in needed else "&Persister{}"
    resets = "".join(f"\tps.{field.selector} = first.{field.selector}\n" for field in fields)
    return (
        f"{teachers.edited(edits)}\n"
        f"func {RESET}(ps *Persister) *Persister {{\n\tfirst := {first}\n{resets}\treturn ps\n}}\n"
    )


def is_ever_copied(teachers: GoFile, handout: Iterable[bytes]) -> bool:
    """Whether one of the handout's files calls a method that returns another Persister."""
    calls = [
        f".{_last(each.name)}(".encode()
        for each in teachers.declarations
        if each.receiver and [result.type for result in each.results] == ["*Persister"]
    ]
    return any(call in data for data in handout for call in calls)


def needed_additions(not_used: Sequence[GoFile], teachers: GoFile, graded: Iterable[GoFile]) -> set[str]:
    """Return the names of the added declarations and fields that the graded files use, directly or not.

    Args:
        not_used: The submission's files in the Persister's package that are replaced or left out.
        teachers: The teacher's file with the Persister.
    """
    known = {"init", "_", *(each.name for each in teachers.declarations)}
    added = [(file, each) for file in not_used for each in file.declarations if each.name not in known]
    uses: dict[str, set[str]] = {}
    for file, each in added:
        uses.setdefault(_last(each.name), set()).update(_words(file.names_in(each.start, each.end)))
    offered = {
        _last(each.name)
        for file, each in added
        if file.path == teachers.path or each.name.startswith("Persister.")
    }
    fields = [
        (file, each)
        for file in not_used
        if file.path == teachers.path
        for each in persister_fields(file, teachers)
    ]
    for file, field in fields:
        offered.add(field.selector)
        uses.setdefault(field.selector, set()).update(
            re.findall(r"\w+", file.code[field.type_at : field.end])
        )
        if is_initialized(field, file):
            maker = file.declared["MakePersister"]
            uses[field.selector] |= {OWN_MAKER, *re.findall(r"\w+", file.code[maker.body : maker.end])}
    needed = offered & _words(name for file in graded for name in file.names)
    needed |= {field.selector for _, field in fields if not field.name}  # code uses these without naming them
    waiting = list(needed)
    while waiting:
        more = uses.get(waiting.pop(), set()) - needed
        needed |= more
        waiting += more
    names = [
        OWN_MAKER,
        *(each.name for _, each in added),
        *(f"Persister.{each.selector}" for _, each in fields),
    ]
    return {name for name in names if _last(name) in needed}


def _words(names: Iterable[GoName]) -> set[str]:
    return {word for each in names for word in each.name.split(".")}


def _last(name: str) -> str:
    return name.rpartition(".")[2]


# -- Additions to any of the teacher's files
# The course lets students edit ``shardcfg.go``, and some add a method, a constant or a field. The tests rely on the
# rest of that file: with ``NShards = 1``, hardly a shard would move.

Span = tuple[int, int]


class Additions(NamedTuple):
    """Three texts of Go files; each is empty if nothing was added to it.

    Attributes:
        beside: The added declarations, each in its line, for a file beside the teacher's.
        teachers: The teacher's file with the added fields.
        to_search: All that was added, each in its line.
    """

    beside: str
    teachers: str
    to_search: str


def additions(own: GoFile, teachers: GoFile, only: Collection[str] | None = None) -> Additions:
    """Compare a submission's file with the teacher's. With ``only``, no other declaration or field counts."""
    known = {_identity(teachers, each) for each in teachers.declarations}
    added = [each for each in own.declarations if _identity(own, each) not in known]
    fields = [
        (struct.end - 1, field)  # with the place of the brace that closes the teacher's struct
        for name, struct in teachers.declared.items()
        for field in added_fields(own.declared.get(name), struct)
        if only is None or f"{struct.name}.{field.selector}" in only
    ]
    if only is not None:
        added = [each for each in added if each.name in only]
    if own.clause is None or teachers.clause is None or not (added or fields):
        return Additions("", "", "")
    # A block of constants stays whole: the value of one may follow from its place, and from those above it.
    blocks = {(each.block_start, each.block_end) for each in added if each.kind == "const"}
    starts = {each.start for each in added}
    kept = [each for each in own.declarations if each.start in starts or _block(each) in blocks]
    renamed = [(each.name_at, each.name_at + len(each.name), "_") for each in kept if each not in added]
    spans = {_block(each) if each.kind == "const" else (each.start, each.end) for each in kept}
    keywords = {
        (each.start, each.start, f"{_keyword(each)} ") for each in kept if each.kind not in ("func", "const")
    }
    of_fields = {(field.start, field.end) for _, field in fields}
    in_teachers = [
        (teachers.clause.end, teachers.clause.end, f"; {text}")
        for _, name, text in _imports(own, of_fields)
        if name not in teachers.imports_by_name
    ]
    in_teachers += [
        (end, end, f"\n{field.name} {own.code[field.type_at : field.end]}\n") for end, field in fields
    ]
    around_fields = [
        edit for start, end in of_fields for edit in ((start, start, "type _ struct {"), (end, end, "};"))
    ]
    return Additions(
        _only(own, spans, [*keywords, *renamed]) if added else "",
        teachers.edited(in_teachers) if fields else "",
        _only(own, spans | of_fields, [*keywords, *renamed, *around_fields]),
    )


def _identity(file: GoFile, declared: GoDeclaration) -> str:
    """A file may have several of ``init`` and ``_``, so their code tells them apart."""
    is_nameless = declared.name in ("init", "_")
    return "".join(file.code[declared.start : declared.end].split()) if is_nameless else declared.name


def _block(declared: GoDeclaration) -> Span:
    return declared.block_start, declared.block_end


def _keyword(declared: GoDeclaration) -> str:
    return "type" if declared.kind == "struct" else declared.kind


def added_fields(own: GoDeclaration | None, teachers: GoDeclaration) -> list[GoField]:
    """Return the fields of a submission's struct that the teacher's lacks."""
    known = {field.selector for field in teachers.outer_fields}
    return [field for field in own.outer_fields if field.selector not in known] if own else []


def _imports(file: GoFile, spans: set[Span]) -> Iterator[tuple[int, str, str]]:
    """Yield the place, the name and a statement of each import that these parts use."""
    used = {
        each.name.partition(".")[0] for span in spans for each in file.names_in(*span) if "." in each.name
    }
    for name, each in file.imports_by_name.items():
        if name in used:
            yield each.start, name, f"import {name} {file.text[each.start : each.end]}"


def _only(file: GoFile, spans: set[Span], changes: list[Edit]) -> str:
    """Return a file with only its package clause, these parts, and the imports that they use. No line moves."""
    assert file.clause is not None
    pieces = [(file.clause.start, f"package {file.clause.value};")]
    pieces += [(start, f"{text};") for start, _, text in _imports(file, spans)]
    for start, end in spans:
        inside = ((at - start, to - start, text) for at, to, text in changes if start <= at <= end)
        part = GoFile(text=file.code[start:end]).edited(sorted(inside))
        pieces.append((start, f"{part.removesuffix(';')};"))
    text = ""
    for start, piece in sorted(pieces):
        text += "\n" * (file.line_at(start) - 1 - text.count("\n")) + piece
    return f"{text}\n"
