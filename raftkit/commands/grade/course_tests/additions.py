"""What a submission has added to one of the teacher's files.

The course lets students edit ``shardcfg.go``, and some add a method, a constant or a field. The tests rely on the rest
of that file: with ``NShards = 1``, hardly a shard would move.
"""

from collections.abc import Collection, Iterator
from typing import NamedTuple

from raftkit.course.go.syntax import Edit, GoDeclaration, GoField, GoFile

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
