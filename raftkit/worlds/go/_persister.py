"""Chooses the Persister of a world, and lets it report its saves to ``source/driver/disk.go``.

A lab keeps its own, because Rafts rely on its details: nil or empty slices, shared bytes, a changed ``Save``.
raftkit's stands in if the lab has none that can be watched, and in a grading run, which trusts no student's.
"""

from collections.abc import Collection
from pathlib import Path

from raftkit.course.go.persister import (
    COURSE_FIELDS,
    SavedFields,
    declare_added_fields,
    parts_of_persister,
    set_persister_aside,
    with_saves_reported,
)
from raftkit.course.go.reader import GoReader
from raftkit.course.go.syntax import find
from raftkit.course.go.text import outlines
from raftkit.worlds.go._our_source import our_source
from raftkit.worlds.go._replacements import Replacements


def put_stand_in(
    seen: Replacements, reader: GoReader, folder: Path, needed: Collection[str], *, keeps_nil: bool
) -> None:
    """Put raftkit's Persister into a package, and set the lab's aside.

    Args:
        needed: The members that the lab has added and uses, as in ``Persister.SaveState``.
        keeps_nil: Whether it returns nil, and not an empty slice, before the first save.
    """
    text = our_source("lab/persister.go", reader.package_name(folder))
    if keeps_nil:
        text = text.replace("// in an edition that keeps nil: ", "")
    (ours,) = outlines({Path(): text})

    files = reader.package(folder)
    # A method in another file than the type is the student's for certain, unless our Persister has one of its name.
    elsewhere = (file for file in files if "type Persister" not in file.declared)
    added = {*needed, *(part.name for file in elsewhere for part in parts_of_persister(file))}
    struct = find(files, "type Persister")
    for file in filter(parts_of_persister, files):
        fields = declare_added_fields(file, needed)
        seen.put(file.path, set_persister_aside(file, added - ours.declared.keys(), struct) + fields)
        if fields:
            text = text.replace("// with added fields: ", "")
    seen.put(folder / "raftkit_persister.go", text)


def watch_saves(seen: Replacements, reader: GoReader, folder: Path, fields: SavedFields) -> None:
    """Connect the Persister that the build sees in a package to the driver."""
    files = [*reader.package(folder), *reader.files(seen.added_to(folder))]
    for path, text in with_saves_reported(files, fields).items():
        seen.put(path, text)
    text = our_source("lab/saves.go", reader.package_name(folder))
    template = "&ps.{}, &ps.{}"
    seen.put(
        folder / "raftkit_saves.go", text.replace(template.format(*COURSE_FIELDS), template.format(*fields))
    )
