"""Finds the user's Delve, and checks that it can read the programs of a release of Go."""

import os
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass

from raftkit.errors import RaftkitError
from raftkit.worlds.go._toolchain import Toolchain

ANSWER_SECONDS = 30
NEW_DEBUG_FORMATS = ((1, 22), (1, 24), (1, 25))
"""These releases of Go need at least their own Delve: the oldest that raftkit supports, new maps, and DWARF 5."""


class NoDelve(RaftkitError):
    """Delve is missing or too old. ``advice`` says how to get it."""

    def __init__(self, message: str, toolchain: Toolchain) -> None:
        go = "go" if shutil.which("go") == toolchain.go else shlex.quote(toolchain.go)
        self.message, self.advice = message, f"{go} install github.com/go-delve/delve/cmd/dlv@latest"
        super().__init__(f"{message}\n  try: {self.advice}")


@dataclass(frozen=True, slots=True)
class Delve:
    """A program ``dlv``. Its release 1.N is made for Go 1.N."""

    path: str
    release: tuple[int, int]

    def __str__(self) -> str:
        return f"Delve {self.release[0]}.{self.release[1]} ({self.path})"


def find_delve(toolchain: Toolchain) -> Delve:
    """Return the first Delve that is new enough: on PATH, or where ``go install`` and editors put it.

    Raises:
        NoDelve: There is none.
    """
    major, minor = toolchain.release
    oldest = max([(major, minor - 1), *(each for each in NEW_DEBUG_FORMATS if each <= toolchain.release)])
    problem = "Delve, Go's debugger, is not installed: there is no dlv on PATH or in Go's bin folder"
    for folder in (*os.get_exec_path(), *_bin_folders(toolchain)):
        if path := shutil.which("dlv", path=folder):
            version = re.search(r"Version: (\d+)\.(\d+)", _output_of(path, "version"))
            delve = Delve(path, (int(version[1]), int(version[2]))) if version else None
            if delve and delve.release >= oldest:
                return delve
            problem = f"{delve} is too old for {toolchain.version}" if delve else f"`{path} version` fails"
    raise NoDelve(problem, toolchain)


def _bin_folders(toolchain: Toolchain) -> list[str]:
    gobin, _, gopath = _output_of(toolchain.go, "env", "GOBIN", "GOPATH").partition("\n")
    return [gobin, *(os.path.join(each, "bin") for each in gopath.strip().split(os.pathsep) if each)]


def _output_of(*command: str) -> str:
    try:
        done = subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            env=os.environ | {"GOTOOLCHAIN": "local"},
            timeout=ANSWER_SECONDS,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return ""
    return os.fsdecode(done.stdout)
