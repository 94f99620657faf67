"""Runs the servers of the 2026 tester in the test's own process, so that one virtual clock covers them all.

That tester starts each server with ``os/exec``, and calls it through its package ``sockrpc``. The build sees
raftkit's files in the place of both (``source/``), and links each server's ``main`` into the test program.

A killed server never runs again, and a panic ends the test.
"""

from pathlib import Path

from raftkit.course.editions import folders_of
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import GoReader, source_files
from raftkit.worlds.go import Replacements

SOURCE = Path(__file__).with_name("source")


def sockets_of(root: Path) -> Path | None:
    """Find the package by which a module's tester calls its servers. Without it, raftkit cannot replace the calls."""
    return next((root / name for name in folders_of("sockrpc") if (root / name).is_dir()), None)


def put_in_one_process(
    seen: Replacements, reader: GoReader, root: Path, module: str, package: Path, daemons: list[Path]
) -> None:
    """Let the build see a tester whose servers are goroutines.

    Args:
        seen: What the build sees.
        package: The folder with the tests.
        daemons: The source files of the programs that the tester starts.
    """
    sockrpc = sockets_of(root) or root / folders_of("sockrpc")[-1]
    exec_path = f'"{module}/raftkit_exec"'
    seen.put(root / "raftkit_exec" / "exec.go", (SOURCE / "exec.go").read_text("utf-8"))
    for file in source_files(sockrpc.parent):
        if '"os/exec"' in (text := seen.read(file)):
            seen.put(file, text.replace('"os/exec"', exec_path))

    for file in sockrpc.glob("*.go"):
        seen.hide(file)
    sockets = (SOURCE / "sockrpc.go").read_text("utf-8").replace("RAFTKIT_MODULE", module)
    seen.put(sockrpc / "raftkit.go", sockets)

    for daemon in daemons:
        seen.put(
            root / "raftkit_daemons" / daemon.stem / "main.go", _as_package(reader.file(daemon), exec_path)
        )
    imports = "".join(f'import _ "{module}/raftkit_daemons/{daemon.stem}"\n' for daemon in daemons)
    clauses = (file.clause for file in reader.test_files(package))
    name = next((clause.value.removesuffix("_test") for clause in clauses if clause), package.name)
    # Only an external test package may import a program that imports the package under test.
    seen.put(package / "raftkit_daemons_test.go", f"package {name}_test\n\n{imports}")


def _as_package(daemon: GoFile, exec_path: str) -> str:
    """Return a server's program as a package that registers its ``main``: a package main cannot be imported.

    The course builds the program by the name of its file, and Go then ignores constraints such as
    ``//go:build ignore``. So the comments before the package clause are left out. The line directive keeps the file's
    own name in stacks.
    """
    edits = []
    if (clause := daemon.clause) is not None:
        renamed = f"package daemon; import raftkit_exec {exec_path}"
        edits = [daemon.blanked((0, clause.start)), (clause.start, clause.end, renamed)]
    registration = f'func init() {{ raftkit_exec.Programs["{daemon.path.stem}"] = main }}'
    return f"//line {daemon.path}:1\n{daemon.edited(edits)}\n{registration}\n"
