"""``raftkit`` as a command, without the second that each start of Python costs.

A process that has imported what commands need is forked for each of them. What is written here holds for the
forked one as for a fresh one: its arguments, folder, environment, streams and exit code. Tests of signals, of
terminals and of how Python starts begin a process of their own.
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

MODULES = (
    "_pytest.helpconfig",
    "_pytest.junitxml",
    "_pytest.skipping",
    "raftkit.cli.commands",
    "raftkit.contract",
    "raftkit.pytest_plugin.session",
    "raftkit.runs.past",
    "raftkit.commands.stress",
    "raftkit.suite",
    "rich.progress",
    "typer._adapters",
    "xdist.dsession",
    "xdist.plugin",
    "xdist.workermanage",
)
"""What most commands import sooner or later."""


class _Forks:
    """The process that is forked, and the line to it."""

    def __init__(self) -> None:
        self._link, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        command = [sys.executable, "-P", __file__, str(theirs.fileno())]
        self._process = subprocess.Popen(command, pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL)
        theirs.close()

    def run(self, told: dict[str, object], streams: list[int], seconds: float) -> int:
        """Let one command run to its end; its exit code as subprocess has it."""
        socket.send_fds(self._link, [json.dumps(told).encode()], streams)
        process = int(self._link.recv(100))
        self._link.settimeout(seconds)
        try:
            return int(self._link.recv(100))
        except TimeoutError:
            os.kill(process, signal.SIGKILL)
            self._link.settimeout(None)
            self._link.recv(100)
            raise
        finally:
            self._link.settimeout(None)


_forks: list[_Forks] = []


def run_raftkit(
    *arguments: str | Path,
    cwd: Path | None = None,
    env: dict[str, str] | None = None,
    input: str = "",
    timeout: float = 120,
) -> "subprocess.CompletedProcess[str]":
    """Run ``raftkit`` with these arguments to its end."""
    if not _forks:
        _forks.append(_Forks())
    words = [str(argument) for argument in arguments]
    told = {"arguments": words, "folder": str(cwd or Path.cwd()), "environment": dict(env or os.environ)}
    with (
        tempfile.TemporaryFile("w+") as given,
        tempfile.TemporaryFile("w+") as out,
        tempfile.TemporaryFile("w+") as err,
    ):
        given.write(input)
        given.seek(0)
        try:
            code = _forks[0].run(told, [given.fileno(), out.fileno(), err.fileno()], timeout)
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


if __name__ == "__main__":
    import importlib

    for module in MODULES:
        importlib.import_module(module)
    _serve(socket.socket(fileno=int(sys.argv[1])))

    from raftkit.cli import main

    main()
