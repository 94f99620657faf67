"""``raftkit new``: a folder to start from."""

import os
import shlex
import shutil
from pathlib import Path
from typing import TYPE_CHECKING, Annotated

import typer

from raftkit.commands.tutorial import write_tutorial_lab
from raftkit.report.screen.terminal import print_text
from raftkit.support.text import sanitize_line

if TYPE_CHECKING:
    from raftkit.commands.new_app_adapter import TrialOutcome

_GO_SERVICE = (
    "a service in Go begins with the course's package kvraft or kvraft1: run `raftkit test` in that folder"
)
_SERVICE_ON_ADAPTER = "run `raftkit new --adapter DIR` first, and then `raftkit new --kv DIR`"


def new(
    folder: Annotated[
        Path, typer.Argument(metavar="DIR", help="The new folder; with --adapter, it may be your project.")
    ],
    go: Annotated[
        bool, typer.Option("--go", help="Instead of a Python file, make a Go module with the lab's packages.")
    ] = False,
    adapter: Annotated[
        bool,
        typer.Option(
            "--adapter",
            help="Make an adapter, which connects a Raft that you already have to raftkit. In a Python project with "
            "sockets, gRPC or HTTP, that is one file, and raftkit runs the project to try it. A new folder gets "
            "a small example Raft, too.",
        ),
    ] = False,
    kv: Annotated[
        bool,
        typer.Option(
            "--kv",
            help="Make an unfinished key/value service in Python. DIR can be the folder that already contains your "
            "Raft.",
        ),
    ] = False,
    tutorial: Annotated[
        bool,
        typer.Option(
            "--tutorial", help="Make the lab for the tutorial: a complete Go lab with a flaky test."
        ),
    ] = False,
) -> None:
    """Make a folder with an unfinished Raft, for you to complete, or with an adapter for your own Raft."""
    if kv and (go or adapter):
        raise typer.BadParameter(_GO_SERVICE if go else _SERVICE_ON_ADAPTER, param_hint="--kv")
    if tutorial and (kv or adapter):
        raise typer.BadParameter("it cannot be combined with --kv or --adapter", param_hint="--tutorial")
    if adapter and not go and folder.is_dir() and any(folder.iterdir()):
        _add_adapter(folder)
        return
    target = folder / "kv.py" if kv else folder
    if os.path.lexists(target) and (not target.is_dir() or any(target.iterdir())):
        raise typer.BadParameter(
            f"{target} already exists, and raftkit does not overwrite it", param_hint="DIR"
        )
    try:
        if kv:
            _copy_service(target)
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
        print_text(f"made {folder}/, a Go lab with one bug")
        print_text("next:")
        print_text(f"  cd {shlex.quote(str(folder))}")
        print_text("  raftkit docs tutorial")
    else:
        _print_next_steps(folder, target, go=go, adapter=adapter, kv=kv)


def _add_adapter(project: Path) -> None:
    """Write one file into a project that exists."""
    from raftkit.commands.new_app_adapter import AdapterTrial, adapter_for
    from raftkit.contract import APP_ADAPTER_FILE
    from raftkit.support.installing import install_command
    from raftkit.worlds.sandbox import Level, isolation_here

    file, made = project / APP_ADAPTER_FILE, adapter_for(project.resolve())
    if made is None:
        raise typer.BadParameter(
            f"{project} already exists, and has no Python that serves sockets, gRPC or HTTP. "
            "For another network, name a new folder, and see `raftkit docs library`",
            param_hint="DIR",
        )
    try:
        with file.open("x", encoding="utf-8") as opened:
            opened.write(made.drafts[0].text)
    except FileExistsError:
        raise typer.BadParameter(
            f"{file} already exists, and raftkit does not overwrite it", param_hint="DIR"
        ) from None
    except OSError as error:
        raise typer.BadParameter(f"{file} cannot be made: {error.strerror}", param_hint="DIR") from None
    print_text(f"made {file}, for a Raft with {' and '.join(made.transports)}")
    if made.missing:
        print_text("your Raft runs in raftkit's own environment, which lacks some of its imports:")
        print_text(f"  {install_command(made.missing)}")
    isolation = isolation_here()
    print_text(f"raftkit now runs the app{'' if isolation.warning else ', isolated,'} to try an election")
    if isolation.warning:
        print_text(isolation.warning)
    _print_trial(
        project,
        AdapterTrial(
            file.resolve(), made, isolate=isolation.level is not Level.NONE, on_draft=_print_draft
        ).run(),
    )


def _print_draft(number: int) -> None:
    if number > 1:
        print_text(f"  trying draft {number}; Ctrl-C keeps the best so far")


def _print_trial(project: Path, outcome: "TrialOutcome") -> None:
    from raftkit.commands.new_app_adapter import TrialStage

    draft, factor = outcome.draft, outcome.clock_factor
    if outcome.stage is TrialStage.PASSES:
        print_text(
            f"its servers have elected a leader{'' if draft.submit_note else ', and committed a command'}"
        )
    else:
        print_text(
            "the election fails, because of the guessed command line or a bug in the app:"
            if outcome.stage >= TrialStage.STARTS
            else "the trial fails:"
        )
        first, *rest = outcome.problem.split("\n")
        for line in (first, *rest[-4:]):
            print_text(f"  {sanitize_line(line)}")
    if draft.cluster_size:
        print_text(
            f"the adapter sets cluster_size = {draft.cluster_size}; remove that if the app can have other sizes"
        )
    if factor > 1:
        print_text(f"its timers are slow, so the tests need --clock-factor {factor}")
    if draft.start_note:
        print_text('next, correct what the adapter marks with "To do", and run:')
    else:
        print_text(
            'next, test elections; for more, see the "To do" in submit():' if draft.submit_note else "next:"
        )
    options = f" --clock-factor {factor}" * (factor > 1)
    options += "" if project.samefile(".") else f" --impl {shlex.quote(str(project))}"
    print_text(f"  raftkit test {'2A' if draft.submit_note else '2A 2B'} --profile library{options}")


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
        print_text(f"then put your Raft in place of the stand-in, as raft.{'go' if go else 'py'} explains")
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
