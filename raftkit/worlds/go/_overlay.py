"""What the build of a world sees instead of what lies on the disk: the lab's harness replaced by ours."""

import json
import re
from collections.abc import Collection, Mapping
from pathlib import Path

import msgspec

from raftkit.contract import Location, go_parts
from raftkit.course.forks import fork_of
from raftkit.course.go.course_files import is_harness
from raftkit.course.go.persister import declare_added_fields, parts_of_persister, set_persister_aside
from raftkit.course.go.reader import GoReader
from raftkit.course.go.syntax import GoFile, find
from raftkit.course.go.text import outlines, package_files
from raftkit.course.tinykv import is_tinykv
from raftkit.model import Clock, OptionalParts
from raftkit.worlds.go._additions import NeededAdditions
from raftkit.worlds.go._lab_layout import LabLayout, read_shape
from raftkit.worlds.go._patched_stdlib import SOURCE, patch_real_time, patch_virtual_time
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
) -> tuple[Replacements, Path]:
    """Write what the build sees into the survey's folder; return the replacements and the go.mod.

    Files that are ``left_out`` are not seen, nor are those of a harness that is known, except for ``additions``.

    Raises:
        ContractError: The toolchain is one that we do not know how to change, or the lab's shape is none.
    """
    root, package = location.roots[0], location.path.parent
    module = module_of(location)
    toolchain, additions = survey.toolchain, additions or NeededAdditions()
    seen, mod = survey.overlay(survey.folder, driver_module(), recording_module())
    put_driver(seen)
    seen.ignored.update(survey.ignored)
    if clock is Clock.REAL:
        patch_real_time(seen, toolchain)
    else:
        patch_virtual_time(seen, toolchain)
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
    if shape.persister == location.module:
        own, ours = reader.package(package), package / "raftkit_persister.go"
        seen.put(ours, our_source("lab/persister.go", "raft"))
        _make_room_for_persister(seen, own, ours, additions)
    elif shape.persister:
        tester = root / shape.persister.removeprefix(f"{module}/")
        own = reader.files(path for path in package_files(tester) if path in additions.files)
        put_package(seen, reader, tester, "persister.go", "annotations.go", kept=additions.files)
        _make_room_for_persister(seen, own, _free_path(tester / "persister.go", additions.files), additions)
        if shape.peers == shape.persister == shape.messages:  # no lab: an adapter for a library
            put_package(
                seen,
                reader,
                tester,
                "adapter.go",
                "memory.go",
                "messages.go",
                "parts.go",
                "service.go",
                kept=additions.files,
            )
    # With a method String, %v prints an end differently. So ours has one only if the lab's own has.
    if not find(survey.reader.package(network), "ClientEnd.String"):
        for path in (_free_path(network / "labrpc.go", additions.files), root / DRIVER / "main.go"):
            seen.put(path, _WITH_NAMES.sub("", seen.read(path)))
    return seen, mod


def _make_room_for_persister(
    seen: Replacements, files: list[GoFile], our_path: Path, additions: NeededAdditions
) -> None:
    """A method in another file than the type is the student's for certain, unless our Persister has one of its name."""
    (ours,) = outlines({Path(): our_source("lab/persister.go", "raft")})
    elsewhere = (file for file in files if "type Persister" not in file.declared)
    added = additions.methods | {part.name for file in elsewhere for part in parts_of_persister(file)}
    struct = find(files, "type Persister")
    for file in filter(parts_of_persister, files):
        fields = declare_added_fields(file, additions.methods)
        seen.put(file.path, set_persister_aside(file, added - ours.declared.keys(), struct) + fields)
        if fields:
            seen.put(our_path, seen.read(our_path).replace("// with added fields: ", ""))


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


def our_source(file: str, package: str, paths: Mapping[str, str] | None = None) -> str:
    """Return a file of ``source/``, with the name of its package and the paths of its imports filled in."""
    text = (SOURCE / file).read_text(encoding="utf-8").replace("RAFTKIT_PACKAGE", package, 1)
    for name, path in (paths or {}).items():
        text = text.replace(f'"RAFTKIT_{name}"', json.dumps(path))
    return text


def module_of(location: Location) -> str:
    """The name of a lab's module."""
    inside = location.path.parent.relative_to(location.roots[0]).as_posix()
    return location.module.removesuffix(f"/{inside}")
