"""Reads the text of Go files, and changes it: what they import, and the lab's own ``Persister``.

That is set aside, so that ours can stand in its place in the same package.
"""

import re
from collections.abc import Callable
from functools import partial
from itertools import islice
from pathlib import Path

from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._toolchain import Toolchain

_BODY = re.compile(r"^(?:func|type|var|const)\b", re.MULTILINE)
_IMPORT = re.compile(r'^(?:import)?[ \t(;]*(?:(?P<name>[\w.]+)[ \t]+)?"(?P<path>[^"\n]+)"', re.MULTILINE)


def imports_of(text: str) -> dict[str, str]:
    """Return the paths that a file imports, by the names under which it knows the packages.

    Where a file gives no name, it is the path's last part, without a number behind it: ``tester1`` holds ``tester``.
    """
    found = _IMPORT.finditer(text, 0, _head(text))
    return {
        each["name"] or each["path"].rpartition("/")[2].rstrip("0123456789"): each["path"] for each in found
    }


def map_imports(text: str, change: Callable[[str], str]) -> str:
    """Return the text with each path changed, and all else where it was."""

    def changed(found: re.Match[str]) -> str:
        before = found[0].removesuffix(f'{found["path"]}"')
        return f'{before}{change(found["path"])}"'

    head = _head(text)
    return _IMPORT.sub(changed, text[:head]) + text[head:]


def _head(text: str) -> int:
    """Where the imports are over."""
    body = _BODY.search(text)
    return body.start() if body else len(text)


# -- Labs without a go.mod
# Editions until 2020 import ``labrpc`` or ``../labrpc``, which Go no longer supports.


MOST_FILES = 2_000


def put_in_module(seen: Replacements, root: Path, module: str, toolchain: Toolchain) -> None:
    """Let the build see a go.mod, and imports that begin with the module's name; when there is a go.mod, as it is.

    Args:
        seen: What the build sees.
        root: The folder in which the lab's packages lie.
        module: The name that its module gets.
        toolchain: Whose library goes first, as it did then.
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


_DECLARED = re.compile(r"^type[ \t]+Persister[ \t]+struct\b", re.MULTILINE)
_DECLARATIONS = re.compile(r"^(?=(?:func|type|var|const)\b)", re.MULTILINE)
_ITS_OWN = re.compile(
    r"type[ \t]+Persister\b|func[ \t]*\((?:\w+[ \t]+)?\*?Persister\)|func[ \t]+MakePersister\b"
)
_NAME = re.compile(r"\b(Make)?Persister\b")


def declares_persister(text: str) -> bool:
    """Whether a file is the one with the type."""
    return _DECLARED.search(text) is not None


def set_persister_aside(text: str) -> str:
    """Return the file's text, line by line as it was, with another name for the type, and all else left to use ours.

    Students have put methods of ``Raft`` into this file.
    """
    parts = _DECLARATIONS.split(text)
    return "".join(_NAME.sub(r"raftkit\1Aside", part) if _ITS_OWN.match(part) else part for part in parts)
