"""What a Go process wrote at its end: a panic, a fatal error, or the stacks that it was asked for. Untrusted text."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import cache
from os.path import isfile
from pathlib import Path
from typing import IO

from raftkit.errors import RunFailed
from raftkit.model import Limits, Verdict
from raftkit.support.processes.abnormal_exit import broken, killed
from raftkit.support.text import describe_exit_code
from raftkit.worlds.go._shared_modules import DRIVER_MODULE, RECORDER
from raftkit.worlds.sandbox import CrashOutput, struck

READ_BYTES = 1 << 19
MOST_LINES = 40
LONGEST_TEXT = 4_000
_SERVER = re.compile(r"^server (\d{1,2})$", re.MULTILINE)
_FIRST_CLERK = re.compile(r"^clerks from (\d{1,2})$", re.MULTILINE)
_WHAT = re.compile(r"^(?:panic|fatal error): .*(?:\n\t.*)*", re.MULTILINE)
_GOROUTINE = re.compile(
    r"^(?P<killed>killed )?goroutine \d+ (?:gp=\S+ m=\S+ (?:mp=\S+ )?)?\[(?P<state>[^\]]*)\]:$", re.MULTILINE
)
_FRAME = re.compile(r"^(?P<function>\S.*)\n\t(?P<place>\S.*?:\d+)(?: \+0x\S+)?(?: fp=.*)?$", re.MULTILINE)
_OBSERVERS = (f"{RECORDER}.", f"{DRIVER_MODULE}.view(")
"""The functions that read a lab's fields and messages for raftkit; see ``raftkit/support/own_errors.py``."""


@dataclass(frozen=True, slots=True)
class Goroutine:
    """One goroutine, as far as it stands in the student's files.

    Attributes:
        state: As Go says it: ``running``, ``sync.Mutex.Lock``, ``chan receive, 2 minutes``.
        place: File and line of the innermost function.
        stack: The functions, innermost first, each with its place below it.
        frames: The same as pairs of function and place, however many they are.
        is_in_rpc: Whether it waits for the reply to an RPC.
    """

    state: str
    place: str
    stack: str
    frames: tuple[tuple[str, str], ...]
    is_in_rpc: bool


@dataclass(frozen=True, slots=True)
class CrashDump:
    """The end of a process.

    Attributes:
        server: Whose goroutine it was; None when that is not known.
        what: ``panic: ...`` or ``fatal error: ...``; empty when there was neither.
        place: File and line of the student's own function, innermost; or empty.
        stack: The student's own frames of that goroutine; when there are none, what was written.
        first_clerk: The number of the first machine that is a clerk, if there is one.
        own_panic: The goroutine's whole stack if raftkit's own code has panicked; else empty.
    """

    server: int | None
    what: str
    place: str
    stack: str
    first_clerk: int | None = None
    own_panic: str = ""

    @property
    def whose(self) -> str:
        """The machine that has ended the process, for people."""
        if self.server is None:
            return "a server"
        if self.first_clerk is not None and self.server >= self.first_clerk:
            return f"clerk C{self.server - self.first_clerk}"
        return f"server {self.server}"

    @property
    def words(self) -> CrashOutput:
        """The same, as any world's process leaves it."""
        return CrashOutput(self.what, self.stack, "")


def read_dump(file: IO[bytes], root: Path) -> CrashDump:
    """Read what is left, and find the goroutine that it is about: the first one that stands in the student's files.

    Args:
        file: Where the process wrote.
        root: The student's module.
    """
    file.seek(0)
    text = file.read(READ_BYTES).decode("utf-8", "replace")
    server, what = _SERVER.search(text), _WHAT.search(text)
    first, clerks = next(own_goroutines(text, root), None), _FIRST_CLERK.search(text)
    return CrashDump(
        server=int(server[1]) if server else None,
        what=what[0].replace("\t", "") if what else "",
        place=first.place if first else "",
        stack=first.stack if first else text.strip()[:LONGEST_TEXT],
        first_clerk=int(clerks[1]) if clerks else None,
        own_panic=_stack_in_observer(text, root) if what and what[0].startswith("panic: ") else "",
    )


def _stack_in_observer(text: str, root: Path) -> str:
    """Return the stack of the running goroutine if an observer is further inside than any of the student's code."""
    for _, block in _goroutines(text)[:1]:
        for frame in _FRAME.finditer(block):
            if _is_own(frame, root, isfile):
                break
            if frame["function"].startswith(_OBSERVERS):
                return block.strip()[:LONGEST_TEXT]
    return ""


def own_goroutines(text: str, root: Path) -> Iterator[Goroutine]:
    """Yield the goroutines of a dump that stand in a student's files.

    Running ones come first, then those that would run if they had a processor: a busy machine may have interrupted
    the one that loops. Those that wait are not what a stalled process is about.
    """
    is_file = cache(isfile)  # thousands of goroutines stand in the same few files
    for state, block in _goroutines(text):
        own = [(f["function"], f["place"]) for f in _FRAME.finditer(block) if _is_own(f, root, is_file)]
        if own:
            lines = [line for function, where in own for line in (function, f"    {where}")][:MOST_LINES]
            yield Goroutine(state, own[0][1], "\n".join(lines), tuple(own), ".(*ClientEnd).Call(" in block)


def _goroutines(text: str) -> list[tuple[str, str]]:
    marks = list(_GOROUTINE.finditer(text))
    ends = [*(mark.start() for mark in marks[1:]), len(text)]
    blocks = [
        (mark["state"], text[mark.end() : end])
        for mark, end in zip(marks, ends, strict=False)
        if not mark["killed"]
    ]
    return sorted(
        blocks, key=lambda each: (not each[0].startswith("running"), not each[0].startswith("runnable"))
    )


def _is_own(frame: re.Match[str], root: Path, is_file: Callable[[str], bool]) -> bool:
    """Whether a frame is of the student's module, and not of a file that raftkit has put there."""
    if not frame["place"].startswith(f"{root}/") or ".(*ClientEnd)." in frame["function"]:
        return False
    return is_file(frame["place"].rpartition(":")[0])


# -- The verdict for a process that died


def died(code: int, dump: CrashDump, limits: Limits) -> RunFailed:
    """The process ended in the middle of the test."""
    if "out of memory" in dump.what or "cannot allocate memory" in dump.what:
        error = struck("memory", limits, limits.memory_bytes, dump.words)
        return RunFailed(replace(error.failure, observed=dump.what), error.verdict)
    if dump.own_panic:
        return broken(f"{dump.what}\n{dump.own_panic}", dump.words)
    if dump.what.startswith("panic: "):
        kind, summary = "Panic", f"{dump.whose} panicked: {dump.what.removeprefix('panic: ')}"
    elif dump.what:
        kind, summary = "FatalError", f"{dump.whose} ended the process by a {dump.what}"
    else:
        kind, summary = (
            "ProcessDied",
            f"the implementation's process ended during the test: {describe_exit_code(code)}",
        )
    return RunFailed.of(
        kind,
        summary,
        variant=dump.what.removeprefix("panic: ") or describe_exit_code(code),
        expected="no panic or fatal error that ends the process",
        observed=f"{kind} in {_function(dump.stack)}" if dump.place else kind,
        details=dump.stack,
        verdict=Verdict.CRASHED,
        servers=[] if dump.server is None else [dump.server],
        evidence=killed(code) if kind == "ProcessDied" else None,
    )


def _function(stack: str) -> str:
    """The innermost function without its package and its arguments."""
    return stack.partition("\n")[0].rpartition("(")[0].rpartition("/")[2].partition(".")[2]


def looped(dump: CrashDump, limits: Limits) -> RunFailed:
    """Time did not pass: a goroutine never waits, in code that ``loop_turns.py`` leaves alone, such as a counting loop.

    Its stack is one sample. That may end in a function that the loop calls, and that has no loop. Only the
    outermost function is the same in each sample, so failures are grouped by that.
    """
    functions = [line for line in dump.stack.splitlines() if not line.startswith(" ")] if dump.place else []
    where = "" if not functions else f", last seen at {dump.place}" if functions[1:] else f" at {dump.place}"
    return RunFailed.of(
        "BusyLoop",
        f"a goroutine loops without ever waiting for anything{where}",
        variant=_function(functions[-1]) if functions else "",
        expected="the loop calls time.Sleep, or waits on a channel or a sync.Cond",
        observed=f"in {limits.idle_seconds:g} s of real time, no virtual time passed; the stack below shows where",
        advice="check that the loop can end. If it waits for another goroutine, add "
        "time.Sleep(10 * time.Millisecond) to it, or use --clock real, which is as slow as the lab's own tests",
        details=dump.stack,
        verdict=Verdict.BUSY,
    )
