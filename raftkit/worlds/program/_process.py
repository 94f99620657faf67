"""The process of a program, from its start to its end.

The conversation with it is a line there, and lines back until the program says that it is done.
"""

import fcntl
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

import msgspec

from raftkit.errors import ContractError, RunFailed
from raftkit.model import Failure, Limits, Verdict
from raftkit.support.processes.group import LOOK_SECONDS, GroupLeader, end_group, wait_for_end
from raftkit.support.processes.stats import sample_of
from raftkit.support.text import describe_exit_code, shorten
from raftkit.worlds.program._messages import DoneLine, FromProgram, ToProgram
from raftkit.worlds.sandbox import (
    CrashOutput,
    LockedProcess,
    MakeWatchdog,
    SpawnRequest,
    WatchedProcess,
    die_with_parent,
)

LONGEST_LINE_BYTES = 16 * 2**20
MOST_LINES = 10_000
"""What a program may say to one event."""
LOG_BYTES = 1 << 20
"""How much of its log is taken at once; a line that is longer is cut there."""
LOG_READ_BYTES = 4096
_SHOWN = 300

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(FromProgram).decode
LAST_WORDS_BYTES = 8 * 1024
ADDRESS_SPACE_BYTES = 1 << 40
"""Runtimes of other languages reserve much that they do not use; the watchdog measures what they use."""
SYSTEM_TOOLS = ("/bin", "/usr/bin", "/usr/local/bin", "/usr/share", "/etc/alternatives")
LONGEST_FIRST_LINE = 1_000
END_SECONDS = 1.0
"""How long a program that has closed its stdout may take to end by itself."""


class Nonsense(Exception):
    """What a program said has no place in the protocol.

    Args:
        summary: What it did, after "server 2".
        wanted: What belongs there.
    """

    def __init__(self, kind: str, summary: str, line: str, wanted: str, advice: str = "") -> None:
        super().__init__(summary)
        self.kind, self.summary, self.line, self.wanted, self.advice = kind, summary, line, wanted, advice


class LineProcess(WatchedProcess):
    """A process that speaks in lines; its stderr is the file behind ``_log``, which only grows."""

    _log: int
    _logged = 0
    _rest = b""

    def ask(self, event: ToProgram) -> list[Any]:
        """Tell it an event; return what it says to that, in order, without its Done.

        Raises:
            Nonsense: It says what is no part of the protocol.
            RunFailed: A limit has struck, or it has ended.
        """
        self._begin()
        if self._poll.poll(0):
            raise _unasked(self._read_bytes())
        self._write(_encode(event) + b"\n")
        outputs: list[Any] = []
        while True:
            line = self._read_line()
            if not line.strip():
                continue
            output = _understood(line)
            if type(output) is DoneLine:
                break
            outputs.append(output)
            if len(outputs) > MOST_LINES:
                raise Nonsense(
                    "TooManyLines",
                    f"answered one event with more than {MOST_LINES} lines",
                    _text(line),
                    'a line {"type": "done"} after the last line of each answer',
                    "find a loop that sends or applies without end",
                )
        if self._rest.strip():
            raise _unasked(self._rest)
        return outputs

    def new_log(self) -> list[str]:
        """The whole lines that it has written on stderr since the last look."""
        data = b""
        while len(data) < LOG_BYTES and (
            more := os.pread(self._log, LOG_READ_BYTES, self._logged + len(data))
        ):
            data += more
        if not data:
            return []
        end = len(data) if len(data) >= LOG_BYTES else data.rfind(b"\n") + 1
        self._logged += end
        return data[:end].decode("utf-8", "replace").split("\n")[:-1]

    def _read_line(self) -> bytes:
        while (end := self._rest.find(b"\n")) < 0:
            chunks, size = [self._rest], len(self._rest)
            while b"\n" not in chunks[-1]:
                if size > LONGEST_LINE_BYTES:
                    raise Nonsense(
                        "LineTooLong",
                        f"wrote a line of more than {LONGEST_LINE_BYTES >> 20} MiB on stdout",
                        _text(chunks[0] or chunks[1]),
                        f"lines of at most {LONGEST_LINE_BYTES >> 20} MiB",
                    )
                chunks.append(self._read_bytes())
                size += len(chunks[-1])
            self._rest = b"".join(chunks)
        line, self._rest = self._rest[:end], self._rest[end + 1 :]
        return line

    def _ended_by(self, strike: str, grown_bytes: int) -> RunFailed:
        if strike != "idle":
            return super()._ended_by(strike, grown_bytes)
        limit = f"{self._limits.idle_seconds:g} s"
        failure = Failure(
            kind="NeverDone",
            summary=f"the program did not write `done` within {limit} of real time",
            expected='the program answers each event with lines on stdout, and then {"type": "done"}',
            observed="the program still runs, but virtual time stops until the program writes `done`",
            advice="flush stdout after each event; do not sleep, and do not wait for a second line",
            details=self.end().details,
        )
        return RunFailed(failure, Verdict.BUSY)


def _understood(line: bytes) -> Any:
    try:
        return _decode(line)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        why = str(error)
    if not line.lstrip().startswith(b"{"):
        raise Nonsense(
            "StrayLine",
            "wrote a line on stdout that is not a message",
            _text(line),
            "JSON objects on stdout, one on each line, and everything else on stderr",
            "print debug output to stderr: raftkit adds it to the trace",
        )
    raise Nonsense(
        "WrongMessage",
        f"wrote a message that does not follow the protocol: {why}",
        _text(line),
        "only the messages of `raftkit docs protocol`",
    )


def _unasked(data: bytes) -> Nonsense:
    return Nonsense(
        "SpokeUnasked",
        "wrote on stdout after `done`",
        _text(data),
        'no output between {"type": "done"} and the next event',
        "write `done` once for each event, as the last line; for timers, send a `wake` message",
    )


def _text(line: bytes) -> str:
    return shorten(line[: 4 * _SHOWN].decode("utf-8", "replace").strip(), _SHOWN)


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
