"""The process of a program, from its start to its end."""

import fcntl
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from raftkit.errors import ContractError, RunFailed
from raftkit.model import Limits, Verdict
from raftkit.support.processes.group import LOOK_SECONDS, GroupLeader, end_group, wait_for_end
from raftkit.support.processes.stats import sample_of
from raftkit.support.text import describe_exit_code
from raftkit.worlds.program._lines import LineProcess
from raftkit.worlds.sandbox import CrashOutput, LockedProcess, MakeWatchdog, SpawnRequest, die_with_parent

LAST_WORDS_BYTES = 8 * 1024
ADDRESS_SPACE_BYTES = 1 << 40
"""Runtimes of other languages reserve much that they do not use; the watchdog measures what they use."""
SYSTEM_TOOLS = ("/bin", "/usr/bin", "/usr/local/bin", "/usr/share", "/etc/alternatives")
LONGEST_FIRST_LINE = 1_000
END_SECONDS = 1.0
"""How long a program that has closed its stdout may take to end by itself."""


class ProgramProcess(LineProcess):
    """A program that runs as the user would run it, in its own folder.

    Raises:
        ContractError: The system cannot run it.
    """

    def __init__(self, path: Path, limits: Limits, make_watchdog: MakeWatchdog) -> None:
        self._file = tempfile.TemporaryFile(buffering=0)  # noqa: SIM115 — closed in end()
        fcntl.fcntl(self._file, fcntl.F_SETFL, os.O_APPEND)
        self._left: CrashOutput | None = None
        try:
            self._popen = GroupLeader(
                [str(path)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._file,
                bufsize=0,
                cwd=path.parent,
                preexec_fn=_die_with_us,
            )
        except OSError as error:
            self._file.close()
            raise cannot_run(path, error) from None
        assert self._popen.stdin is not None
        assert self._popen.stdout is not None
        requests, answers = self._popen.stdin.fileno(), self._popen.stdout.fileno()
        os.set_blocking(requests, False)
        os.set_blocking(answers, False)
        self._log = self._file.fileno()
        super().__init__(self._popen.pid, requests, answers, limits, make_watchdog)

    def end(self) -> CrashOutput:
        """End the program and everything that it has started; return its last words."""
        if self._left is None:
            self.cpu_seconds = end_group(self._popen)
            self._left = CrashOutput("", "", last_words(self._file.fileno()))
            self._file.close()
        return self._left

    def _gone(self) -> RunFailed:
        wait_for_end(self._pid, END_SECONDS)
        ran_on = _is_running(self._pid)
        words = self.end()
        return ended(None if ran_on else self._popen.returncode, words)


class LockedProgram(LockedProcess, LineProcess):
    """A program in a locked process, which sees its own folder, its interpreter and the system's libraries.

    Args:
        hidden: Files and folders that it must not see.
    """

    def __init__(
        self, path: Path, hidden: tuple[str, ...], limits: Limits, make_watchdog: MakeWatchdog
    ) -> None:
        order = SpawnRequest(
            path=str(path),
            roots=[str(path.parent)],
            cwd=str(path.parent),
            hidden=[str(Path(name).resolve()) for name in hidden if name],
            memory_bytes=ADDRESS_SPACE_BYTES,
            cpu_seconds=int(limits.cpu_seconds * 2) + 10,
            tools=tools_of(path),
        )
        super().__init__(order, limits, make_watchdog)
        self._log = self._pipes.output.fileno()

    def _gone(self) -> RunFailed:
        deadline = time.monotonic() + END_SECONDS  # it is not our child, so we cannot wait for it
        while (ran_on := _is_running(self._pid)) and time.monotonic() < deadline:
            time.sleep(LOOK_SECONDS)
        words = self.end()
        code = 0 if self._status is None else os.waitstatus_to_exitcode(self._status)
        return ended(None if ran_on else code, words)


def _is_running(pid: int) -> bool:
    sample = sample_of(pid)
    return sample is not None and sample.state not in "ZX"


def tools_of(path: Path) -> list[str]:
    """What a program needs beside its folder: the system's programs, and the place of its interpreter."""
    with path.open("rb") as file:
        words = file.readline(LONGEST_FIRST_LINE).decode("utf-8", "replace").split()
    found = list(SYSTEM_TOOLS)
    for word in words if words and words[0].startswith("#!") else []:
        if (tool := shutil.which(word.removeprefix("#!"))) is not None:
            place = Path(tool).resolve().parent
            found += [tool, str(place.parent if place.name == "bin" else place)]
    return found


def cannot_run(path: Path, error: OSError) -> ContractError:
    """The system does not start it: its interpreter is missing, or it was built for another machine."""
    return ContractError(
        f"{path.name} cannot be run: {error.strerror}",
        where=str(path),
        found="no interpreter of that name" if isinstance(error, FileNotFoundError) else str(error.strerror),
        wanted="a program that was built for this machine, or a script whose first line names its interpreter",
    )


def ended(code: int | None, words: CrashOutput) -> RunFailed:
    """It has ended in the middle of a test; without a code, it has only closed a pipe."""
    how = "it was still running, so raftkit ended it" if code is None else describe_exit_code(code)
    what = "closed its stdout or stdin" if code is None else "ended"
    return RunFailed.of(
        "ProgramEnded",
        f"the program {what} during the test: {how}",
        expected="the program reads events until its stdin ends",
        observed=how,
        advice="read what the program last wrote on stderr; `raftkit why` shows more of it"
        if words.output
        else "the program wrote nothing on stderr; make it print its errors there",
        details=words.details,
        verdict=Verdict.CRASHED,
    )


def last_words(log: int) -> str:
    """The end of what it wrote on stderr."""
    size = os.fstat(log).st_size
    return os.pread(log, LAST_WORDS_BYTES, max(0, size - LAST_WORDS_BYTES)).decode("utf-8", "replace").strip()


def _die_with_us() -> None:
    """Some programs close all descriptors that they inherit, also the pipe by which a group ends with us."""
    die_with_parent(signal.SIGKILL)
