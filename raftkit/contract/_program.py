"""What counts as a program that speaks raftkit's protocol itself, whatever it is written in."""

import os
from pathlib import Path

from raftkit.contract._raft_class import defines_raft

OWN_NAME = "raft"
"""A program that stands for its folder is called so, with any suffix."""
_BEGINNINGS = (b"#!", b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
"""A script that names its interpreter, and what Linux and macOS run."""
_OTHERS = (".py", ".pyw", ".go")


def is_program(path: Path) -> bool:
    """Whether a file can be run as it is; Python and Go are looked at as what they are."""
    return (
        path.suffix not in _OTHERS
        and path.is_file()
        and os.access(path, os.X_OK)
        and _beginning(path).startswith(_BEGINNINGS)
        and not (path.suffix == "" and defines_raft(path))
    )


def could_be_program(path: Path) -> bool:
    """Whether a file is a script that only lacks the right to be run."""
    return path.is_file() and _beginning(path).startswith(b"#!")


def program_in(folder: Path) -> Path | None:
    """The program that a folder stands for."""
    found = [
        path for path in sorted(folder.glob(f"{OWN_NAME}*")) if path.stem == OWN_NAME and is_program(path)
    ]
    return found[0] if found else None


def program_files(program: Path) -> list[Path]:
    """The program, and what it may load from beside it: files of the same kind.

    A compiled program loads no such files. Beside ``a.out``, they would be logs such as ``nohup.out``.
    """
    may_load_files = program.suffix and could_be_program(program)
    beside = sorted(program.parent.glob(f"*{program.suffix}")) if may_load_files else []
    return [program, *(path for path in beside if path != program and path.is_file())]


def _beginning(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(4)
    except OSError:
        return b""
