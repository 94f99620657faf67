"""``raftkit new``: a folder to start from."""

import shlex
import shutil
from pathlib import Path
from typing import Annotated

import typer

from raftkit.report.terminal import print_text


def new(
    folder: Annotated[Path, typer.Argument(metavar="DIR", help="The new folder.")],
    go: Annotated[
        bool, typer.Option("--go", help="Instead of a Python file, make a Go module with the lab's packages.")
    ] = False,
    adapter: Annotated[
        bool,
        typer.Option("--adapter", help="Make an adapter for a Raft that you already have. It runs as it is."),
    ] = False,
) -> None:
    """Make a folder with an unfinished Raft, for you to complete, or with an adapter for your own Raft."""
    if folder.exists() and (not folder.is_dir() or any(folder.iterdir())):
        raise typer.BadParameter(
            f"{folder} already exists, and raftkit does not overwrite it", param_hint="DIR"
        )
    try:
        if adapter:
            _copy_skeleton("skeleton_adapter_go" if go else "skeleton_adapter", folder)
        elif go:
            _copy_go(folder)
        else:
            _copy_skeleton("skeleton", folder)
    except OSError as error:
        raise typer.BadParameter(f"{folder} cannot be made: {error.strerror}", param_hint="DIR") from None
    print_text(f"made {folder}/")
    for path in sorted(folder.rglob("*")):
        if path.is_file():
            print_text(f"  {path.relative_to(folder)}")
    if adapter:
        print_text("next:")
        print_text(f"  raftkit test --profile library --impl {shlex.quote(str(folder))}")
        print_text(f"  then put your Raft in place of the stand-in, as raft.{'go' if go else 'py'} explains")
        return
    first = f"raftkit test {'3A' if go else '2A'} --impl {shlex.quote(str(folder))}"
    print_text("next:")
    print_text(f"  {first}   see the first tests fail, and why")
    print_text(f"  {'raftkit suites':<{len(first)}}   see what is tested")


def _copy_skeleton(name: str, folder: Path) -> None:
    from raftkit.paths import impls_dir

    ignored = shutil.ignore_patterns("__pycache__", "*.pyc")
    shutil.copytree(impls_dir() / name, folder, dirs_exist_ok=True, ignore=ignored)


def _copy_go(folder: Path) -> None:
    """The lab's module in the course's layout of 2026, with a skeleton in the place of its Raft."""
    from raftkit.paths import impls_dir

    source = folder / "src"
    solutions = shutil.ignore_patterns("raft1", "kv*", "service.go")
    shutil.copytree(impls_dir() / "go" / "2025" / "src", source, ignore=solutions)
    shutil.copytree(impls_dir() / "skeleton_go", source / "raft1")
