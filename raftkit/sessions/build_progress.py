"""Tells the user which Go builds their lab, and why they wait for the first build."""

import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from raftkit.contract import Location
from raftkit.errors import ContractError
from raftkit.model import RunMode
from raftkit.report.screen.terminal import open_screen, print_error


def go_lines(root: Path) -> list[tuple[str, str]]:
    """Name the Go of a module, below a report's first line. With another Go, a seed gives another run."""
    from raftkit.worlds.go import toolchain_for, why_chosen

    try:
        toolchain = toolchain_for(root)
    except ContractError:  # a build says so
        return []
    return [(f"using {toolchain.version}, because {why_chosen(toolchain, root)}", "dim")]


@contextmanager
def shown_build(root: Path, mode: RunMode) -> Iterator[None]:
    """Count the seconds of a build on the terminal. If it also compiles Go's library, say that first.

    Raises:
        ContractError: A tool is missing.
    """
    from raftkit.worlds.go import library_mark, require_c_compiler, toolchain_for

    toolchain, began = toolchain_for(root), time.monotonic()
    if mode.race:
        require_c_compiler(toolchain.go)
    if not (mark := library_mark(toolchain, mode)).exists():
        what = "Go's standard library" + " for the race detector" * mode.race
        print_error(f"building {what} first, which can take a minute; later builds are quick")
    with closing(open_screen()) as screen:
        screen.live(lambda: f"building with {toolchain.version}: {time.monotonic() - began:.0f} s")
        yield
    with suppress(OSError):
        mark.touch()


def make_first_build(location: Location, mode: RunMode) -> None:
    """Build a Go lab now if that takes long. Otherwise a runner child builds it, where the user sees nothing of it.

    Raises:
        ContractError: The race detector lacks a C compiler. The first test reports all other refusals.
    """
    if not location.language.is_package:
        return  # before the imports, which take a twentieth of a short test's time
    from raftkit.runner.setup.go_lab import warnings_in_go
    from raftkit.runner.setup.unsupported_tests import (
        refuse_mode,  # it imports the suites, which gotest does not need
    )
    from raftkit.worlds.go import build, library_mark, toolchain_for

    try:
        refuse_mode(location, mode, debugged=False)
        toolchain = toolchain_for(root := location.roots[0])
    except ContractError:
        return
    if not library_mark(toolchain, mode).exists():
        with shown_build(root, mode), suppress(ContractError):
            build(
                location,
                mode.clock,
                isolate=mode.isolate,
                race=mode.race,
                replace_persister=mode.replace_persister,
            )
            warnings_in_go(location, mode)  # the first time, vet reads all of Go's library
