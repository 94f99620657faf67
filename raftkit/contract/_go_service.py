"""Where a key/value service in Go is: a package with ``StartKVServer`` that uses a Raft of its own module."""

import re
from os.path import isdir, join, normpath
from pathlib import Path

from raftkit.contract._go_lab import go_module, raft_file
from raftkit.contract._go_text import built_files, read_text
from raftkit.contract._walk import walk
from raftkit.errors import ContractError

_USUAL = ("kvraft", "kvraft1")
_SERVER = re.compile(r"^func[ \t]+StartKVServer\(", re.MULTILINE)
_WITH_CLNT = re.compile(r"^func[ \t]+MakeClerk\([^)]*\.Clnt\b", re.MULTILINE)
_IMPORT = re.compile(r'^(?:import)?[ \t]*(?:[\w.]+[ \t]+)?"([^"\s]+)"', re.MULTILINE)
_OF_THE_COURSE = re.compile(r"/(?:labrpc|labgob|tester\d*|kvtest\d*)$")


def go_service(folder: Path) -> tuple[Path, Path] | None:
    """Return the file with ``StartKVServer`` and that with ``type Raft struct``, if a package is such a service.

    The package ``rsm`` stands for the service above it. ``kvsrv``, a server without Raft, is none.
    """
    folder = folder.parent if folder.name == "rsm" else folder
    server = next((file for file in built_files(folder) if _SERVER.search(read_text(file))), None)
    raft = server and _raft_below(server)
    return (server, raft) if server and raft else None


def go_services_on(raft: Path) -> list[Path]:
    """Find the services in a Raft's module that run on it; those with the lab's name hide copies."""
    found = (go_service(folder) for folder, _ in walk(go_module(raft)[0]))
    servers = sorted({each[0] for each in found if each is not None and each[1] == raft})
    return [file for file in servers if file.parent.name in _USUAL] or servers


def has_versions(package: Path) -> bool:
    """Whether the clerk is that of 2025 and later, which gets a ``tester.Clnt``."""
    return any(_WITH_CLNT.search(read_text(file)) for file in built_files(package))


def _raft_below(server: Path) -> Path | None:
    try:
        root, package = go_module(server)
    except ContractError:
        return None
    module = package.removesuffix(server.parent.relative_to(root).as_posix())
    folders = [server.parent]
    for folder in folders:
        if folder != server.parent and (raft := raft_file(folder)) is not None:
            return raft
        heads = (read_text(file).partition("\nfunc ")[0] for file in built_files(folder))
        for path in dict.fromkeys(_IMPORT.findall("\n".join(heads))):
            used = normpath(
                join(folder, path) if path.startswith(".") else join(root, path.removeprefix(module))
            )
            if used.startswith(f"{root}/") and isdir(used) and not _OF_THE_COURSE.search(used):
                folders += [] if Path(used) in folders else [Path(used)]
    return None
