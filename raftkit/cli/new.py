"""``raftkit new``: a folder to start from."""

import os
import shlex
from contextlib import chdir
from pathlib import Path
from typing import Annotated

import typer

from raftkit.commands import new_folder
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
    if adapter and not go and _has_files(folder):
        from raftkit.cli.app_adapter import add_adapter  # slow to import

        return add_adapter(folder)
    target = folder / "kv.py" if kv else folder
    if os.path.lexists(target) and (not target.is_dir() or _has_files(target)):
        raise typer.BadParameter(
            f"{target} already exists, and raftkit does not overwrite it", param_hint="DIR"
        )
    try:
        if kv:
            new_folder.write_service(target)
        elif tutorial and python:
            write_python_tutorial_lab(folder)
        elif tutorial:
            write_tutorial_lab(folder)
        elif adapter:
            new_folder.write_example_adapter(folder, go=go)
        elif go:
            new_folder.write_go_project(folder)
        else:
            new_folder.write_python_project(folder)
    except OSError as error:
        raise typer.BadParameter(f"{folder} cannot be made: {error.strerror}", param_hint="DIR") from None

    if kv:
        print_text(f"made {target}")
        print_text("next, see the first test fail, and why:")
        print_text(f"  raftkit test TestBasic3A --impl {shlex.quote(str(folder))}")
    elif tutorial:
        language, page = ("Python", "tutorial") if python else ("Go", "go-tutorial")
        print_text(f"made {folder}/, a {language} lab with one bug")
        _print_next_step("next:", folder, f"raftkit docs {page}")
    elif adapter:
        _print_files(folder)
        _print_next_step("next:", folder, "raftkit test")
        print_text(f"then replace the example Raft with yours, as raft.{'go' if go else 'py'} explains")
    else:
        _print_files(folder)
        first_part = "3A" if go else "2A"
        _print_next_step("next, see why the first tests fail:", folder, f"raftkit test {first_part}")
        print_text("to test on GitHub, fill in RAFTKIT_URL in .github/workflows/test.yml")
    return Exit.PASSED


def _has_files(folder: Path) -> bool:
    """Whether this is a folder with something in it. A fresh clone of an empty repository counts as empty."""
    return folder.is_dir() and any(entry.name != ".git" for entry in folder.iterdir())


def _print_files(folder: Path) -> None:
    print_text(f"made {folder}/")
    for path in sorted(folder.rglob("*")):
        name = path.relative_to(folder)
        if path.is_file() and name.parts[0] != ".git":
            print_text(f"  {name}")


def _print_next_step(heading: str, folder: Path, command: str) -> None:
    print_text(heading)
    if not folder.samefile("."):
        print_text(f"  cd {shlex.quote(str(folder))}")
    # If raftkit is not on PATH, the command is printed with its path, which must be valid after the `cd`.
    with chdir(folder):
        print_text(f"  {command}")
