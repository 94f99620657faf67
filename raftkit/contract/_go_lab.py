"""Where a Go lab is: its package raft, the module around it, and a key/value service that uses this Raft."""

import re
from collections.abc import Iterable
from pathlib import Path

from raftkit.contract._other_raft import GO_ADAPTER, other_raft
from raftkit.contract._raft_class import walk
from raftkit.course.editions import folders_of, is_package
from raftkit.course.forks import fork_of
from raftkit.course.go import text
from raftkit.course.go.command import go_command
from raftkit.course.go.course_files import TESTER_PACKAGES, has_remains_of, with_imported
from raftkit.course.go.syntax import GoFile, find
from raftkit.course.go.text import WITHOUT_GO
from raftkit.errors import ContractError

WITHOUT_NAME = "lab"
"""The module of a lab that has none."""
BUILT = (".go", ".s", ".h", ".syso")
"""What the files are called that Go builds a package of without C."""
MOST_FILES = 2_000
"""Of a module. The course's has about a hundred; one with vendor/ may have more than a build uses."""
_MODULE = re.compile(r'^[ \t]*module[\s(]+"?((?:(?!//)[^\s"])+)', re.MULTILINE)  # module 6.5840
WANTED = "the folder of the lab's Go package raft (raft.go with `type Raft struct`). Keep that folder inside the lab"


def go_labs(top: Path) -> list[Path]:
    """Find the Go labs in a folder, at any depth: for each, the file with ``type Raft struct``.

    Clones have old copies, too. So a package with ``Make`` is preferred, then one named raft or raft1. A lab hides the
    labs below its own root: ``src/raft`` hides ``old/src/raft``.
    """
    if (own := raft_file(top)) is not None:
        return [own]
    folders = (folder for folder, names in walk(top) if any(name.endswith(".go") for name in names))
    ranks = {
        file: (has_make(file.parent), file.parent.name in folders_of("raft"))
        for file in filter(None, map(raft_file, folders))
    }
    best = max(ranks.values(), default=None)
    roots = {file: _root(file.parent) for file, rank in ranks.items() if rank == best}
    every = set(roots.values())
    return [file for file, root in roots.items() if every.isdisjoint(root.parents)]


def has_make(package: Path) -> bool:
    """Whether a package declares ``Make``, under its fork's name."""
    return find(WITHOUT_GO.package(package), fork_of(package).make) is not None


def usual_go_labs(folder: Path) -> list[Path]:
    """Find the Go labs in a folder itself, or else in the usual places below it."""
    if (own := raft_file(folder)) is not None:
        return [own]
    return [file for name in _usual_places() if (file := raft_file(folder / name)) is not None]


def go_file(file: Path) -> Path | None:
    """Return the file with ``type Raft struct`` in the package of a Go file; None for another language."""
    return raft_file(file.parent) or file if file.suffix == ".go" else None


def refuse_go_without_raft(path: Path) -> None:
    """Refuse a folder in which no implementation was found, if it has Go code.

    Raises:
        ContractError: It has.
    """
    for folder in (*(path / name for name in _usual_places()), path / "src", path):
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
    above, network = file.parent.parent, fork_of(file.parent).network
    has_labrpc = (above / network).is_dir()
    own = WITHOUT_GO.package(file.parent)
    imported = [path for each in own for path in each.imported_paths]
    # Then a go.mod further up is another project's.
    is_in_gopath = has_labrpc and not {network, f"../{network}"}.isdisjoint(imported)
    for folder in (file.parent, above) if is_in_gopath else file.parents:
        if (folder / "go.mod").is_file():
            named = _MODULE.search(text.read_text(folder / "go.mod"))
            inside = file.parent.relative_to(folder).as_posix()
            if named is None or inside == ".":
                break
            return folder, f"{named[1]}/{inside}"
    if has_labrpc:
        paths = (
            path for path in imported if re.fullmatch(rf"[^./]\S*/{network}", path) and path != "net/rpc"
        )
        names = (path.removesuffix(f"/{network}") for path in paths)
        return above, f"{next(names, WITHOUT_NAME)}/{file.parent.name}"
    for prefix, _, name in (path.rpartition("/") for path in imported):
        # In a GOPATH, src/github.com/school/raft imports its neighbour as github.com/school/rpc.
        if above.as_posix().endswith(f"/src/{prefix}") and (above / name).is_dir():
            return above, f"{prefix}/{file.parent.name}"
    code = text.package_code(file.parent)
    if find(own, "type Raft") and "labrpc" not in code and not has_make(file.parent):
        raise other_raft(file.parent, [file])
    raise ContractError(
        f"{file.name} is not in a Go module",
        where=str(file),
        found="no go.mod in the folders above the package, and no folder labrpc/ beside the package",
        wanted="the lab's layout: src/go.mod, src/raft, src/labrpc, src/labgob",
        advice=f"give the path of the package in the lab's own folders, or run {go_command('mod init 6.824')} in the "
        f"folder above raft/. If your Raft is not a lab of the course, {GO_ADAPTER}",
    )


def go_files(file: Path, root: Path) -> list[Path]:
    """All of a module's files that a build may read, its package's first; tests aside.

    Raises:
        OSError: A folder cannot be read.
    """
    below = list(root.rglob("*"))
    files = sorted(path for path in below if path.suffix in BUILT)
    if any(path.suffix not in BUILT and path.is_symlink() for path in below):
        # A link may lead anywhere, so only the packages behind it that the lab imports count.
        files += go_imports([path for path in files if path.suffix == ".go"][:MOST_FILES], root)
    inside = (path for path in files if not path.name.endswith("_test.go") and path.is_file())
    module = [root / "go.mod"] if (root / "go.mod").is_file() else []
    return list(dict.fromkeys([file, *module, *inside]))[:MOST_FILES]


def go_imports(files: list[Path], root: Path) -> list[Path]:
    """Return these Go files, and those of all packages of their module that they use."""
    named = _MODULE.search(text.read_text(root / "go.mod"))
    return [each.path for each in with_imported(files, root, named[1] if named else WITHOUT_NAME, WITHOUT_GO)]


def raft_file(folder: Path) -> Path | None:
    """Return a package's file with ``type Raft struct``, if it has one."""
    files = sorted(WITHOUT_GO.package(folder), key=lambda file: file.path.name != "raft.go")
    return _declaring(files, "type Raft")


def _declaring(files: Iterable[GoFile], name: str) -> Path | None:
    """Find the file with a declaration, or else the course's file in which a syntax error seems to hide it.

    Only a build can tell, so that file must count as a lab.
    """
    files = list(files)
    for file in files:
        if name in file.declared:
            return file.path
    return next((file.path for file in files if has_remains_of(name, file.path)), None)


def _usual_places() -> list[str]:
    return [place for name in folders_of("raft") for place in (name, f"src/{name}")]


def _root(package: Path) -> Path:
    above = package.parent
    return above.parent if above.name == "src" else above


def go_service(folder: Path) -> tuple[Path, Path] | None:
    """Return the file with ``StartKVServer`` and that with ``type Raft struct``, if a package is such a service.

    The package ``rsm`` stands for the service above it. ``kvsrv``, a server without Raft, is none.
    """
    folder = folder.parent if is_package(folder, "rsm") else folder
    if (server := _declaring(WITHOUT_GO.package(folder), "StartKVServer")) is None:
        return None
    try:
        root, package = go_module(server)
    except ContractError:
        return None
    module = package.removesuffix(f"/{folder.relative_to(root).as_posix()}")
    used = with_imported(text.built_files(folder), root, module, WITHOUT_GO, but=TESTER_PACKAGES)
    below = _declaring((file for file in used if file.path.parent != folder), "type Raft")
    return (server, raft_file(below.parent) or below) if below else None


def go_services_on(raft: Path) -> list[Path]:
    """Find the services in a Raft's module that run on it; those with the lab's name hide copies."""
    found = (go_service(folder) for folder, _ in walk(go_module(raft)[0]))
    servers = sorted({each[0] for each in found if each is not None and each[1] == raft})
    return [file for file in servers if file.parent.name in folders_of("kvraft")] or servers


def has_versions(package: Path) -> bool:
    """Whether the clerk is that of 2025 and later, which gets a ``tester.Clnt``."""
    found = ((file, file.declared.get("MakeClerk")) for file in WITHOUT_GO.package(package))
    return any(".Clnt" in file.text[each.start : each.end].partition(")")[0] for file, each in found if each)
