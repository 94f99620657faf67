"""An instrumented world's build: the lab's package as ``source/rewriter`` rewrites it, with ``source/recorder``."""

from collections.abc import Collection, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftkit.contract import Location
from raftkit.course.go.course_files import TESTER_PACKAGES, is_for_tests, with_imported
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import package_files
from raftkit.worlds.go._helpers import ask_helper, build_helper, put_source
from raftkit.worlds.go._overlay import module_of
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._shared_modules import RECORDER, recording_module
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.messages import SourceLoaded


def put_instrumented_package(
    seen: Replacements,
    survey: Survey,
    location: Location,
    *,
    tables_file: Path,
    tables_package: str,
    unrecorded: Collection[Path] = (),
    service: Sequence[GoFile] | None = None,
) -> list[SourceLoaded]:
    """Replace the lab's package by its rewritten copy, and add the recorder. Return the files and their sites.

    With the files of a ``service``, these are rewritten, and the Raft stays as it is.

    Args:
        tables_file: Where to put the recorder's tables about the lab. They change with most edits, so this should be in
            a package that Go compiles after each edit anyway.
        tables_package: The name of that package, such as ``main``.

    Raises:
        ContractError: The rewriter cannot read the package.
    """
    root, package = location.roots[0], location.path.parent
    if service is None:
        own = [file for file in package_files(package) if seen.read(file) and file not in unrecorded]
        ours = [*seen.added_to(package), *unrecorded]
    else:
        own = [file.path for file in service if not is_for_tests(file) and file.path.exists()]
        ours = [file.path for file in service if file.path not in own]
    request = {
        "module": module_of(location),
        "is_service": service is not None,
        "recorder": RECORDER,
        "tables_package": tables_package,
        "files": [(file.relative_to(root).as_posix(), seen.read(file), file in own) for file in own + ours],
    }
    rewriter = build_helper(survey.toolchain, "rewriter")
    rewritten, tables = ask_helper(rewriter, request, _Result, isolate=survey.isolate)
    put_recording_module(seen)
    seen.put(tables_file, tables)
    sources: list[SourceLoaded] = []
    first_site = 0
    for file, (text, sites, outline) in zip(own, rewritten, strict=False):
        seen.put(file, text)
        original = file.read_text(encoding="utf-8", errors="replace")
        name = file.relative_to(root).as_posix()
        sources.append(SourceLoaded(name, original, first_site, msgspec.msgpack.encode(sites), outline))
        first_site += len(sites)
    return sources


def put_recording_module(seen: Replacements) -> None:
    """Let a build see the recorder and the taps. Its go.mod must require ``recording_module()``."""
    folder = recording_module().folder
    put_source(seen, folder / "recorder", "recorder", "recorder")
    put_source(seen, folder / "taps", "taps", "taps", ["view.go"])
    for file in seen.added_to(folder / "taps"):
        seen.put(file, seen.read(file).replace("RAFTKIT_RECORDER", RECORDER))


def service_files(seen: Replacements, survey: Survey, package: Path, raft: Location) -> list[GoFile]:
    """Return the files of a service and of the packages that it uses, without its Raft's and the tester's packages."""
    reader = survey.reader_of(seen)

    def used_by(folder: Path) -> list[GoFile]:
        others = (*TESTER_PACKAGES, "models", "porcupine")
        return list(with_imported(package_files(folder), survey.root, survey.name, reader, but=others))

    below = {file.path.parent for file in used_by(raft.path.parent)}
    return [
        file for file in used_by(package) if file.text and file.is_built and file.path.parent not in below
    ]


class _Result(NamedTuple):
    """The text, the sites and the outline of each file, and the text of the recorder's tables."""

    files: list[tuple[str, list[msgspec.Raw], bytes]]
    tables: str
