"""The build of a watched world: the lab's package as ``source/rewriter`` rewrites it, with ``source/recorder``."""

from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple, TypeVar

import msgspec

from raftkit.contract import Location
from raftkit.course.go.text import package_files
from raftkit.errors import ContractError
from raftkit.model import Clock, Limits
from raftkit.worlds.go._isolated_build import run_helper
from raftkit.worlds.go._overlay import RECORDER, module_of
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._process import runtime_settings
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.messages import SourceLoaded

WATCHED_TAG = "raftkit_watched"
REWRITE_SECONDS = 60
_T = TypeVar("_T")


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


def ask_helper(program: Path, request: object, answer: type[_T], folder: Path, *, isolate: bool) -> _T:
    """Let one of our own programs rewrite files.

    Raises:
        ContractError: It cannot read them.
    """
    given, result = folder / "request", folder / "result"
    given.write_bytes(msgspec.msgpack.encode(request))
    arguments, settings = [str(given), str(result)], runtime_settings(Clock.VIRTUAL, Limits())
    code, said = run_helper(
        program, arguments, settings, folder, REWRITE_SECONDS, is_ours=True, isolate=isolate
    )
    if code:
        raise ContractError(
            "raftkit cannot rewrite this package for a watched run",
            found=said[:2_000],
            wanted="a rewriter that ends without an error",
        )
    return msgspec.msgpack.decode(result.read_bytes(), type=answer)


def put_source(
    seen: Replacements, folder: Path, source: str, name: str, shared: Collection[str] = ()
) -> None:
    """Add a folder of ``source/`` as a package, with MessagePack and the ``shared`` files of the world's driver."""
    for file in sorted((SOURCE / source).glob("*.go")):
        seen.put(folder / file.name, file.read_text(encoding="utf-8"))
    for each in ("msgpack.go", *shared):
        text = (SOURCE / "world" / each).read_text(encoding="utf-8")
        seen.put(folder / each, text.replace("package main", f"package {name}", 1))
