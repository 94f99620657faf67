"""Runs the servers of the 2026 tester in the test's own process, so that one virtual clock covers them all.

That tester starts each server with ``os/exec``, and calls it through its package ``sockrpc``. The build sees
raftkit's files in the place of both (``source/``), and links each server's ``main`` into the test program.
"""

import re
from pathlib import Path

from raftkit.worlds.go import Replacements

SOURCE = Path(__file__).with_name("source")
_TESTER = "tester1"
_SOCKETS = f"{_TESTER}/sockrpc"
_PACKAGE_CLAUSE = re.compile(r"^package\s+(\w+)", re.MULTILINE)


def fits_one_process(root: Path) -> bool:
    """Whether the tester of a module calls its servers in the way that raftkit can replace."""
    return (root / _SOCKETS).is_dir()


def put_in_one_process(
    seen: Replacements, root: Path, module: str, package: Path, daemons: list[Path]
) -> None:
    """Let the build see a tester whose servers are goroutines.

    Args:
        seen: What the build sees.
        package: The folder with the tests.
        daemons: The source files of the programs that the tester starts.
    """
    exec_path = f'"{module}/raftkit_exec"'
    seen.put(root / "raftkit_exec" / "exec.go", (SOURCE / "exec.go").read_text("utf-8"))
    for file in sorted((root / _TESTER).glob("*.go")):
        if '"os/exec"' in (text := seen.read(file)):
            seen.put(file, text.replace('"os/exec"', exec_path))

    for file in (root / _SOCKETS).glob("*.go"):
        seen.hide(file)
    sockets = (SOURCE / "sockrpc.go").read_text("utf-8").replace("RAFTKIT_MODULE", module)
    seen.put(root / _SOCKETS / "raftkit.go", sockets)

    for daemon in daemons:
        # A package main cannot be imported. The line directive keeps the file's own name in stacks.
        program = _PACKAGE_CLAUSE.sub(f"package daemon; import {exec_path}", seen.read(daemon), count=1)
        registration = f'func init() {{ exec.Programs["{daemon.stem}"] = main }}'
        text = f"//line {daemon}:1\n{program}\n{registration}\n"
        seen.put(root / "raftkit_daemons" / daemon.stem / "main.go", text)
    imports = "".join(f'import _ "{module}/raftkit_daemons/{daemon.stem}"\n' for daemon in daemons)
    # Only an external test package may import a program that imports the package under test.
    seen.put(package / "raftkit_daemons_test.go", f"package {_name_of(seen, package)}_test\n\n{imports}")


def _name_of(seen: Replacements, package: Path) -> str:
    clauses = (_PACKAGE_CLAUSE.search(seen.read(file)) for file in sorted(package.glob("*_test.go")))
    return next((clause[1].removesuffix("_test") for clause in clauses if clause), package.name)
