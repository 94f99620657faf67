"""Lets Go's type checker say what a submission does to the course's code: ``source/inspector``."""

from collections.abc import Iterable
from enum import StrEnum
from pathlib import Path

from raftkit.course.go.syntax import GoFile
from raftkit.errors import ContractError
from raftkit.worlds.go._helpers import ask_helper, build_helper
from raftkit.worlds.go._toolchain import Toolchain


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
