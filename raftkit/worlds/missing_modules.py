"""Says what to do about a module that an app cannot import. A module of the user's own must never be installed.

An isolated app sees only the folder of its adapter, and the module may lie above or beside that. So the world only
reports the name, and the harness looks for the module and adds the advice.
"""

import os
import re
import shlex
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path

from raftkit.contract import app_files, imported_names
from raftkit.course.go.text import read_text
from raftkit.support.installation import USUAL_PACKAGES, install_command

NOT_FOUND = "the app imports {}, which is not found"
_NOT_FOUND = re.compile(NOT_FOUND.format(r"([\w-]+(?:\.[\w-]+)*)"))
_SHARED_FOLDERS = frozenset(
    map(Path, ("/", "/home", "/private/tmp", "/tmp", "/Users", os.path.expanduser("~")))
)
"""These hold many projects, so no search goes up to them."""
_PROTOC = "python -m grpc_tools.protoc -I. --python_out=. --grpc_python_out=. FILE.proto"


def advice_on_import(message: str, project: Path) -> str:
    """Return the advice for a mistake with the message ``NOT_FOUND``; empty for any other mistake."""
    match = _NOT_FOUND.fullmatch(message)
    if match is None:
        return ""
    name, project = match[1], project.resolve()
    if (folder := find_own_module(name, project)) is not None:
        return _advice_on_path(name, folder, project)
    if "_pb2" in name:
        return f"generate it: {_PROTOC}"
    package = name.partition(".")[0]
    if find_own_module(package, project) is not None:
        return f"{package} is a part of your project, but lacks that module. Add it, or correct the import"
    return f"install it where raftkit is:\n{install_command([package])}"


def find_own_module(name: str, project: Path) -> Path | None:
    """Return the nearest folder of the user's code from which a module can be imported; None if there is none."""
    if name in USUAL_PACKAGES:
        return None  # a file such as transport/grpc.py uses that package, and does not replace it
    path = name.replace(".", "/")
    for folder in dict.fromkeys(_own_folders(project)):
        file = folder / f"{path}.py"
        is_module = os.path.isfile(file) and name not in imported_names(
            read_text(file)
        )  # else it is a wrapper
        # A package needs no __init__.py, but a folder without any Python is only data.
        if is_module or any(app_files(folder / path)):
            return folder
    return None


def _own_folders(project: Path) -> Iterator[Path]:
    """Yield the folders with Python in the project, and then those in its repository."""
    above = list(takewhile(lambda folder: folder not in _SHARED_FOLDERS, project.parents))
    repository = next((folder for folder in (project, *above) if os.path.exists(folder / ".git")), None)
    for top in dict.fromkeys((project, repository or project)):
        for file in app_files(top):
            yield from (top / folder for folder in reversed(file.relative_to(top).parents))
    if repository is None and above:
        # Nothing tells where the user's code ends, so look only at the nearest folders.
        yield from above[:2]
        yield from sorted(project.parent.glob("[!.]*/"))


def _advice_on_path(name: str, folder: Path, project: Path) -> str:
    root = Path(os.path.commonpath([folder, project]))
    variable = f"PYTHONPATH={shlex.quote(str(folder.relative_to(root)))}"
    if root == project:
        return (
            f"{name} is a part of your project. Put {variable} before each command in the Procfile, "
            "and run `raftkit new --adapter` again. Or set that variable in the adapter's env()"
        )
    example = project.relative_to(root) / "FILE"
    lines = [
        f"there is a module {name} in {os.path.relpath(folder, project)}/, outside the Procfile's folder.",
        f"Move the Procfile to {os.path.relpath(root, project)}/, and remove the adapter.",
        f"Write the paths from there, as in `python {example}`.",
    ]
    if folder != root:
        lines.append(f"Put {variable} before each command.")
    return "\n".join(
        [
            *lines,
            "Then run `raftkit new --adapter .` there.",
            "If the app means a published package instead, install that package in raftkit's environment",
        ]
    )
