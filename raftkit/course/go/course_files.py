"""Which files of a lab are the course's: its tester, whose place raftkit's own takes.

Those of known editions are known by what they declare. Others show by not compiling beside ours.
"""

import re
from collections.abc import Iterator
from pathlib import Path

from raftkit.course.editions import EDITIONS, folders_of, is_package
from raftkit.course.forks import fork_of
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import GoReader, imported_folders, package_files, read_text

TESTER_PACKAGES = ("labrpc", "labgob", "tester", "kvtest")
"""The course's packages that a lab's own code may import."""
DAEMONS = "main"
"""Where the tests of newer editions look for their servers: in this folder, beside that of the package."""
_OF_SERVICE = {"type KVServer", "type Clerk", "type RSM", "StartKVServer", "MakeClerk"}
_BROKEN = re.compile(r"^(?:\./)?(\S[^:\n]*\.go):\d+:\d+: (.*)$", re.MULTILINE)  # raft/a.go:3:9: undefined: x
_REMAINS = {
    "type Raft": ("raft", "raft.go", re.compile(r"^func \(\w+ \*Raft\)", re.MULTILINE)),
    "StartKVServer": ("kvraft", "server.go", re.compile(r"^\w* ?StartKVServer\b", re.MULTILINE)),
}
"""For a declaration: the course's lab and file with it, and what is left of it in a text that does not parse."""


def has_remains_of(declaration: str, path: Path) -> bool:
    """Whether a file is the course's for ``type Raft`` or ``StartKVServer``, and seems to be meant to declare it."""
    lab, file_name, remains = _REMAINS[declaration]
    is_usual_file = path.name == file_name and is_package(path.parent, lab)
    return is_usual_file and remains.search(read_text(path)) is not None


def is_harness(file: GoFile) -> bool:
    """Whether a file is one that the course's tester has in a lab's package."""
    known = {name for row in EDITIONS.values() for name in row.tester_declarations}
    return not known.isdisjoint(file.declared) and not _has_part_of_raft(file)


def is_for_tests(file: GoFile) -> bool:
    """Whether a file above Raft seems to be the tester's: it imports ``testing``, and has no part of a service."""
    is_own = _has_part_of_raft(file) or not _OF_SERVICE.isdisjoint(file.declared)
    return not is_own and ("testing" in file.imported_paths or is_harness(file))


def _has_part_of_raft(file: GoFile) -> bool:
    return any(name in ("type Raft", "Make") or name.startswith("Raft.") for name in file.declared)


def is_course_file(path: str) -> bool:
    """Whether the course supplies a file, by its path from the module's root."""
    patterns = ["(?:" + "|".join(folders_of(*TESTER_PACKAGES, "models", "porcupine", "main")) + ")/.*"]
    patterns += [r".*[_/]test\.go", *(each for row in EDITIONS.values() for each in row.tester_files)]
    return re.fullmatch("|".join(patterns), path) is not None


def is_network(folder: Path) -> bool:
    """Whether a folder has ``labrpc``, under that name or under the one that the fork beside it has."""
    return is_package(folder, "labrpc") or folder.name == fork_of(folder.parent / "raft").network


def with_imported(
    paths: list[Path], root: Path, module: str, reader: GoReader, but: tuple[str, ...] = ()
) -> Iterator[GoFile]:
    """Yield the files, then those of all packages that they use in their module, ``but`` for some of the course's."""
    files, folders = reader.files(paths), {path.parent for path in paths}
    for file in files:
        yield file
        for folder in imported_folders(file, root, module):
            if folder not in folders and not is_package(folder, *but):
                folders.add(folder)
                files += reader.files(package_files(folder))


def broken_files(said: str, root: Path) -> set[Path]:
    """Return the files in which the compiler has found errors."""
    return {root / place for place, _ in _BROKEN.findall(said)}


def harness_in(said: str, files: list[GoFile], root: Path, module: str) -> dict[Path, str]:
    """Find files that compile only beside the course's harness: those to leave out, each with the compiler's words.

    A file with a part of Raft is never one, nor is one that imports nothing of the lab's.
    """
    broken: dict[Path, str] = {}
    for place, why in _BROKEN.findall(said):
        if why.startswith("syntax error"):
            return {}  # the student's own affair, and nothing else is known before it is mended
        broken.setdefault(root / place, why)
    found = {}
    for file in files:
        uses = imported_folders(file, root, module)
        why = next((why for each, why in broken.items() if each == file.path or each.parent in uses), "")
        if why and uses and not _has_part_of_raft(file):
            found[file.path] = why
    return found
