"""The default implementation: the one in the current folder, or in the project around it.

Files are only read for this, never imported. If there are several implementations, they are listed and
nothing runs, because it is unclear which one is meant.
"""

import os
import re
import shlex
from pathlib import Path

from raftkit.contract._app_source import is_app_adapter
from raftkit.contract._go_lab import go_labs, go_service, refuse_go_without_raft, usual_go_labs
from raftkit.contract._other_raft import app_without_adapter, refuse_other_raft, refuse_second_raft
from raftkit.contract._raft_class import (
    defines_raft,
    defines_service,
    is_test,
    modules_imported_by,
    program_in,
    walk,
)
from raftkit.course.go.text import read_text
from raftkit.course.import_statements import read_imports
from raftkit.errors import ContractError
from raftkit.support.project import project_tops

OWN_FILE = "raft.py"
"""An implementation in a folder has this name."""
SERVICE_FILE = "kv.py"
"""A key/value service in a folder has this name."""
REFERENCE = "reference"
"""The name in ``impls/`` of what is tested where there is nothing else."""
_SHOWN = 8
_TESTS = frozenset({"test", "tests"})


def implementations_in(folder: Path) -> list[Path]:
    """Find the implementations in a folder, or else below it: Python files, Go labs, or a program.

    ``raft.py`` stands for all Python files beside it. Scripts and tests are no implementations, and a file that
    another one imports is a part of that one.
    """
    if found := python_rafts_in(folder):
        return [*found, *usual_go_labs(folder)]
    if not usual_go_labs(folder) and (program := program_in(folder)) is not None:
        return [program]
    return go_labs(folder) or _python_below(folder)


def services_in(folder: Path) -> list[Path]:
    """Find the key/value services in a folder, or else in the folders directly in it; in Go, the package itself."""
    if (found := go_service(folder)) is not None:
        return [found[0]]
    if defines_service(folder / SERVICE_FILE):
        return [folder / SERVICE_FILE]
    own = [file for file in sorted(folder.glob("*.py")) if not is_test(file) and defines_service(file)]
    return own or [file for file in sorted(folder.glob(f"[!.]*/{SERVICE_FILE}")) if defines_service(file)]


def python_rafts_in(folder: Path) -> list[Path]:
    """Find the Python implementations in a folder itself."""
    if adapters := _app_adapters(folder):
        return adapters  # all else is the app, even a raft.py
    own = folder / OWN_FILE
    if os.path.isfile(own) and (not usual_go_labs(folder) or defines_raft(own)):
        return [own]
    return _python_files(folder)


def _app_adapters(folder: Path) -> list[Path]:
    return [file for file in sorted(folder.glob("*.py")) if not is_test(file) and is_app_adapter(file)]


def _python_files(folder: Path) -> list[Path]:
    files = [file for file in sorted(folder.glob("*.py")) if not is_test(file) and defines_raft(file)]
    wanted = {file: modules_imported_by(file) - {file.stem} for file in files}
    return [file for file in files if not any(file.stem in names for names in wanted.values())] or files


def default_implementation(cwd: Path | None = None, *, service: bool = False) -> str:
    """Find what is tested when nothing is named, as one would name it: a Raft here or in the project, or the reference.

    Python in the current folder, in the folders directly in it (``raftkit new`` makes one), or in the packages of
    ``src`` comes before anything that lies deeper. A key/value service is taken if there is no Raft, or if ``service``
    asks for one; pass ``service`` to ``locate``, too.

    Raises:
        ContractError: There are several, or the folder has a Raft or Go code that raftkit cannot run.
    """
    here = (cwd or Path.cwd()).resolve()
    tops = list(project_tops(here))
    # Among a project's tests, a Raft is more likely a mock than the one that the user means.
    start = here
    if tops and not _TESTS.isdisjoint(here.relative_to(tops[0]).parts) and rafts_near(tops[0]):
        start = tops[0]

    for folder in dict.fromkeys([start, *tops]):
        found = services_in(folder) if service else []
        found = found or rafts_near(folder) or services_in(folder)
        if not found:
            if folder in tops:
                refuse_unfit_code(folder)
            continue
        if folder != start and not _is_part_of(here, found[0]):
            refuse_second_raft(here)
        if len(found) > 1:
            raise several_implementations(folder, found, here)
        return _name(found[0], here)

    if here not in tops:
        refuse_unfit_code(here)
    return REFERENCE


def _is_part_of(folder: Path, raft: Path) -> bool:
    """Whether a folder is a Raft's own, or within a package beside it that the Raft imports."""
    if not folder.is_relative_to(raft.parent):
        return False
    if folder == raft.parent:
        return True
    package = folder.relative_to(raft.parent).parts[0]
    return any(package in imported.parts for imported in read_imports(read_text(raft)))


def rafts_near(here: Path) -> list[Path]:
    """Find the Rafts that a user in this folder may mean. A grading searches a submission in the same way."""
    found = python_rafts_in(here)
    if here / OWN_FILE not in found and not any(map(is_app_adapter, found)):
        found += [file for file in sorted(here.glob(f"[!.]*/{OWN_FILE}")) if defines_raft(file)]
    found = found or _python_below(here / "src")
    return [*found, *usual_go_labs(here)] if found else implementations_in(here)


def refuse_unfit_code(folder: Path) -> None:
    """Refuse a folder without an implementation, if the user probably takes its code for one.

    Raises:
        ContractError: The code looks like a Raft, or is in Go.
    """
    refuse_go_without_raft(folder)
    refuse_other_raft(folder)


def title_of(named: str) -> str:
    """Name the implementation in a verdict, so that the user does not mistake the reference for their code."""
    return "the reference, not your code" if named == REFERENCE else shown_name(named)


def shown_name(named: str) -> str:
    """Return a name as it is, but ``lab3/`` for ``.``, which looks like a stray full stop in a line."""
    return f"{Path.cwd().name}/" if named == "." else named


def several_implementations(folder: Path, found: list[Path], cwd: Path) -> ContractError:
    """Refuse to choose between those that were found in a folder."""
    if all(path.suffix == ".py" for path in found) and (refusal := app_without_adapter(folder)):
        return refusal
    names = [_name(path, cwd) for path in found]
    more = [f"and {len(names) - _SHOWN} others"] if len(names) > _SHOWN else []
    return ContractError(
        f"there are several implementations in {folder.name}/",
        where=str(folder),
        found=", ".join([*names[:_SHOWN], *more]),
        wanted="the name of one of them",
        advice=f"--impl {shlex.quote(_latest(names))}",
    )


def _latest(names: list[str]) -> str:
    """Of copies that differ only in numbers, as ``week9`` and ``week10``, the last; else the first name."""
    copies = [name for name in names if re.split(r"\d+", name) == re.split(r"\d+", names[0])]
    return max(copies, key=lambda name: [*map(int, re.findall(r"\d+", name))])


def _python_below(top: Path) -> list[Path]:
    """Find Python implementations at any depth; each hides those in the folders below it."""
    found: list[Path] = []
    for folder, _ in walk(top):
        is_hidden = any(folder.is_relative_to(file.parent) for file in found)
        if not is_hidden and _TESTS.isdisjoint(folder.relative_to(top).parts):
            own = [folder / OWN_FILE] if defines_raft(folder / OWN_FILE) else []
            found += _app_adapters(folder) or own or _python_files(folder)
    return found


def _name(file: Path, here: Path) -> str:
    """An implementation as one would type it here: by its folder where that is enough."""
    is_enough = not here.is_relative_to(file.parent) and (file.suffix == ".go" or file.name == OWN_FILE)
    return os.path.relpath(file.parent if is_enough else file, here)
