"""The first syntax error of a submission, for a preview. Its files are parsed; nothing is built or run."""

import ast
import os
import resource
import subprocess
import warnings
from contextlib import suppress
from pathlib import Path

from raftkit.commands.grade.submissions.code_files import MOST_BYTES, code_files
from raftkit.commands.grade.submissions.submission import UnpackedSubmission, text_of
from raftkit.errors import ContractError
from raftkit.support.text import shorten
from raftkit.worlds.go import find_toolchain

GOFMT_SECONDS, GOFMT_BYTES = 10, 512 << 20
"""A lab needs a hundredth of each. But 200 KB of nested blocks would be indented with gigabytes of tabs."""
LONGEST_TEXT = 160


def first_syntax_error(one: UnpackedSubmission, *, with_service: bool) -> str:
    """Return it with its file and line; nothing if there is none, or if the files cannot be parsed here."""
    if not one.implementation or one.refused or one.unreadable:
        return ""
    folder = one.folder.resolve()
    files = [file for file in code_files(one, with_service=with_service) if file.stat().st_size <= MOST_BYTES]
    names = [file.relative_to(folder).as_posix() for file in files]
    found = (_of_go if one.implementation.endswith(".go") else _of_python)(folder, names)
    return found and shorten(text_of(found), LONGEST_TEXT)


def _of_python(folder: Path, names: list[str]) -> str:
    for name in names:
        with warnings.catch_warnings(action="ignore"), suppress(RecursionError, MemoryError):
            try:
                ast.parse((folder / name).read_bytes())
            except SyntaxError as error:
                return f"{name}:{error.lineno or 1}: {error.msg}"
            except ValueError as error:  # a null byte, before Python 3.11.4
                return f"{name}: {error}"
    return ""


def _of_go(folder: Path, names: list[str]) -> str:
    """gofmt reads only the files that it is given, and changes none without -w."""
    with suppress(ContractError, OSError, subprocess.TimeoutExpired):
        command = [str(find_toolchain().root / "bin" / "gofmt"), "-l", "--", *names]
        done = subprocess.run(
            command, cwd=folder, input=b"", capture_output=True, timeout=GOFMT_SECONDS, preexec_fn=_limit
        )
        line = os.fsdecode(done.stderr).partition("\n")[0]
        return line if line.startswith(tuple(names)) else ""
    return ""


def _limit() -> None:
    with suppress(ValueError):  # macOS refuses, and a lower limit stays
        resource.setrlimit(resource.RLIMIT_DATA, (GOFMT_BYTES, GOFMT_BYTES))
