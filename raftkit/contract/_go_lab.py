"""Where a Go lab is: the folder of its package raft, and the module around it."""

import re
from pathlib import Path

from raftkit.contract._go_text import built_files, find_make, package_code, read_text
from raftkit.contract._other_raft import GO_ADAPTER, other_raft
from raftkit.contract._walk import walk
from raftkit.errors import ContractError

PACKAGES = ("raft", "src/raft", "raft1", "src/raft1")
"""The usual places of the package."""
WITHOUT_NAME = "lab"
"""The module of a lab that has none."""
BUILT = (".go", ".s", ".h", ".syso")
"""What the files are called that Go builds a package of without C."""
MOST_FILES = 2_000
_RAFT = re.compile(r"^type\s+Raft\s+struct\b", re.MULTILINE)
_MODULE = re.compile(r'^module\s+"?([^\s"]+)', re.MULTILINE)
_IMPORTED = re.compile(r'^(?:import)?[ \t]*(?:\w+[ \t]+)?"([^\s"./][^\s"]*)/labrpc"', re.MULTILINE)
_IN_GOPATH = re.compile(r'"(?:\.\./)?labrpc"')
WANTED = "the folder of the lab's Go package raft (raft.go with `type Raft struct`). Leave it inside the lab"


def go_labs(top: Path) -> list[Path]:
    """Find the Go labs in a folder, at any depth: for each, the file with ``type Raft struct``.

    Clones have old copies, too. So a package with ``Make`` is preferred, then one named raft or raft1. A lab hides the
    labs below its own root: ``src/raft`` hides ``old/src/raft``.
    """
    if (own := raft_file(top)) is not None:
        return [own]
    folders = (folder for folder, names in walk(top) if any(name.endswith(".go") for name in names))
    ranks = {
        file: (_has_make(file.parent), file.parent.name in PACKAGES)
        for file in filter(None, map(raft_file, folders))
    }
    best = max(ranks.values(), default=None)
    roots = {file: _root(file.parent) for file, rank in ranks.items() if rank == best}
    every = set(roots.values())
    return [file for file, root in roots.items() if every.isdisjoint(root.parents)]


def usual_go_labs(folder: Path) -> list[Path]:
    """Find the Go labs in a folder itself, or else in the usual places below it."""
    if (own := raft_file(folder)) is not None:
        return [own]
    return [file for name in PACKAGES if (file := raft_file(folder / name)) is not None]


def go_file(file: Path) -> Path | None:
    """Return the file with ``type Raft struct`` in the package of a Go file; None for another language."""
    return raft_file(file.parent) or file if file.suffix == ".go" else None


def refuse_go_without_raft(path: Path) -> None:
    """Refuse a folder in which no implementation was found, if it has Go code.

    Raises:
        ContractError: It has.
    """
    for folder in (*(path / name for name in PACKAGES), path / "src", path):
        go = sorted(file.name for file in folder.glob("*.go"))
        if go or (folder / "go.mod").is_file():
            raise ContractError(
                f"{folder.name}/ has Go code, but no Raft",
                where=str(folder),
                found=", ".join(go[:8]) or "a go.mod, but no package raft beside it",
                wanted=WANTED,
                advice="give the folder of your package raft, as in --impl 6.824/src/raft. "
                f"If your Raft has another interface, {GO_ADAPTER}",
            )


def go_module(file: Path) -> tuple[Path, str]:
    """The folder of the module that a file belongs to, and the import path of the file's package.

    Editions until 2020 have no go.mod: theirs is the folder above the package, with ``labrpc`` in it. Where the go.mod
    of a later edition is missing, the import of ``labrpc`` begins with the module's name.

    Raises:
        ContractError: There is no go.mod above it, and no labrpc beside it.
    """
    above, code = file.parent.parent, package_code(file.parent)
    has_labrpc = (above / "labrpc").is_dir()
    is_in_gopath = (
        has_labrpc and _IN_GOPATH.search(code) is not None
    )  # a go.mod further up is another project's
    for folder in (file.parent, above) if is_in_gopath else file.parents:
        if (folder / "go.mod").is_file():
            named = _MODULE.search(read_text(folder / "go.mod"))
            inside = file.parent.relative_to(folder).as_posix()
            if named is None or inside == ".":
                break
            return folder, f"{named[1]}/{inside}"
    if has_labrpc:
        imported = _IMPORTED.search(code)
        return above, f"{imported[1] if imported else WITHOUT_NAME}/{file.parent.name}"
    if _RAFT.search(code) and "labrpc" not in code and find_make(code) is None:
        raise other_raft(file.parent, [file])
    raise ContractError(
        f"{file.name} is not in a Go module",
        where=str(file),
        found="no go.mod in the folders above the package, and no folder labrpc/ beside the package",
        wanted="the lab's layout: src/go.mod, src/raft, src/labrpc, src/labgob",
        advice="give the path of the package in the lab's own folders, or run `go mod init 6.824` in the folder "
        f"above raft/. If your Raft is not a lab of the course, {GO_ADAPTER}",
    )


def go_files(file: Path, root: Path) -> list[Path]:
    """All of a module's files that a build may read, its package's first; tests aside.

    Raises:
        OSError: A folder cannot be read.
    """
    files = sorted(path for path in root.rglob("*") if path.suffix in BUILT)
    inside = (path for path in files if not path.name.endswith("_test.go"))
    module = [root / "go.mod"] if (root / "go.mod").is_file() else []
    return list(dict.fromkeys([file, *module, *inside]))[:MOST_FILES]


def raft_file(folder: Path) -> Path | None:
    """Return a package's file with ``type Raft struct``, if it has one."""
    files = sorted(built_files(folder), key=lambda file: file.name != "raft.go")
    return next((file for file in files if _RAFT.search(read_text(file))), None)


def _has_make(package: Path) -> bool:
    return find_make(package_code(package)) is not None


def _root(package: Path) -> Path:
    above = package.parent
    return above.parent if above.name == "src" else above
