"""Builds and runs raftkit's own programs that work on the syntax and types of a lab. They run none of its code.

One of them, ``source/inspector``, lets Go's type checker say what a submission does to the course's code.
"""

from collections.abc import Collection, Iterable
from enum import StrEnum
from pathlib import Path
from typing import TypeVar

import msgspec

from raftkit.course.go.syntax import GoFile
from raftkit.errors import ContractError
from raftkit.model import Clock, Limits
from raftkit.worlds.go._cache import BuildInputs, cached, own_source
from raftkit.worlds.go._flags import program_flags
from raftkit.worlds.go._go_command import build_folder, run_go
from raftkit.worlds.go._isolated_build import run_helper
from raftkit.worlds.go._modules import write_module
from raftkit.worlds.go._patched_stdlib import SOURCE, patch_for_clock
from raftkit.worlds.go._process import runtime_settings
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._shared_modules import driver_module, put_driver, recording_module
from raftkit.worlds.go._toolchain import Toolchain

HELPER_SECONDS = 60
TOOL_BASE = SOURCE / "tool" / "tool.go"
_OUTLINE = SOURCE / "reader" / "outline.go"
_T = TypeVar("_T")
Library = dict[Path, str]
"""The changed files of Go's standard library, where they are others than a world's."""


def build_helper(toolchain: Toolchain, name: str) -> Path:
    """Return a program of ``source/``, such as the reader. All labs share it, so no lab has a part in its build.

    Built like a world, it reuses the library that Go has compiled.
    """

    def make(folder: Path, built: Path) -> bytes:
        clock = Clock.VIRTUAL
        try:
            seen = empty_module(toolchain, clock, folder)
        except ContractError:  # `gotest --real` works with a release whose library is not known
            seen, clock = Replacements(folder), Clock.REAL
        put_helper(seen, folder / "module", name)
        command = build_command(toolchain, clock, seen.save(), folder / "module/go.mod", built, name)
        code, said = run_go(command, folder / "module")
        if code:
            raise ContractError(f"{toolchain.version} cannot build raftkit's {name}", found=said)
        return b""

    return cached(f"-{name}", (toolchain.version, own_source()), BuildInputs(), make)


def put_helper(seen: Replacements, module: Path, name: str) -> None:
    """Add the files of one of these programs to a module."""
    put_source(seen, module / name, name, "main")
    seen.put_files(module / name, [TOOL_BASE])
    if name == "rewriter":  # its sites have the same trees as the reader's outlines
        seen.put_files(module / name, [_OUTLINE])


def ask_helper(program: Path, request: object, answer: type[_T], *, isolate: bool) -> _T:
    """Let one of our own programs read or rewrite files.

    Raises:
        ContractError: It cannot read them.
    """
    with build_folder() as folder:
        given, result = folder / "request", folder / "result"
        given.write_bytes(msgspec.msgpack.encode(request))
        arguments, settings = [str(given), str(result)], runtime_settings(Clock.VIRTUAL, Limits())
        code, said = run_helper(program, arguments, settings, folder, HELPER_SECONDS, isolate=isolate)
        if code:
            raise ContractError(
                "raftkit cannot read this package",
                found=said[:2_000],
                wanted="a helper program that ends without an error",
            )
        return msgspec.msgpack.decode(result.read_bytes(), type=answer)


def put_source(
    seen: Replacements, folder: Path, source: str, name: str, shared: Collection[str] = ()
) -> None:
    """Add a folder of ``source/`` as a package, with MessagePack and the ``shared`` files of the world's driver."""
    seen.put_files(folder, (SOURCE / source).glob("*.go"))
    for each in ("msgpack.go", *shared):
        text = (SOURCE / "driver" / each).read_text(encoding="utf-8")
        seen.put(folder / each, text.replace("package driver", f"package {name}", 1))


def empty_module(
    toolchain: Toolchain, clock: Clock, folder: Path, library: Library | None = None
) -> Replacements:
    """Make a module without packages in ``folder / "module"``; return the library and the driver that it sees."""
    (folder / "module").mkdir()
    seen = Replacements(folder)
    write_module(seen, folder / "module", "raftkit", [driver_module(), recording_module()], folder / "module")
    put_driver(seen)
    if library is None:
        patch_for_clock(seen, toolchain, clock)
    for path, text in (library or {}).items():
        seen.put(path, text)
    return seen


def build_command(
    toolchain: Toolchain,
    clock: Clock,
    overlay: Path,
    mod: Path,
    built: Path,
    package: str,
    *more_flags: str,
    race: bool = False,
) -> list[str]:
    """Return the command that builds a package into a program."""
    flags = [*program_flags(toolchain, clock, race=race), "-overlay", str(overlay), "-modfile", str(mod)]
    return [toolchain.go, "build", *flags, *more_flags, "-o", str(built), f"./{package}"]


class FileRole(StrEnum):
    """Whose a file in a graded module is."""

    OWN = "own"  # the submission's
    GIVEN = "given"  # the course's, for labs to use: labrpc, the persister
    TESTER = "tester"  # the course's tests, and what checks a lab for them


def inspect_module(
    toolchain: Toolchain, root: Path, module: str, files: Iterable[tuple[GoFile, FileRole]], *, isolate: bool
) -> list[tuple[str, str, int]] | None:
    """Return what the submission's files do, each with a path in the module and a line. Go must build all the files.

    Return None if they need more time or memory than the inspector has.

    Raises:
        ContractError: The inspector cannot be built.
        MachineFault: The machine has stopped it.
    """
    rows = [
        (file.path.relative_to(root).as_posix().encode(errors="replace").decode(), file.text, role)
        for file, role in files
    ]
    program = build_helper(toolchain, "inspector")
    request = {"module": module, "files": rows}
    try:
        return ask_helper(program, request, list[tuple[str, str, int]], isolate=isolate)
    except ContractError:
        return None
