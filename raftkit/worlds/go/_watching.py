"""The build of a watched world: the lab's package as ``source/rewriter`` rewrites it, with ``source/recorder``."""

from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftkit.contract import Location
from raftkit.course.go.text import package_files
from raftkit.worlds.go._helpers import ask_helper, put_source
from raftkit.worlds.go._overlay import RECORDER, module_of
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.messages import SourceLoaded


def put_watched_package(
    seen: Replacements,
    location: Location,
    rewriter: Path,
    folder: Path,
    *,
    isolate: bool,
    unwatched: Collection[Path] = (),
) -> list[SourceLoaded]:
    """Replace the lab's package by its rewritten copy, and add the recorder. Return the files and their sites.

    Raises:
        ContractError: The rewriter cannot read the package.
    """
    root, package, module = location.roots[0], location.path.parent, module_of(location)
    own = [file for file in package_files(package) if seen.read(file) and file not in unwatched]
    ours = [*seen.added_to(package), *unwatched]
    request = {
        "module": module,
        "recorder": f"{module}/{RECORDER}",
        "files": [(file.relative_to(root).as_posix(), seen.read(file), file in own) for file in own + ours],
    }
    rewritten, tables = ask_helper(rewriter, request, _Result, folder, isolate=isolate)
    put_source(seen, root / RECORDER, "recorder", "recorder")
    seen.put(root / RECORDER / "tables.go", tables)
    sources: list[SourceLoaded] = []
    first_site = 0
    for file, (text, sites) in zip(own, rewritten, strict=False):
        seen.put(file, text)
        original = file.read_text(encoding="utf-8", errors="replace")
        sources.append(
            SourceLoaded(
                file.relative_to(root).as_posix(), original, first_site, msgspec.msgpack.encode(sites)
            )
        )
        first_site += len(sites)
    return sources


class _Result(NamedTuple):
    """The text and the sites of each file, and the text of the recorder's tables."""

    files: list[tuple[str, list[msgspec.Raw]]]
    tables: str
