"""``raftkit new``: a folder to start from."""

import os
import shlex
import shutil
from pathlib import Path
from typing import Annotated

import typer

from raftkit.commands.tutorial import write_python_tutorial_lab, write_tutorial_lab
from raftkit.report.screen.terminal import print_text
from raftkit.support.exit_codes import Exit

_GO_SERVICE = (
    "a service in Go needs the course's package kvraft or kvraft1: run `raftkit test` in that folder"
)
_SERVICE_ON_ADAPTER = "run `raftkit new --adapter DIR` first, and then `raftkit new --kv DIR`"


def new(
    folder: Annotated[
        Path, typer.Argument(metavar="DIR", help="The new folder; with --adapter, it may be your project.")
    ],
    go: Annotated[
        bool, typer.Option("--go", help="Instead of a Python file, make a Go module with the lab's packages.")
    ] = False,
    python: Annotated[
        bool, typer.Option("--python", help="Use Python. This is the default, except with --tutorial.")
    ] = False,
    adapter: Annotated[
        bool,
        typer.Option(
            "--adapter",
            help="Make an adapter: code that connects your existing Raft to raftkit. In a Python project that "
            "uses sockets, gRPC or HTTP, raftkit runs the Procfile (or drafts one) to generate the "
            "adapter. A new folder also gets a small example Raft.",
        ),
    ] = False,
    kv: Annotated[
        bool,
        typer.Option(
            "--kv",
            help="Make a skeleton of a key/value service in Python. DIR can be the folder of your Raft.",
        ),
    ] = False,
    tutorial: Annotated[
        bool,
        typer.Option(
            "--tutorial",
            help="Make the lab of a tutorial: a complete Raft with one bug. It is in Go unless you add --python.",
        ),
    ] = False,
) -> int:
    """Create a Raft skeleton for you to complete, or an adapter for an existing Raft."""
    if python and go:
        raise typer.BadParameter("it cannot be combined with --go", param_hint="--python")
    if kv and (go or adapter):
        raise typer.BadParameter(_GO_SERVICE if go else _SERVICE_ON_ADAPTER, param_hint="--kv")
    if tutorial and (kv or adapter):
        raise typer.BadParameter("it cannot be combined with --kv or --adapter", param_hint="--tutorial")
    if adapter and not go and folder.is_dir() and any(folder.iterdir()):
        from raftkit.cli.app_adapter import add_adapter  # slow to import

        return add_adapter(folder)
    target = folder / "kv.py" if kv else folder
    if os.path.lexists(target) and (not target.is_dir() or any(target.iterdir())):
        raise typer.BadParameter(
            f"{target} already exists, and raftkit does not overwrite it", param_hint="DIR"
        )
    try:
        if kv:
            _copy_service(target)
        elif tutorial and python:
            write_python_tutorial_lab(folder)
        elif tutorial:
            write_tutorial_lab(folder)
        elif adapter:
            _copy_skeleton("skeleton_adapter_go" if go else "skeleton_adapter", folder)
        elif go:
            _copy_go(folder)
        else:
            _copy_skeleton("skeleton", folder)
    except OSError as error:
        raise typer.BadParameter(f"{folder} cannot be made: {error.strerror}", param_hint="DIR") from None
    if tutorial:
        language, page = ("Python", "tutorial") if python else ("Go", "go-tutorial")
        print_text(f"made {folder}/, a {language} lab with one bug")
        print_text("next:")
        print_text(f"  cd {shlex.quote(str(folder))}")
        print_text(f"  raftkit docs {page}")
    else:
        _print_next_steps(folder, target, go=go, adapter=adapter, kv=kv)
    return Exit.PASSED


def _print_next_steps(folder: Path, target: Path, *, go: bool, adapter: bool, kv: bool) -> None:
    if kv:
        print_text(f"made {target}")
        print_text("next, see the first test fail, and why:")
        print_text(f"  raftkit test TestBasic3A --impl {shlex.quote(str(folder))}")
        return
    print_text(f"made {folder}/")
    for path in sorted(folder.rglob("*")):
        if path.is_file():
            print_text(f"  {path.relative_to(folder)}")
    if adapter:
        print_text("next:")
        print_text(f"  raftkit test --profile library --impl {shlex.quote(str(folder))}")
        print_text(f"then replace the example Raft with yours, as raft.{'go' if go else 'py'} explains")
        return
    print_text("next, see what is tested, and why the first tests fail:")
    print_text("  raftkit suites")
    print_text(f"  raftkit test {'3A' if go else '2A'} --impl {shlex.quote(str(folder))}")


def _copy_skeleton(name: str, folder: Path) -> None:
    from raftkit.support.paths import impls_dir

    ignored = shutil.ignore_patterns("__pycache__", "*.pyc")
    shutil.copytree(impls_dir() / name, folder, dirs_exist_ok=True, ignore=ignored)


def _copy_service(file: Path) -> None:
    from raftkit.support.paths import impls_dir

    file.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(impls_dir() / "skeleton_kv" / file.name, file)


def _copy_go(folder: Path) -> None:
    """The lab's module in the course's layout of 2026, with a skeleton in the place of its Raft."""
    from raftkit.support.paths import impls_dir

    source = folder / "src"
    solutions = shutil.ignore_patterns("raft1", "kv*", "service.go")
    shutil.copytree(impls_dir() / "go" / "2025" / "src", source, ignore=solutions)
    shutil.copytree(impls_dir() / "skeleton_go", source / "raft1")
