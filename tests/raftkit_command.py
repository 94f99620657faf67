"""``raftkit`` as a command, without the second that each start of Python costs.

A process that has imported what commands need is forked for each of them. What is written here holds for the
forked one as for a fresh one: its arguments, folder, environment, streams and exit code. Tests of process groups, of
terminals and of how Python starts begin a process of their own.
"""

import atexit
import gc
import importlib.util
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

import raftkit
from raftkit.cli import FORKING_COMMANDS
from raftkit.suite import load_suite, suites_dir

LIBRARIES = (
    "_pytest.helpconfig",
    "_pytest.skipping",
    "rich.progress",
    "typer._adapters",
    "xdist.dsession",
    "xdist.plugin",
    "xdist.remote",
    "xdist.workermanage",
)
"""What most commands import sooner or later, beside raftkit's own modules."""
NOT_IMPORTED = ("__main__", ".dask", ".worlds.app", ".worlds.sandbox.")
"""Parts of the names of modules that are programs, or that need an optional package."""

if "COVERAGE_PROCESS_START" in os.environ:
    from coverage import Coverage

    # This writes out what has been measured so far. Otherwise each fork would write all of it again.
    os.register_at_fork(before=Coverage.current().get_data)


class _Forks:
    """The process that is forked, and the line to it."""

    def __init__(self, launcher: Path, environment: dict[str, str]) -> None:
        self._link, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        command = [sys.executable, "-P", launcher, str(theirs.fileno())]
        self._process = subprocess.Popen(
            command, pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL, env=os.environ | environment
        )
        theirs.close()
        atexit.register(self._close)

    def _close(self) -> None:
        self._link.close()
        self._process.kill()
        self._process.wait()

    def run(
        self, told: dict[str, object], streams: list[int], seconds: float, meanwhile: Callable[[int], None]
    ) -> int:
        """Let one command run to its end; its exit code as subprocess has it."""
        socket.send_fds(self._link, [json.dumps(told).encode()], streams)
        process = int(self._link.recv(100))
        self._link.settimeout(seconds)
        try:
            meanwhile(process)
            return int(self._link.recv(100))
        except Exception:
            with suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
            self._link.settimeout(None)
            self._link.recv(100)
            raise
        finally:
            self._link.settimeout(None)


_forks: dict[tuple[Path, bool], _Forks] = {}
"""By its launcher, and by whether its commands fork their runner children."""


def without_first_build(stderr: str) -> str:
    """Leave out the notice of Go's first build, which whichever test comes first on a machine gets."""
    return re.sub(r"\Abuilding Go's standard library .*\n", "", stderr)


def run_raftkit(
    *arguments: str | Path,
    cwd: Path | None = None,
    env: dict[str, str] | None = None,
    input: str = "",
    timeout: float = 600,  # the first command with --race builds Go's library, which can take minutes
    meanwhile: Callable[[int], None] = lambda pid: None,
    launcher: Path = Path(__file__),
) -> "subprocess.CompletedProcess[str]":
    """Run ``raftkit`` with these arguments to its end; ``meanwhile`` gets its process id as soon as it has begun.

    A ``launcher`` is a program that changes something in raftkit, and then calls :func:`serve_forks`.
    """
    words = [str(argument) for argument in arguments]
    # Some commands start Python again with a fixed hash seed, and can then fork their runner children.
    is_forking = bool(words) and words[0] in FORKING_COMMANDS
    hash_seed = {"PYTHONHASHSEED": "0"} if is_forking else {}
    if (launcher, is_forking) not in _forks:
        _forks[launcher, is_forking] = _Forks(launcher, hash_seed)
    told = {
        "arguments": words,
        "folder": str(cwd or Path.cwd()),
        "environment": {**(env or os.environ), **hash_seed},
    }
    with (
        tempfile.TemporaryFile("w+") as given,
        tempfile.TemporaryFile("w+") as out,
        tempfile.TemporaryFile("w+") as err,
    ):
        given.write(input)
        given.seek(0)
        try:
            code = _forks[launcher, is_forking].run(
                told, [given.fileno(), out.fileno(), err.fileno()], timeout, meanwhile
            )
        except TimeoutError:
            out.seek(0)
            raise subprocess.TimeoutExpired(["raftkit", *words], timeout, out.read()) from None
        out.seek(0)
        err.seek(0)
        return subprocess.CompletedProcess(["raftkit", *words], code, out.read(), err.read())


def _serve(link: socket.socket) -> None:
    """Fork for each command; in the fork, return when its streams and all else are in place."""
    while True:
        data, streams, _, _ = socket.recv_fds(link, 2**20, 3)
        if not data:
            os._exit(0)
        if process := os.fork():
            for stream in streams:
                os.close(stream)
            link.send(str(process).encode())
            _, status = os.waitpid(process, 0)
            link.send(str(os.waitstatus_to_exitcode(status)).encode())
            continue
        link.close()
        for number, stream in enumerate(streams):
            os.dup2(stream, number)
            os.close(stream)
        told = json.loads(data)
        os.chdir(told["folder"])
        os.environ.clear()
        os.environ.update(told["environment"])
        sys.argv[1:] = told["arguments"]
        return


def _import_everything() -> None:
    """Import and read what any command may need, and keep the collector of each fork from visiting it."""
    gc.disable()
    package = Path(raftkit.__file__).parent
    files = [file.relative_to(package.parent).with_suffix("") for file in sorted(package.rglob("*.py"))]
    own = [".".join(file.parts).removesuffix(".__init__") for file in files]
    for module in (*LIBRARIES, *own):
        # A library's private module may be missing from its lowest allowed release.
        if not any(part in module for part in NOT_IMPORTED) and importlib.util.find_spec(module):
            importlib.import_module(module)
    for suite in suites_dir().rglob("*.yaml"):  # the search for a test by its name may read them all
        load_suite(suite)
    gc.freeze()
    gc.enable()


def serve_forks() -> None:
    """Return once for each command, in a fork that has the command's arguments in ``sys.argv``."""
    _import_everything()
    _serve(socket.socket(fileno=int(sys.argv[1])))


if __name__ == "__main__":
    serve_forks()

    from raftkit.cli import exit_without_teardown, main

    try:
        main()
    except SystemExit as ending:
        if isinstance(ending.code, int):  # as the installed command does
            exit_without_teardown(ending.code)
        raise
