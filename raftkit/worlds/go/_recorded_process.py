"""A world's process whose input is saved. With that file as its stdin, the program repeats the run by itself.

So under a debugger it needs no harness: no watchdog can end it, and Delve can start it again at any time.
"""

from pathlib import Path

import msgspec

from raftkit.worlds.go._process import GoProcess
from raftkit.worlds.sandbox import CrashOutput


class RecordedGoProcess(GoProcess):
    """Writes ``PROGRAM.PID.input``, and its arguments as ``PROGRAM.PID.arguments``."""

    def _give_seed(self, command: list[str], requests: int, seed: bytes) -> None:
        super()._give_seed(command, requests, seed)
        name = f"{command[0]}.{self._popen.pid}"
        Path(f"{name}.arguments").write_bytes(msgspec.json.encode(command[1:]))
        self._input = open(f"{name}.input", "wb", buffering=0)  # noqa: SIM115 — closed in end()
        self._input.write(seed)

    def _write(self, data: bytes | bytearray) -> None:
        if not self._input.closed:
            self._input.write(data)
        super()._write(data)

    def end(self) -> CrashOutput:
        """End the process, and close the file."""
        self._input.close()
        return super().end()


def forget_recorded_processes(program: Path) -> None:
    """Remove the files of an earlier try. A test begins again when raftkit has learned the names in its messages."""
    for file in program.parent.glob(f"{program.name}.*.*"):
        file.unlink()
