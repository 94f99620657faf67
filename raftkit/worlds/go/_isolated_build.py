"""The steps of a build that run in the sandbox, and what the sandbox may see of a lab.

Go needs a cache in which it can write, and believes what it finds there. So each isolated build has its own cache,
which ends with the build. It begins with copies of the standard library's packages, which are compiled only once.
"""

import base64
import os
import re
import resource
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

from raftkit.contract import BUILT
from raftkit.course.go.command import go_command
from raftkit.course.go.text import LARGEST_BYTES
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.go._go_command import FEWER_COLLECTIONS, OBJECTS
from raftkit.worlds.go._isolated_process import RESERVED_BYTES
from raftkit.worlds.go._machine_check import check_machine
from raftkit.worlds.go._modules import RequiredModule
from raftkit.worlds.go._toolchain import FIXED_SETTINGS, Toolchain
from raftkit.worlds.sandbox import (
    FOLDER_FILES,
    Command,
    SpawnRequest,
    die_with_parent,
    folder_use,
    run_command,
)

STEP_CORES = 2
STEP_CPU_SECONDS = 120
STEP_BYTES = 1 << 30
"""What one process of a build may use. A lab needs a few seconds and about a tenth of this memory."""
FILE_BYTES = 256 << 20
FOLDER_BYTES = 1 << 30
ACTION_PREFIX = "{{printf `%.20s` .BuildID}}"
"""For ``go list -export``: a build ID begins with 15 bytes of the name of its cache entry, in base64."""
_PACKAGE = re.compile(r"[a-z][a-z0-9]*(?:/[a-z0-9]+)*")  # math/rand/v2; never an option or a pattern
_OF_TESTS = "testing/internal/testdeps"  # the main function that Go writes for tests imports it


def refuse_outside_files(root: Path) -> None:
    """Refuse a lab with links out of its module: raftkit reads some of a lab's files before the sandbox does.

    Raises:
        ContractError: A source file is such a link.
    """
    for file in root.rglob("*"):
        is_source = file.suffix in BUILT or file.name in ("go.mod", "go.work")
        if is_source and file.is_symlink() and not is_inside(file, root):
            raise _outside(root, file, f"a link {file.relative_to(root)} that points outside {root.name}/")


def refuse_outside_modules(modules: list[RequiredModule], root: Path, cache: Path) -> None:
    """Refuse a lab that needs a module which is neither inside it nor in Go's cache.

    Raises:
        ContractError: It does.
    """
    for module in modules:
        if not (module.is_in(cache) or is_inside(module.folder, root)):
            raise _outside(root, root / "go.mod", f"the module {module.path} is not in {root.name}/")


def is_inside(path: Path, folder: Path) -> bool:
    """Whether a path leads into a folder, with all links followed."""
    return Path(os.path.realpath(path)).is_relative_to(folder.resolve())


def _outside(root: Path, file: Path, found: str) -> ContractError:
    return ContractError(
        "an isolated Go lab cannot use files outside its module",
        where=str(file),
        found=found,
        wanted=f"all source files in {root.name}/ or in Go's module cache",
        advice=f"copy the files into the module, or run {go_command('mod vendor')}",
    )


def run_go_isolated(
    toolchain: Toolchain,
    arguments: Sequence[str],
    root: Path,
    folder: Path,
    seconds: float,
    reads: Sequence[Path] = (),
    more: dict[str, str] | None = None,
) -> tuple[int, str, str]:
    """Run ``go`` in a lab's module; it writes only in ``folder``. Return its exit code, stderr and stdout.

    Args:
        reads: The folders that it may read besides the module and Go.
        more: Environment variables.
    """
    settings = FIXED_SETTINGS | {
        **FEWER_COLLECTIONS,
        "GOROOT": str(toolchain.root),  # without /proc, Go cannot find itself
        "GOCACHE": str(folder / OBJECTS),
        "GOMODCACHE": str(folder / "modules"),
        "GOTMPDIR": str(folder),
        "TMPDIR": str(folder),
        "PWD": str(root),
        "HOME": "",  # then Go keeps no telemetry
        "GOMAXPROCS": str(STEP_CORES),  # also the number of compilers at a time, and so the memory of all
        "GODEBUG": "asyncpreemptoff=1",  # the compilers may send no signals
    }
    # Debian's GOROOT consists of links.
    tools = [
        str(path.resolve())
        for path in (toolchain.root, *toolchain.root.iterdir(), *toolchain.root.glob("pkg/*"))
    ]
    order = SpawnRequest(
        path=str((toolchain.root / "bin" / "go").resolve()),
        roots=[str(root)],
        cwd=str(root),
        hidden=[str(impls_dir()), os.path.abspath(".raftkit")],
        memory_bytes=RESERVED_BYTES + STEP_BYTES,
        cpu_seconds=STEP_CPU_SECONDS,
        tools=[*tools, *(str(path) for path in reads if path.is_dir())],
        command=Command(list(arguments), settings | (more or {}), str(folder), FILE_BYTES, is_build=True),
    )
    return _run_step(order, b"", seconds, folder)


def _run_step(order: SpawnRequest, given: bytes, seconds: float, folder: Path) -> tuple[int, str, str]:
    """Run a step of a build in the sandbox; return its exit code, stderr and stdout.

    Raises:
        MachineFault: The machine has made it fail.
    """
    began = time.monotonic()
    code, said, printed = run_command(order, given=given, seconds=seconds, folder_bytes=FOLDER_BYTES)
    if code:
        spent, (files, size) = time.monotonic() - began, folder_use(str(folder))
        may_be_late = spent >= seconds or spent * STEP_CORES >= order.cpu_seconds
        is_too_large = files > FOLDER_FILES or size > FOLDER_BYTES
        check_machine(code, said, folder, is_isolated=True, may_be_over_limit=may_be_late or is_too_large)
    return code, said, printed


def run_helper(
    program: Path,
    arguments: Sequence[str],
    settings: dict[str, str],
    folder: Path,
    seconds: int,
    *,
    isolate: bool,
) -> tuple[int, str]:
    """Run a program of raftkit's that was built for virtual time; return its exit code and its stderr, untrusted."""
    seed = bytes(32)  # in virtual time a program begins by reading its seed
    if not isolate:
        code, said = _run_here([str(program), *arguments], seed, settings, folder, seconds)
        check_machine(code, said, folder)
        return code, said
    order = SpawnRequest(
        path=str(program.resolve()),
        roots=[],
        cwd=str(folder),
        hidden=[],
        memory_bytes=RESERVED_BYTES + STEP_BYTES,
        cpu_seconds=seconds,
        tools=[],
        command=Command(list(arguments), settings, str(folder), is_build=True),
    )
    return _run_step(order, seed, seconds, folder)[:2]


@own_work()
def _run_here(
    command: list[str], given: bytes, env: dict[str, str], cwd: Path, seconds: int
) -> tuple[int, str]:
    def limit() -> None:
        die_with_parent(signal.SIGKILL)
        resource.setrlimit(resource.RLIMIT_FSIZE, (FILE_BYTES, FILE_BYTES))

    with tempfile.TemporaryFile() as said, suppress(subprocess.TimeoutExpired):
        start = partial(subprocess.run, cwd=cwd, env=env, preexec_fn=limit, start_new_session=True)
        code = start(command, input=given, stdout=subprocess.DEVNULL, stderr=said, timeout=seconds).returncode
        said.seek(0)
        return code, said.read(LARGEST_BYTES).decode("utf-8", "replace")
    return 1, f"it took more than {seconds} s"


def standard_packages(names: Iterable[str], toolchain: Toolchain) -> list[str]:
    """Keep those of some untrusted names that are public packages of the standard library."""
    return sorted(
        name
        for name in set(names)
        if _PACKAGE.fullmatch(name)
        and (name == _OF_TESTS or {"cmd", "internal", "vendor", "testdata"}.isdisjoint(name.split("/")))
        and os.path.isdir(toolchain.root / "src" / name)
    )


@own_work()
def copy_objects(action_prefixes: Iterable[str], source: Path, target: Path) -> None:
    """Copy entries from one Go cache to another. Go compiles again whatever could not be copied.

    An entry is a file ``ACTION-a``, whose third word names the file ``OUTPUT-d``; see cmd/go/internal/cache/cache.go.
    """
    for prefix in action_prefixes:
        with suppress(OSError, ValueError, IndexError):
            action = base64.urlsafe_b64decode(prefix).hex()
            for entry in (source / action[:2]).glob(f"{action}*-a"):
                output = entry.read_text(encoding="ascii").split()[2]
                for name in (f"{output}-d", entry.name):
                    (target / name[:2]).mkdir(parents=True, exist_ok=True)
                    shutil.copyfile(source / name[:2] / name, target / name[:2] / name)
