"""``raftkit doctor``: what is installed, what is missing for which feature, and how to get it."""

import importlib.util
import os
import platform
import shlex
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum
from importlib import metadata
from pathlib import Path

from raftkit.report.screen.terminal import print_text
from raftkit.support.exit_codes import Exit

OLDEST_PYTHON = (3, 11)
BUILD_BYTES = 256 << 20
"""An isolated build of a Go lab needs about half of this while it runs."""
_USE_LINUX = (
    "If a Go lab does not run, use Linux. Run this in your clone of raftkit, and replace ~/6.5840 with "
    "your lab's folder:"
)
CONTAINER_COMMAND = """\
docker run --rm -it -v "$PWD":/raftkit:ro -v ~/6.5840:/lab \\
  -v raftkit-cache:/root/.cache -w /lab python:3.13 \\
  sh -c "pip install '/raftkit[go]' && raftkit test --impl ."\
"""


class DoctorStatus(StrEnum):
    """How a thing stands."""

    OK = "ok"
    MISSING = "missing"  # a feature does without it
    UNTRIED = "untried"  # a feature should work, but has not been run on this system
    BROKEN = "BROKEN"  # raftkit does not work


@dataclass(frozen=True, slots=True)
class DoctorLine:
    """One line of the report."""

    what: str
    state: DoctorStatus
    found: str
    cure: str = ""
    command: str = ""
    """A way out, printed as it is so that it can be pasted."""


def doctor() -> int:
    """Show what is installed, and how to install what is missing."""
    lines = [line for look in LOOKS for line in look()]
    width = max(len(line.what) for line in lines)
    for line in lines:
        print_text(f"{line.state:<8}{line.what:<{width}}  {line.found}".rstrip())
        if line.cure:
            print_text(f"{'':<8}{'':<{width}}  to fix this: {line.cure}")
    for line in lines:
        if line.command:
            print(f"\n{line.command}")  # not wrapped: a shell must be able to read it
    broken = [line.what for line in lines if line.state is DoctorStatus.BROKEN]
    print_text(f"\nBROKEN: {', '.join(broken)}" if broken else "\nraftkit works here.")
    return Exit.FAULT if broken else Exit.PASSED


def _python() -> list[DoctorLine]:
    version = platform.python_version()
    if sys.version_info < OLDEST_PYTHON:
        return [DoctorLine("Python", DoctorStatus.BROKEN, version, "install Python 3.11 or newer")]
    return [
        DoctorLine(
            "Python", DoctorStatus.OK, f"{version} ({platform.python_implementation()}, {python_build()})"
        )
    ]


def python_build() -> str:
    """How Python was built: without optimisation, tests take about a seventh longer."""
    is_optimised = "--enable-optimizations" in (sysconfig.get_config_var("CONFIG_ARGS") or "")
    return f"built {'with' if is_optimised else 'without'} optimisation"


def _packages() -> list[DoctorLine]:
    """The distributions that raftkit needs, as its own metadata names them."""
    try:
        requirements = metadata.requires("raftkit-lab") or []
    except metadata.PackageNotFoundError:
        where = "raftkit runs from a source folder, so its dependencies are not checked"
        return [
            DoctorLine(
                "packages", DoctorStatus.MISSING, where, "in a checkout, run `make lab` or `pip install .`"
            )
        ]
    lines = []
    for requirement in requirements:
        if "extra ==" in requirement or ("sys_platform !=" in requirement and sys.platform in requirement):
            continue
        name = requirement.split(";")[0].strip()
        for mark in "<>=!~ ":
            name = name.split(mark)[0]
        try:
            lines.append(DoctorLine(name, DoctorStatus.OK, metadata.version(name)))
        except metadata.PackageNotFoundError:
            lines.append(DoctorLine(name, DoctorStatus.BROKEN, "not installed", f"pip install {name}"))
    return lines


def _yaml() -> list[DoctorLine]:
    import yaml

    if yaml.__with_libyaml__:
        return [DoctorLine("libyaml", DoctorStatus.OK, "suites are read by fast C code")]
    return [
        DoctorLine(
            "libyaml",
            DoctorStatus.MISSING,
            "suites are read more slowly",
            "install a PyYAML wheel that has libyaml",
        )
    ]


def _data() -> list[DoctorLine]:
    from raftkit.suite import suites_dir
    from raftkit.support.paths import impls_dir

    return [
        _folder("suites", suites_dir(), "2A.yaml"),
        _folder("implementations", impls_dir(), "reference/raft.py"),
        _folder("skeleton", impls_dir(), "skeleton/raft.py"),
    ]


def _folder(what: str, folder: Path, needed: str) -> DoctorLine:
    if (folder / needed).is_file():
        return DoctorLine(what, DoctorStatus.OK, str(folder))
    return DoctorLine(what, DoctorStatus.BROKEN, f"{folder / needed} does not exist", "install raftkit again")


def _machine() -> list[DoctorLine]:
    from raftkit.sessions.batch.workers.cores_and_signals import cores, visible_cores

    usable, visible = cores(), visible_cores()
    count = f"{usable} of {visible} (CPU quota)" if usable < visible else str(usable)
    jobs = "one test runs at a time" if usable == 1 else f"up to {usable} tests run at the same time"
    return [DoctorLine("cores", DoctorStatus.OK, f"{count}, so {jobs} (-j changes this)")]


def _runs_folder() -> list[DoctorLine]:
    folder = Path(".raftkit")
    try:
        with tempfile.TemporaryFile(dir=folder if folder.is_dir() else Path.cwd()):
            pass
    except OSError as error:
        reason = f"{Path.cwd()} cannot be written: {error.strerror}"
        return [
            DoctorLine(
                "traces",
                DoctorStatus.MISSING,
                reason,
                "run raftkit in a folder in which you can write, or add --trace DIR",
            )
        ]
    return [DoctorLine("traces", DoctorStatus.OK, "the traces of failures are saved in .raftkit/runs/")]


def _work_folders() -> list[DoctorLine]:
    """Try the folders in which commands build and run programs."""
    from raftkit.worlds.go import cache

    return [
        _work_folder("temporary files", lambda: Path(tempfile.gettempdir()), "TMPDIR"),
        _work_folder("built programs", cache, "XDG_CACHE_HOME"),
    ]


def _work_folder(what: str, find: Callable[[], Path], variable: str) -> DoctorLine:
    """Write a small program into a folder, and run it. ``variable`` chooses another folder."""
    from raftkit.errors import MachineFault
    from raftkit.support.machine_faults import FREE_SPACE, fault_of, require_programs

    try:
        require_programs(folder := find(), variable)
        with tempfile.TemporaryDirectory(dir=folder) as place:
            (program := Path(place, "program")).write_text("#!/bin/sh\n")
            program.chmod(0o700)
            subprocess.run([program], check=True)
    except (MachineFault, OSError, subprocess.CalledProcessError) as error:
        fault = fault_of(error) or MachineFault(str(error), advice=f"set {variable} to another folder")
        return DoctorLine(what, DoctorStatus.BROKEN, fault.message, fault.advice)
    free = shutil.disk_usage(folder).free
    if free < BUILD_BYTES:
        found = f"{folder} has {free >> 20} MiB left, and building a Go lab may need {BUILD_BYTES >> 20} MiB"
        return DoctorLine(what, DoctorStatus.MISSING, found, FREE_SPACE)
    return DoctorLine(what, DoctorStatus.OK, f"{folder}, with {free / 2**30:.1f} GiB left")


def _memory() -> list[DoctorLine]:
    """Whether a test can have the memory that its limit allows."""
    from raftkit.model import Limits
    from raftkit.runner.judging.machine_check import lack_of_memory

    fault = lack_of_memory(Limits())
    return [DoctorLine("memory", DoctorStatus.MISSING, fault.message, fault.advice)] if fault else []


def _limits() -> list[DoctorLine]:
    """Whether the operating system says what a process uses, as Linux does in /proc."""
    from raftkit.support.processes.stats import sample_of

    if sample_of(os.getpid()) is not None:
        return []
    found = "--cpu-limit and --memory-limit have no effect, because this system has no /proc"
    return [DoctorLine("limits", DoctorStatus.MISSING, found, "use Linux")]


def _isolation() -> list[DoctorLine]:
    """What --isolate and grade need."""
    from raftkit.worlds.sandbox import isolation_here

    here = isolation_here()
    if here.holds:
        return [DoctorLine("--isolate", DoctorStatus.OK, "; ".join([here.level, *here.reasons]))]
    found = "; ".join(["refused, and grade needs --trust", *here.reasons])
    return [DoctorLine("--isolate", DoctorStatus.MISSING, found, "use Linux with namespaces or Landlock")]


def _dask() -> list[DoctorLine]:
    """What --dask needs."""
    try:
        return [DoctorLine("--dask", DoctorStatus.OK, f"distributed {metadata.version('distributed')}")]
    except metadata.PackageNotFoundError:
        return [
            DoctorLine(
                "--dask",
                DoctorStatus.MISSING,
                "tests can run only on this machine",
                "pip install distributed",
            )
        ]


def _go() -> list[DoctorLine]:
    """What Go labs need."""
    from raftkit.errors import ContractError, MachineFault
    from raftkit.worlds.go import check_toolchain, find_toolchain, toolchain_for, why_chosen

    root = _module_here()
    try:
        toolchain = toolchain_for(root) if root else find_toolchain()
        check_toolchain(toolchain)
    except ContractError as error:
        return [DoctorLine("Go labs", DoctorStatus.MISSING, error.message, error.advice or error.wanted)]
    except MachineFault as fault:
        return [DoctorLine("Go labs", DoctorStatus.BROKEN, fault.message, fault.advice)]
    chosen = f"{toolchain.version} ({toolchain.go}), because {why_chosen(toolchain, root)}"
    found = [DoctorLine("Go labs", DoctorStatus.OK, f"this lab gets {chosen}" if root else chosen)]
    found += [_delve()]
    if shutil.which("go") is None:
        where = "not on PATH; raftkit finds them, but your shell does not"
        command = f'For go and gofmt, run:\nexport PATH="$PATH":{shlex.quote(os.path.dirname(toolchain.go))}'
        found += [DoctorLine("go, gofmt", DoctorStatus.MISSING, where, command=command)]
    if sys.platform != "darwin":
        return found
    caveat = "Go labs build for macOS, but have never been run on a Mac"
    return [
        *found,
        DoctorLine("macOS", DoctorStatus.UNTRIED, caveat, command=_USE_LINUX + CONTAINER_COMMAND),
    ]


def _module_here() -> Path | None:
    """Return the Go module that the user is in. A search for labs, as tests make it, is too slow in a home folder."""
    here = Path.cwd()
    return next(
        (each for each in (here, here / "src", *here.parents) if os.path.isfile(each / "go.mod")), None
    )


def _delve() -> DoctorLine:
    from raftkit.worlds.go import find_toolchain
    from raftkit.worlds.go.delve import NoDelve, find_delve

    try:
        return DoctorLine("Go debugger", DoctorStatus.OK, str(find_delve(find_toolchain())))
    except NoDelve as error:
        command = f"To debug a Go lab, run:\n{error.advice}"
        return DoctorLine("Go debugger", DoctorStatus.MISSING, error.message, command=command)


def _developers() -> list[DoctorLine]:
    """What raftkit's own checks need. Only a checkout has them."""
    from raftkit.support.paths import suites_dir

    if not (suites_dir().parent / "Makefile").is_file():
        return []
    missing = [name for name in ("deno", "hypothesis", "jsonschema", "mypy", "ruff") if not _is_there(name)]
    if not missing:
        return [DoctorLine("make check", DoctorStatus.OK, "deno, hypothesis, jsonschema, mypy, ruff")]
    cure = shlex.join(["pip", "install", "-e", f"{suites_dir().parent}[dev]"])
    return [DoctorLine("make check", DoctorStatus.MISSING, f"not installed: {', '.join(missing)}", cure)]


def _is_there(name: str) -> bool:
    return importlib.util.find_spec(name) is not None or shutil.which(name) is not None


LOOKS: tuple[Callable[[], list[DoctorLine]], ...] = (
    _python,
    _packages,
    _yaml,
    _data,
    _machine,
    _memory,
    _runs_folder,
    _work_folders,
    _limits,
    _isolation,
    _dask,
    _go,
    _developers,
)
"""What is looked at, in this order; a new feature adds its own."""
