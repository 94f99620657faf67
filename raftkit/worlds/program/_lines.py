"""The conversation with a program: a line there, and lines back until it says that it is done."""

import os
from typing import Any

import msgspec

from raftkit.errors import RunFailed
from raftkit.model import Failure, Verdict
from raftkit.support.text import shorten
from raftkit.worlds.program._messages import DoneLine, FromProgram, ToProgram
from raftkit.worlds.sandbox import WatchedProcess

LONGEST_LINE_BYTES = 16 * 2**20
MOST_LINES = 10_000
"""What a program may say to one event."""
LOG_BYTES = 1 << 20
"""How much of its log is taken at once; a line that is longer is cut there."""
LOG_READ_BYTES = 4096
_SHOWN = 300

_encode = msgspec.json.Encoder().encode
_decode = msgspec.json.Decoder(FromProgram).decode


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
