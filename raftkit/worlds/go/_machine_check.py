"""Decides whether the machine has made a command of Go's fail, before that counts as an error in the lab."""

import os
import re
from pathlib import Path

from raftkit.errors import MachineFault
from raftkit.support.machine_faults import ADVICE, FREE_MEMORY, full_disk, memory_advice
from raftkit.support.processes.abnormal_exit import OUTSIDE_SIGNALS

LONGEST_QUOTE = 200
_COMPLAINT_AT_A_LINE = re.compile(r"\S+\.(?:go|s|mod):\d+(?::\d+)?: (?!could not import)|\s")
"""``raft.go:12:3: undefined: x``, or an indented line that continues it. Such a line may quote the lab's own words."""
_ADVICE_BY_WORDS = {os.strerror(number).lower(): advice for number, advice in ADVICE.items()}
"""Go words an error of the system as the C library does, in small letters: ``no space left on device``."""
_OUT_OF_MEMORY = re.compile("out of memory|failed to reserve|failed to create new OS thread")
_TOOL_KILLED = re.compile(r"signal: (?:killed|terminated|hangup|interrupt)$")
"""What ``go`` says if its compiler or linker got one of the ``OUTSIDE_SIGNALS``."""
_BY_THE_SANDBOX = re.compile(
    "out of memory|failed to reserve|cannot allocate|OS thread|file too large|too many open|temporarily unavailable"
)
"""What a lab can bring about by itself, because the sandbox limits memory, threads and files."""


def check_machine(
    code: int, said: str, folder: Path, *, is_isolated: bool = False, may_be_over_limit: bool = False
) -> None:
    """Look at how a command of Go's, or one of raftkit's helper programs, has ended.

    Args:
        said: What it printed; untrusted.
        folder: Where it has written its files.
        may_be_over_limit: Whether the sandbox may have killed it, for its time or for the size of its folder.

    Raises:
        MachineFault: The machine has made it fail.
    """
    if code == 0:
        return
    lines = [line for line in said.split("\n") if line and not line.startswith("# ")]  # `# raft` is a heading
    of_the_tool = [line for line in lines if not _COMPLAINT_AT_A_LINE.match(line)]
    for line in of_the_tool:
        if (advice := _advice_for(line)) and not (is_isolated and _BY_THE_SANDBOX.search(line)):
            raise MachineFault(f"the machine has stopped the build: {line[-LONGEST_QUOTE:]}", advice=advice)
    was_killed = -code in OUTSIDE_SIGNALS or any(map(_TOOL_KILLED.search, of_the_tool))
    if was_killed and not may_be_over_limit:
        raise MachineFault("the compiler was killed, perhaps for lack of memory", advice=FREE_MEMORY)
    # On a full disk, the file that should have the command's words may stay empty.
    names_a_line = len(of_the_tool) < len(lines)
    if not names_a_line and (fault := full_disk(folder)):
        raise fault


def _advice_for(line: str) -> str:
    """Say what helps, if a line tells of something that has run out; else return nothing."""
    if _OUT_OF_MEMORY.search(line):
        return memory_advice()
    return next((advice for words, advice in _ADVICE_BY_WORDS.items() if words in line), "")
