"""The modules that a lab uses, from where they lie on this machine: nothing is downloaded.

Go names them (``_survey.py``). But Go refuses some labs whose modules are all there: one without ``go.sum``, one with a
``vendor/`` that was filled by hand, or a library that Debian has installed. Their modules are searched for here.
The build is told to take each folder, and sees a bare ``go.mod`` there, so that Go asks for no checksum and no more.
"""

import json
import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from raftkit.course.go.command import go_command
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import read_text, source_files
from raftkit.errors import ContractError
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._toolchain import Toolchain, go_line, toolchain_for

MOST_FILES = 2_000
"""The course's module has about a hundred."""
MOST_MODULES = 200
"""A lab requires one or two; what is beyond is left out, and the compiler says what it misses."""
_BLOCK = re.compile(r"^[ \t]*(\w+)[ \t]*\(([^()]*)\)", re.MULTILINE)  # require ( ... )
_LINE = re.compile(r"^[ \t]*(\w+)[ \t]+([^(\s][^\n]*)$", re.MULTILINE)  # require a.org/b v1.0.0
_GO = re.compile(
    r"^[ \t]*go[ \t]+(\d+\.\d+)", re.MULTILINE
)  # without a third number, which only refuses older releases
_MODULE = re.compile(r"[\w.~/-]+ v\d[\w.+-]*")  # a.org/b v1.0.0; anything else could add lines to our go.mod


@dataclass(frozen=True, slots=True)
class RequiredModule:
    """One that was found.

    Attributes:
        path: What it is imported by.
        go: Its version of the language; empty if it names none.
    """

    path: str
    go: str
    folder: Path

    def is_in(self, cache: Path) -> bool:
        """Whether Go has downloaded it. Then it never changes."""
        return "@" in self.folder.name and Path(os.path.realpath(self.folder)).is_relative_to(cache.resolve())


def add_missing_modules(named: list[RequiredModule], root: Path, cache: Path) -> list[RequiredModule]:
    """Return the modules that Go has named, and those others of a go.mod and their own that lie on this machine."""
    text, found = read_text(root / "go.mod"), {module.path: module for module in named}
    replaced = _replacements(text)
    waiting = list(_requirements(text))
    while waiting and len(found) < MOST_MODULES:
        path, version = waiting.pop(0)
        places = () if path in found else _places(root, cache, path, replaced.get(path) or [path, version])
        if folder := next(filter(os.path.isdir, places), None):
            own = read_text(folder / "go.mod")
            found[path] = RequiredModule(path, "".join(_GO.findall(own)[:1]), folder)
            waiting += _requirements(own)
    return list(found.values())


def module_places(root: Path, cache: Path) -> list[Path]:
    """Return all folders in which the modules of a go.mod are looked for. One that is missing may appear there."""
    text = read_text(root / "go.mod")
    replaced, required = _replacements(text), list(_requirements(text))[:MOST_MODULES]
    return [
        place
        for path, version in required
        for place in _places(root, cache, path, replaced.get(path) or [path, version])
    ]


def _replacements(text: str) -> dict[str, list[str]]:
    return {
        words[0]: words[words.index("=>") + 1 :] for words in directives(text, "replace") if "=>" in words
    }


def has_plain_requirements(root: Path, cache: Path) -> bool:
    """Whether a go.mod alone says where its modules lie: each is in Go's cache, and requires no other."""
    text = read_text(root / "go.mod")
    if "replace" in text or "exclude" in text:
        return False
    if "require" not in text:
        return True
    modules = add_missing_modules([], root, cache)
    is_complete = 0 < len(modules) == len(list(directives(text, "require")))
    are_leaves = all("require" not in read_text(module.folder / "go.mod") for module in modules)
    return is_complete and are_leaves and not os.path.lexists(root / "vendor")


def modules_at_hand(root: Path) -> list[RequiredModule]:
    """Return the modules that a trusted go.mod requires, without asking Go.

    Raises:
        ContractError: There is no Go, or one that the code imports is missing.
    """
    found = add_missing_modules([], root, toolchain_for(root).module_cache)
    code = "".join(map(read_text, source_files(root, "**/*.go")[:MOST_FILES]))
    for path, _ in _requirements(read_text(root / "go.mod")):
        if f'"{path}' in code and path not in (module.path for module in found):
            raise ContractError(
                f"the module {path} is not on this machine",
                where=str(root / "go.mod"),
                wanted="each module in Go's module cache, or in vendor/",
                advice=f"run {go_command('mod download')} in that folder",
            )
    return found


def requirements(root: Path) -> tuple[str, ...]:
    """Return what a go.mod requires, each as a module and a version."""
    return tuple(map(" ".join, _requirements(read_text(root / "go.mod"))))[:MOST_MODULES]


def godebug_lines(file: Path) -> list[str]:
    """Return each setting of a go.mod or go.work as a line like ``godebug panicnil=1``, which can say nothing else."""
    settings = map(" ".join, directives(read_text(file), "godebug"))
    return [f"godebug {each}" for each in settings if re.fullmatch(r"\w+=[\w.-]*", each, re.ASCII)]


def _places(root: Path, cache: Path, path: str, source: list[str]) -> list[Path]:
    """Where a module may be. Its source is a folder, or a module and a version."""
    vendored = root / "vendor" / path
    if len(source) == 1:
        return [Path(os.path.realpath(root / source[0])), vendored]
    # The cache's folders spell a capital letter as ! and the small one.
    return [vendored, cache / re.sub(r"[A-Z]", lambda letter: f"!{letter[0].lower()}", "@".join(source))]


def write_module(
    seen: Replacements,
    root: Path,
    name: str,
    modules: list[RequiredModule],
    folder: Path,
    godebug: Sequence[str] = (),
) -> Path:
    """Write a go.mod for the build into a folder, and let the build see the modules."""
    lines = [f"module {name}", f"go {go_line(root)}", *godebug]
    for module in modules:
        go = ".".join((module.go or "1.21").split(".")[:2])
        seen.put(module.folder / "go.mod", f"module {module.path}\n\ngo {go}\n")
        # The version only has to fit the path: v2.0.0 for a.org/b/v2 and gopkg.in/b.v2.
        major = re.search(r"(?:/|^gopkg\.in/.*\.)v(\d+)$", module.path)
        lines += [f"require {module.path} v{major[1] if major else 0}.0.0"]
        lines += [f"replace {module.path} => {json.dumps(str(module.folder))}"]
    (folder / "go.mod").write_text("\n".join(lines) + "\n", encoding="utf-8")
    return folder / "go.mod"


def _requirements(text: str) -> Iterator[tuple[str, str]]:
    for words in directives(text, "require"):
        if _MODULE.fullmatch(" ".join(words)):
            yield words[0], words[1]


def directives(text: str, kind: str) -> Iterator[list[str]]:
    """Yield the words of each line of one kind in a go.mod or go.work, whether it stands alone or in a block."""
    text = re.sub(r"//.*|\0", "", text)  # no path may have a NUL
    lines = [line for block in _BLOCK.finditer(text) if block[1] == kind for line in block[2].splitlines()]
    lines += [line[2] for line in _LINE.finditer(text) if line[1] == kind]
    for line in lines:
        if words := [word.strip('"`') for word in line.split()]:
            yield words


def put_in_module(
    seen: Replacements, heads: Sequence[GoFile], root: Path, module: str, toolchain: Toolchain
) -> None:
    """For a lab without go.mod, let the build see imports that begin with the module's name.

    Editions until 2020 import ``labrpc`` or ``../labrpc``. The standard library goes first, as it did then.

    Args:
        heads: The beginnings of the files that the build uses, with their imports.
    """
    library = toolchain.root / "src"
    for head in heads:
        mapped = head.with_imports(partial(_in_module, root, module, library, head.path.parent))
        if mapped != head.text:
            seen.put(head.path, mapped + seen.read(head.path)[len(head.text) :])


def _in_module(root: Path, module: str, library: Path, folder: Path, path: str) -> str:
    """By what path a module imports what a file of a folder imports by another."""
    place = (folder if path.startswith(".") else root).joinpath(path).resolve()
    if not place.is_relative_to(root) or not place.is_dir() or (library / path).is_dir():
        return path
    return f"{module}/{place.relative_to(root).as_posix()}"
