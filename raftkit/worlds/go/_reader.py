"""Lets Go's parser read a lab: ``source/reader``. Its answers are kept in the cache, by a file's name and text.

It runs before a build, and is isolated like the build. Patterns only find a lab, and compare it with raftkit's
solutions.
"""

import hashlib
import os
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace
from functools import cache as once
from functools import lru_cache, partial
from pathlib import Path

import msgspec

from raftkit.contract import Edition, Location, edition_of
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import LARGEST_BYTES, WITHOUT_GO, GoReader
from raftkit.errors import ContractError
from raftkit.worlds.go._cache import ANSWERS
from raftkit.worlds.go._go_command import cache, replace_in_cache
from raftkit.worlds.go._helpers import TOOL_BASE, ask_helper, build_helper
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._toolchain import Toolchain, toolchain_for


def go_reader(root: Path, *, isolate: bool) -> GoReader:
    """Return the reader for a module. On a machine without Go no build follows, and patterns do."""
    try:
        return reader_with(toolchain_for(root), isolate=isolate)
    except ContractError:
        return WITHOUT_GO


def reader_with(toolchain: Toolchain, *, isolate: bool) -> GoReader:
    """Return the reader that a toolchain builds."""
    return GoReader(partial(_parse, toolchain, isolate))


def built_edition(location: Location, *, isolate: bool) -> Edition:
    """Return the edition of an implementation that is going to run.

    Raises:
        ContractError: As ``edition_of``.
    """
    raft = location.raft
    if not raft.language.is_package:
        return edition_of(raft)
    reader = go_reader(raft.roots[0], isolate=isolate)
    edition = edition_of(raft, reader)
    if any(file.syntax_error for file in reader.package(raft.path.parent)):
        # Nothing is known to be missing. So no test is refused or left out, and the build reports the error.
        return replace(edition, has_persister=True, has_snapshots=True)
    return edition


def _parse(toolchain: Toolchain, isolate: bool, texts: Mapping[Path, str]) -> list[GoFile]:
    tags, answers = toolchain.flags.get("tags", ""), cache() / ANSWERS
    asked = f"{_source()} {toolchain.version} {tags}"
    places = {path: answers / _digest(asked, path.name, text) for path, text in texts.items()}
    if missing := [path for path, text in texts.items() if text and not _is_kept(places[path], path, text)]:
        answers.mkdir(exist_ok=True)
        request = {"tags": tags, "files": [(_valid(path.name), _valid(texts[path])) for path in missing]}
        given = ask_helper(build_helper(toolchain, "reader"), request, list[bytes], isolate=isolate)
        for path, answer in zip(missing, given, strict=True):
            replace_in_cache(places[path], answer)
    return [_loaded(places[path], path, text) if text else GoFile(path) for path, text in texts.items()]


def _valid(text: str) -> str:
    return text.encode(errors="replace").decode()


def _digest(*texts: str) -> str:
    return hashlib.sha256("\0".join(texts).encode(errors="replace")).hexdigest()[:32]


@once
def _source() -> str:
    files = [TOOL_BASE, *sorted(SOURCE.glob("reader/*.go"))]
    return _digest(*(file.read_text(encoding="utf-8") for file in files))


def _is_kept(answer: Path, path: Path, text: str) -> bool:
    with suppress(
        FileNotFoundError, msgspec.DecodeError, UnicodeDecodeError
    ):  # a power cut may have damaged it
        os.utime(answer)  # it is in use: others go first
        _loaded(answer, path, text)
        return True
    return False


@lru_cache(maxsize=256)
def _loaded(answer: Path, path: Path, text: str) -> GoFile:
    file = replace(msgspec.msgpack.decode(answer.read_bytes(), type=GoFile), path=path, text=text)
    if len(text.encode(errors="replace")) >= LARGEST_BYTES:
        return replace(file, syntax_error="")  # the parser may have seen only its beginning
    return file
