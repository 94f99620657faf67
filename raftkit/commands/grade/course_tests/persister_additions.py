"""Which of a submission's additions to the course's Persister its code needs.

Students add methods such as ``SaveState`` to ``persister.go``, and fields such as a counter. Nothing else is kept: what
is not used may not compile beside the teacher's file, and an ``init`` has no business in the tester's package.

A tester crashes a server by copying its Persister. An added field starts anew in each copy, or else a lab could keep
its state there without saving it.
"""

import re
from collections.abc import Collection, Iterable, Sequence

from raftkit.commands.grade.course_tests.additions import added_fields
from raftkit.course.go.persister import OWN_MAKER, RESET, is_initialized
from raftkit.course.go.syntax import Edit, GoField, GoFile, GoName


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
