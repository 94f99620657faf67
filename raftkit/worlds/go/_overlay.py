"""What the build of a world sees instead of what lies on the disk: the lab's harness replaced by ours."""

import re
from collections.abc import Collection
from pathlib import Path

import msgspec

from raftkit.contract import Location, go_parts
from raftkit.course.forks import fork_of
from raftkit.course.go.course_files import is_harness
from raftkit.course.go.persister import (
    COURSE_FIELDS,
    SavedFields,
    declare_added_fields,
    parts_of_persister,
    saved_fields,
    set_persister_aside,
    with_saves_reported,
)
from raftkit.course.go.syntax import find
from raftkit.course.go.text import GoReader, outlines, package_files
from raftkit.course.tinykv import is_tinykv
from raftkit.model import Clock, OptionalParts
from raftkit.worlds.go._additions import NeededAdditions, with_companions
from raftkit.worlds.go._lab_layout import LabLayout, read_shape
from raftkit.worlds.go._our_source import our_source
from raftkit.worlds.go._patched_stdlib import patch_for_clock
from raftkit.worlds.go._reader import built_edition
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._shared_modules import (
    DRIVER_MODULE,
    RECORDER,
    driver_module,
    put_driver,
    recording_module,
)
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.go._tinykv import put_adapter

DRIVER = "raftkit_world"
"""The package that is added to the student's module: ``source/world``, which hands the lab to the driver."""
# Lines of our files that a lab without these parts could not compile.
_WITH_PERSISTER = re.compile(r"^.*// only with a persister$", re.MULTILINE)
_WITH_CHANGES = re.compile(r"^.*// only with changes of members$", re.MULTILINE)
_WITH_NAMES = re.compile(r"^.*// only with names of ends$", re.MULTILINE)


def write_overlay(
    location: Location,
    clock: Clock,
    survey: Survey,
    left_out: Collection[Path] = (),
    additions: NeededAdditions | None = None,
    *,
    replace_persister: bool = False,
) -> tuple[Replacements, Path]:
    """Write what the build sees into the survey's folder; return the replacements and the go.mod.

    Files that are ``left_out`` are not seen, nor are those of a harness that is known, except for ``additions``.
    With ``replace_persister``, raftkit's Persister takes the place of the lab's.

    Raises:
        ContractError: The toolchain is one that we do not know how to change, or the lab's shape is none.
    """
    root, package = location.roots[0], location.path.parent
    module = module_of(location)
    additions = additions or NeededAdditions()
    seen, mod = survey.overlay(survey.folder, driver_module(), recording_module())
    put_driver(seen)
    seen.ignored.update(survey.ignored)
    patch_for_clock(seen, survey.toolchain, clock)
    reader = survey.reader_of(seen)
    files = reader.package(package)
    if is_tinykv(package):
        location = put_adapter(seen, location)
        files = [reader.file(location.path)]
    shape = read_shape(location, files, module)
    _put_main(seen, root, shape, location)
    network = root / shape.peers.removeprefix(f"{module}/")
    put_package(seen, reader, network, "labrpc.go", kept=additions.files)
    for file in files:
        if file.path in left_out or is_harness(file):
            seen.hide(file.path)
    if shape.persister:
        _put_persister(seen, survey, location, shape, additions, replace_persister=replace_persister)
    # With a method String, %v prints an end differently. So ours has one only if the lab's own has.
    if not find(survey.reader.package(network), "ClientEnd.String"):
        for path in (_free_path(network / "labrpc.go", additions.files), root / DRIVER / "main.go"):
            seen.put(path, _WITH_NAMES.sub("", seen.read(path)))
    return seen, mod


def _put_persister(
    seen: Replacements,
    survey: Survey,
    location: Location,
    shape: LabLayout,
    additions: NeededAdditions,
    *,
    replace_persister: bool,
) -> None:
    """Keep the lab's Persister, or put in raftkit's. Of a tester's package, only what the lab needs stays."""
    reader = survey.reader_of(seen)
    folder = survey.root / shape.persister.removeprefix(f"{survey.name}/")
    files = reader.package(folder)
    # raftkit's Raft calls the methods of one edition, whatever the service's own is.
    is_on_reference = location.service is not None and location.service.on_reference
    own_fields = None if replace_persister or is_on_reference else saved_fields(files)

    if shape.persister != location.module:
        kept, ours = set(additions.files), ["annotations.go"]
        if shape.peers == shape.persister == shape.messages:  # no lab: an adapter for a library
            ours += ["adapter.go", "memory.go", "messages.go", "parts.go", "service.go"]
            own_fields = None
        if own_fields:
            for file in filter(parts_of_persister, files):
                kept.update(with_companions(file.path, survey))
        put_package(seen, reader, folder, *ours, kept=kept)

    if own_fields is None:
        tester = built_edition(location, isolate=survey.isolate).tester
        put_stand_in(seen, reader, folder, additions.methods, keeps_nil=tester.persister_keeps_nil)
    watch_saves(seen, reader, folder, own_fields or COURSE_FIELDS)


def _put_main(seen: Replacements, root: Path, shape: LabLayout, location: Location) -> None:
    parts, fork = go_parts(location.path), fork_of(location.path.parent)
    names = fork.names | {"STATED": "numbered" if fork.state_has_number else "stated"}
    declared = b"" if parts == OptionalParts() else msgspec.msgpack.encode(parts)
    text = our_source("world/main.go", "main", import_paths(shape, location.module))
    if not shape.persister:
        text = _WITH_PERSISTER.sub("", text)
    if not parts.changes:
        text = _WITH_CHANGES.sub("", text)
    for name, own in names.items():
        text = text.replace(f"RAFTKIT_{name}", own)
    text = text.replace("RAFTKIT_PARTS", "".join(f"\\x{byte:02x}" for byte in declared))
    seen.put(root / DRIVER / "main.go", text)


def put_instrumented_main(seen: Replacements, location: Location) -> None:
    """Let the world's program hand the recorder to the driver."""
    paths = {"DRIVER": DRIVER_MODULE, "RECORDER": RECORDER}
    seen.put(location.roots[0] / DRIVER / "watched.go", our_source("world/watched.go", "main", paths))


def import_paths(shape: LabLayout, package: str) -> dict[str, str]:
    """The driver and the lab's packages, by the names under which our own files import them."""
    return {
        "DRIVER": DRIVER_MODULE,
        "LABRPC": shape.peers,
        "MESSAGES": shape.messages,
        "PERSISTER": shape.persister,
        "RAFT": package,
    }


def put_package(
    seen: Replacements, reader: GoReader, folder: Path, *ours: str, kept: Collection[Path] = ()
) -> None:
    """Let there be nothing in a package but files of ours, and those that are ``kept``."""
    for file in package_files(folder):
        if file not in kept:
            seen.hide(file)
    for each in ours:
        seen.put(_free_path(folder / each, kept), our_source(f"lab/{each}", reader.package_name(folder)))


def _free_path(path: Path, kept: Collection[Path]) -> Path:
    return path.with_name(f"raftkit_{path.name}") if path in kept else path


def module_of(location: Location) -> str:
    """The name of a lab's module."""
    inside = location.path.parent.relative_to(location.roots[0]).as_posix()
    return location.module.removesuffix(f"/{inside}")


# This part chooses the Persister of a world, and lets it report its saves to ``source/driver/disk.go``.
#
# A lab keeps its own, because Rafts rely on its details: nil or empty slices, shared bytes, a changed ``Save``.
# raftkit's stands in if the lab has none that can be watched, and in a grading run, which trusts no student's.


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
