"""The build of a watched world: the lab's package as ``source/rewriter`` rewrites it, with ``source/recorder``."""

from pathlib import Path

import msgspec

from raftkit.contract import Location
from raftkit.course.go.text import package_files
from raftkit.errors import ContractError
from raftkit.model import Clock, Limits
from raftkit.worlds.go._isolated_build import run_helper
from raftkit.worlds.go._overlay import DRIVER, RECORDER, module_of
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._process import runtime_settings
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.messages import SourceLoaded

WATCHED_TAG = "raftkit_watched"
REWRITER = f"{DRIVER}/rewriter"
REWRITE_SECONDS = 60


def put_rewriter(seen: Replacements, root: Path) -> None:
    """Add the rewriter to a module. Built like a world, it reuses the library that Go has compiled."""
    _put_package(seen, root / REWRITER, "rewriter", "main")


def put_watched_package(
    seen: Replacements, location: Location, rewriter: Path, folder: Path, *, isolate: bool
) -> list[SourceLoaded]:
    """Replace the lab's package by its rewritten copy, and add the recorder. Return the files and their sites.

    Raises:
        ContractError: The rewriter cannot read the package.
    """
    root, package, module = location.roots[0], location.path.parent, module_of(location)
    own = [file for file in package_files(package) if seen.read(file)]
    ours = seen.added_to(package)
    request = {
        "module": module,
        "recorder": f"{module}/{RECORDER}",
        "files": [(file.relative_to(root).as_posix(), seen.read(file), file in own) for file in own + ours],
    }
    rewritten, tables = _rewrite(rewriter, request, folder, isolate)
    _put_package(seen, root / RECORDER, "recorder", "recorder")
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


_Result = tuple[list[tuple[str, list[msgspec.Raw]]], str]
"""The text and the sites of each file, and the text of the recorder's tables."""


def _rewrite(rewriter: Path, request: object, folder: Path, isolate: bool) -> _Result:
    given, result = folder / "request", folder / "result"
    given.write_bytes(msgspec.msgpack.encode(request))
    arguments, settings = [str(given), str(result)], runtime_settings(Clock.VIRTUAL, Limits())
    code, said = run_helper(
        rewriter, arguments, settings, folder, REWRITE_SECONDS, is_ours=True, isolate=isolate
    )
    if code:
        raise ContractError(
            "raftkit cannot rewrite this package for a watched run",
            found=said[:2_000],
            wanted="a rewriter that ends without an error",
        )
    return msgspec.msgpack.decode(result.read_bytes(), type=_Result)


def _put_package(seen: Replacements, folder: Path, source: str, name: str) -> None:
    for file in sorted((SOURCE / source).glob("*.go")):
        seen.put(folder / file.name, file.read_text(encoding="utf-8"))
    packer = (SOURCE / "world" / "msgpack.go").read_text(encoding="utf-8")
    seen.put(folder / "msgpack.go", packer.replace("package main", f"package {name}", 1))
