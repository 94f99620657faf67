"""Runs Go's commands without isolation, with raftkit's settings and in raftkit's cache."""

import fcntl
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from shutil import which
from typing import IO, Any

from raftkit.errors import ContractError, MachineFault
from raftkit.support.machine_faults import require_programs
from raftkit.support.processes.group import lift_address_limit
from raftkit.support.processes.one_core import leave_core
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.go._machine_check import check_machine
from raftkit.worlds.go._toolchain import FIXED_SETTINGS, Toolchain, followed_settings, without_goroot
from raftkit.worlds.sandbox import die_with_parent

BUILD_SECONDS = 900.0
"""How long a build may take: the first builds Go's own library as well, on a machine that may be busy."""
LOCK_POLL_SECONDS = 0.02
FEWER_COLLECTIONS = {"GOGC": "1600", "GOMEMLIMIT": "512MiB"}
"""Go's tools then first collect at 64 MB, which a lab seldom needs, and the limit keeps large packages in bounds."""
OBJECTS = "objects"
"""The folder of Go's own cache."""
LAST_TRIM = "trim.txt"
"""In that folder: when Go last removed old packages, in seconds since 1970. See Trim in cmd/go/internal/cache."""
LONGEST_WORDS = 8_000
"""Characters of what the compiler says."""
# Without a compiler or the C library's headers, Go fails in `# runtime/cgo`. Or it says `-race is not supported on`.
_NO_RACE_DETECTOR = re.compile(
    r"^# runtime/(?:cgo|race)|^(?:go: )?-race |link: running \S+ failed", re.MULTILINE
)


def cache() -> Path:
    """The folder of what has been built; made when it is not there.

    Raises:
        MachineFault: It cannot be made, or no program may run from it.
    """
    base = os.environ.get("XDG_CACHE_HOME", "")
    if not os.path.isabs(base):  # the XDG specification says to ignore a relative path
        base = os.path.join(os.path.expanduser("~"), ".cache")
    folder = Path(base) / "raftkit" / "go"
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise MachineFault(
            f"raftkit cannot make its folder for built programs, {folder}: {error.strerror}",
            advice="set XDG_CACHE_HOME to another folder",
        ) from None
    require_programs(folder, "XDG_CACHE_HOME")
    return folder.resolve()  # the sandbox follows no links


@contextmanager
def build_folder() -> Iterator[Path]:
    """Yield an empty folder in the cache. If its process is killed, ``trim_cache`` finds it by its name."""
    with tempfile.TemporaryDirectory(prefix="build-", dir=cache(), ignore_cleanup_errors=True) as folder:
        yield Path(folder)


def replace_in_cache(file: Path, data: bytes) -> None:
    """Write a file at once. Unlike with ``AtomicFile``, several threads may write the same one."""
    temporary = file.with_name(f".{file.name}.{os.getpid()}.{threading.get_ident()}.tmp")
    temporary.write_bytes(data)
    os.replace(temporary, file)


@contextmanager
def locked(file: Path) -> Iterator[None]:
    """Wait until no other process builds the same lab. The lock ends with the process that holds it."""
    with file.open("w") as lock:
        with suppress(OSError):  # a file system without locks: at worst, the lab is built twice
            _wait_for_lock(lock)
        yield


@own_work()
def _wait_for_lock(lock: IO[str]) -> None:
    """Take a lock, or give up after the time of a build: its holder may have been suspended with Ctrl-Z."""
    deadline = time.monotonic() + BUILD_SECONDS
    while time.monotonic() < deadline:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        except BlockingIOError:
            time.sleep(LOCK_POLL_SECONDS)


def run_go(command: list[str], folder: Path, settings: dict[str, str] | None = None) -> tuple[int, str]:
    """Run a command of Go's that builds something; return its exit code and what it said, untrusted.

    Raises:
        ContractError: The command has ``-race``, and this machine cannot build the race detector.
        MachineFault: The machine has made it fail.
    """
    race = "-race" in command
    with_c = {"CGO_ENABLED": "1", "CC": require_c_compiler(command[0])} if race else {}
    with tempfile.TemporaryFile(dir=cache()) as words:
        code = _run(command, folder, (settings or {}) | with_c, words, words)
        said = _checked_words(code, words)
    if race and code and _NO_RACE_DETECTOR.search(said):
        raise _no_race_detector(command[0], said)
    return code, said


def _no_race_detector(go: str, found: str) -> ContractError:
    return ContractError(
        "this machine cannot build programs with Go's race detector",
        where=go,
        found=found,
        wanted="a C compiler, which Go's race detector needs",
        advice="install gcc or clang: `sudo apt install build-essential` on Debian and Ubuntu, "
        "`sudo dnf install gcc` on Fedora, `xcode-select --install` on macOS; or run without --race",
    )


def ask_go(command: list[str], folder: Path, settings: dict[str, str]) -> str:
    """Run a command of Go's that answers a question; return what it printed, without its complaints."""
    with tempfile.TemporaryFile(dir=cache()) as answer, tempfile.TemporaryFile(dir=cache()) as words:
        _checked_words(_run(command, folder, settings, answer, words), words)
        answer.seek(0)
        return os.fsdecode(answer.read())


def _checked_words(code: int, words: IO[bytes]) -> str:
    """Return what a command has said, unless the machine has made it fail."""
    words.seek(0)
    said = words.read(LONGEST_WORDS * 4).decode("utf-8", "replace").strip()[:LONGEST_WORDS]
    check_machine(code, said, cache())
    return said


def _run(command: list[str], folder: Path, settings: dict[str, str], out: IO[bytes], err: IO[bytes]) -> int:
    _put_off_trimming(cache() / OBJECTS)
    # Go believes PWD if that leads to the same folder. Through a symbolic link, no path of the overlay would match.
    environment = _environment() | followed_settings(command[0]) | {"PWD": str(folder)} | settings
    start = partial(subprocess.Popen, cwd=folder, env=environment, preexec_fn=_born, start_new_session=True)
    return _wait(start(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err))


def _put_off_trimming(objects: Path) -> None:
    """Tell Go that it has just trimmed raftkit's cache, which has a limit of its own.

    Once a day, Go would remove each package that has not been used for five days, such as the library for ``--race``.
    """
    with suppress(OSError):
        objects.mkdir(exist_ok=True)
        # Another command may be reading the file, and Go trims if it finds it empty.
        replace_in_cache(objects / LAST_TRIM, str(int(time.time())).encode())


def build_settings(toolchain: Toolchain) -> list[object]:
    """Return what can change a program besides its source: the release of Go, and variables such as ``GOAMD64``."""
    variables = [
        each for each in sorted(_environment().items()) if each[0].startswith("GO") or each[0] == "CC"
    ]
    return [
        toolchain.version,
        toolchain.root,
        toolchain.module_cache,
        toolchain.source_settings,
        variables,
        followed_settings(toolchain.go),
    ]


def object_cache() -> Path:
    """The folder in which Go keeps the packages that it has compiled."""
    return Path(_environment()["GOCACHE"])


@own_work()
def _wait(running: subprocess.Popen[Any]) -> int:
    try:
        return running.wait(BUILD_SECONDS)
    except subprocess.TimeoutExpired:
        raise MachineFault(
            f"the build did not end within {BUILD_SECONDS / 60:g} minutes",
            advice="run it again when the machine is less busy",
        ) from None
    finally:
        if running.poll() is None:
            os.killpg(running.pid, signal.SIGKILL)
            running.wait()


def _environment() -> dict[str, str]:
    """The user's, without what would change the build or fetch anything.

    A build runs no code of the lab's. It reads what the user may read: an assembly file can include any file.
    """
    kept = {name: value for name, value in without_goroot().items() if not name.startswith("CGO_")}
    return {
        "GOCACHE": str(cache() / OBJECTS),
        "GOTMPDIR": str(cache()),  # what a killed build leaves is removed from there
        **FEWER_COLLECTIONS,
        **kept,
        **FIXED_SETTINGS,
        # The user's is read as plain folders: Go lets nothing in it be replaced.
        "GOMODCACHE": str(cache() / "modules"),
    }


def require_c_compiler(go: str) -> str:
    """Return the C compiler for Go's race detector: the one that Go names, else one that is here.

    Conda's Go names a compiler that is in a package of its own, which few people have.

    Raises:
        ContractError: There is none. Go itself would say so only after it has compiled its library.
    """
    named = followed_settings(go).get("CC") or "gcc"
    here = next((each for each in (named, "gcc", "clang") if which(each.split()[0])), named)
    if sys.platform == "linux" and not which(here.split()[0]):
        raise _no_race_detector(go, "no C compiler on PATH")
    return here


def _born() -> None:
    """In the compiler's process: end with the parent, and lift the runner child's limits on address space and cores."""
    die_with_parent(signal.SIGKILL)
    lift_address_limit()
    leave_core()
