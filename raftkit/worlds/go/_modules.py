"""The modules that a lab requires, from where they lie on this machine: nothing is downloaded.

Each is looked for where the lab's go.mod replaces it by a folder, in the module cache, and in ``vendor/``. The build is
told to take the folder, and sees a bare ``go.mod`` there, so that Go asks for no checksum and no further module.
"""

import json
import os
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from itertools import islice
from pathlib import Path

from raftkit.course.go.text import map_imports, read_text
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._toolchain import Toolchain

MOST_FILES = 2_000
"""The course's module has about a hundred."""
MOST_MODULES = 200
"""A lab requires one or two; what is beyond is left out, and the compiler says what it misses."""
_BLOCK = re.compile(r"^(require|replace)[ \t]*\(([^)]*)\)", re.MULTILINE)
_LINE = re.compile(r"^(require|replace)[ \t]+([^(\n][^\n]*)$", re.MULTILINE)
_COMMENT = re.compile(r"//[^\n]*")
_GO = re.compile(r"^go[ \t]+(\d+\.\d+)", re.MULTILINE)
_PATH = re.compile(r"[\w.~/-]+")
_VERSION = re.compile(r"v\d[\w.+-]*")
WITHOUT_GO_LINE = "1.21"


@dataclass(frozen=True, slots=True)
class RequiredModule:
    """One that was found.

    Attributes:
        path: What it is imported by.
        is_local: Whether it is a folder of the student's, which may change.
    """

    path: str
    version: str
    folder: Path
    is_local: bool


def required_modules(root: Path) -> list[RequiredModule]:
    """Find what a module requires, and what that requires; what does not lie on this machine is left out."""
    text = read_text(root / "go.mod")
    replaced = dict(_replacements(text, root))
    waiting, found = list(_requirements(text)), dict[str, RequiredModule]()
    while waiting and len(found) < MOST_MODULES:
        path, version = waiting.pop(0)
        if path in found:
            continue
        local = replaced.get(path)
        folder = next((each for each in _places(root, path, version, local) if each.is_dir()), None)
        if folder is not None:
            found[path] = RequiredModule(path, version, folder, is_local=folder == local)
            waiting += _requirements(read_text(folder / "go.mod"))
    return list(found.values())


def write_requirements(seen: Replacements, root: Path) -> str:
    """Let the build see a lab's modules; return the lines for its go.mod."""
    lines = []
    for module in required_modules(root):
        go = _GO.search(read_text(module.folder / "go.mod"))
        seen.put(module.folder / "go.mod", f"module {module.path}\n\ngo {go[1] if go else WITHOUT_GO_LINE}\n")
        lines += [
            f"require {module.path} {module.version}",
            f"replace {module.path} => {json.dumps(str(module.folder))}",
        ]
    return "\n".join(lines)


def _places(root: Path, path: str, version: str, local: Path | None) -> Iterator[Path]:
    if local is not None:
        yield local
    # The cache's folders spell a capital letter as ! and the small one.
    spelt = re.sub(r"[A-Z]", lambda letter: f"!{letter[0].lower()}", f"{path}@{version}")
    yield module_cache() / spelt
    yield root / "vendor" / path


def module_cache() -> Path:
    """The folder into which the user's Go downloads modules."""
    if named := os.environ.get("GOMODCACHE"):
        return Path(named)
    first = os.environ.get("GOPATH", "").split(os.pathsep)[0]
    return (Path(first) if first else Path.home() / "go") / "pkg" / "mod"


def _requirements(text: str) -> Iterator[tuple[str, str]]:
    for words in _directives(text, "require"):
        if len(words) == 2 and _PATH.fullmatch(words[0]) and _VERSION.fullmatch(words[1]):
            yield words[0], words[1]


def _replacements(text: str, root: Path) -> Iterator[tuple[str, Path]]:
    """Those by folders; one by another version or module is not followed."""
    for words in _directives(text, "replace"):
        if "=>" in words and words[-1].startswith((".", "/")):
            yield words[0], (root / words[-1]).resolve()


def _directives(text: str, kind: str) -> Iterator[list[str]]:
    text = _COMMENT.sub("", text)
    lines = [line for block in _BLOCK.finditer(text) if block[1] == kind for line in block[2].splitlines()]
    lines += [line[2] for line in _LINE.finditer(text) if line[1] == kind]
    for line in lines:
        if words := [word.strip('"`') for word in line.split()]:
            yield words


def put_in_module(seen: Replacements, root: Path, module: str, toolchain: Toolchain) -> None:
    """Let the build see a go.mod, if there is none, and imports that begin with the module's name.

    Editions until 2020 import ``labrpc`` or ``../labrpc``. The standard library goes first, as it did then.
    """
    if (root / "go.mod").is_file():
        return
    seen.put(root / "go.mod", f"module {module}\n")
    for nested in root.rglob("go.mod"):  # of a package that was put beside the lab's, as in a GOPATH
        seen.hide(nested)
    library = toolchain.root / "src"
    for file in islice(sorted(root.rglob("*.go")), MOST_FILES):
        text = seen.read(file)
        mapped = map_imports(text, partial(_in_module, root, module, library, file.parent))
        if mapped != text:
            seen.put(file, mapped)


def _in_module(root: Path, module: str, library: Path, folder: Path, path: str) -> str:
    """By what path a module imports what a file of a folder imports by another."""
    place = (folder if path.startswith(".") else root).joinpath(path).resolve()
    if not place.is_relative_to(root) or not place.is_dir() or (library / path).is_dir():
        return path
    return f"{module}/{place.relative_to(root).as_posix()}"
