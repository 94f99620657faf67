"""Reads a report of Go's race detector, and adds what the lab's source says: the variable, the lines and the locks.

The report is untrusted text. Only files of the lab's module are read for it.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice, pairwise
from mmap import mmap
from pathlib import Path

from raftkit.course.editions import is_package
from raftkit.course.go.course_files import is_harness, is_network
from raftkit.course.go.locks import FOR_READING, Locks, held_locks
from raftkit.course.go.syntax import GoName
from raftkit.course.go.text import GoReader
from raftkit.model import Failure

KIND, HEADING = "DataRace", "WARNING: DATA RACE"
MOST_REPORTS = 10_000
SHOWN_LINES, SHOWN_CHARACTERS = 60, 70
"""Of Go's own text, and of a line of source."""
_REPORT = re.compile(HEADING.encode() + rb"\n(?:(?!={18}).{0,1000}\n){1,1000}")
_ACCESS = re.compile(
    r"^(?:Previous )?(?:[Aa]tomic )?(?P<how>[Rr]ead|[Ww]rite) at .*\n(?P<stack>(?: .*\n)+)", re.MULTILINE
)
_FRAME = re.compile(r"^  (\S.*)\(\)\n +(\S.*):(\d{1,9}) \+0x", re.MULTILINE)
_PROCESS = re.compile(r"^ +process:(\d+) ", re.MULTILINE)  # see raftkitMarkProcess
_WRAPPER = re.compile(r"\.gowrap\d")  # the compiler's function around the call of a go statement
_ADDRESS = re.compile(r" at 0x(?<=[a-z] at 0x)[0-9a-f]+(?= by )")
"""A pattern that begins with plain text is found many times faster, and a lab may print megabytes."""
_CHANGING = ("append", "copy", "delete", "clear", "close")
"""These write to their first argument."""


@dataclass(frozen=True, slots=True)
class GoAccess:
    """One side of a race, at the innermost line of the lab's own.

    Attributes:
        caller: The place that called its function, if the lab has one: a small function may rely on its caller's lock.
        callee: The function of a library that this line has called, and that made the access; mostly empty.
        is_in_message: Whether an RPC made the access, when it encoded its arguments or decoded its reply.
        names: Those in its line.
    """

    is_write: bool
    file: Path
    line: int
    function: str
    source: str
    caller: str
    locks: Locks
    callee: str
    is_in_message: bool
    names: tuple[GoName, ...]

    @property
    def holding(self) -> str:
        return f", holding {' and '.join(sorted(self.locks))}" if self.locks else ""


def race_reports(output: bytes | mmap) -> Iterator[str]:
    """Yield the reports in a program's output, except those about two processes, which share no real memory."""
    for found in islice(_REPORT.finditer(output), MOST_REPORTS):
        report = found[0].decode("utf-8", "replace")
        if len({tuple(_PROCESS.findall(each["stack"])[:1]) for each in _ACCESS.finditer(report)}) == 1:
            yield report


def without_reports(text: str) -> str:
    """Return an output without the detector's reports."""
    return re.sub(rf"={{18}}\n{_REPORT.pattern.decode()}={{18}}\n", "", text)


def without_addresses(text: str) -> str:
    """Return reports without the addresses of their variables, which may differ between two runs of a seed."""
    return _ADDRESS.sub("", text)


def read_accesses(report: str, root: Path, reader: GoReader) -> list[GoAccess]:
    """Return those of the two accesses that lie in the module; one without a lock comes last."""
    found = (_access(each, root, reader) for each in list(_ACCESS.finditer(report))[:2])
    return sorted(
        filter(None, found), key=lambda each: (not each.locks, not each.is_write, each.file, each.line)
    )


def race_failure(report: str, root: Path, reader: GoReader) -> Failure:
    """Describe the race of one report."""
    accesses = read_accesses(report, root, reader)
    variable = _variable(accesses)
    own_text = without_addresses(report).splitlines()[:SHOWN_LINES]
    frames = [f"{each.file}:{each.line} in {each.function}" for each in accesses]
    return Failure(
        kind=KIND,
        summary=f"two goroutines use {variable} at the same time, and nothing orders them",
        observed="; ".join(_sentence(each, accesses[0]) for each in accesses),
        advice=_advice(accesses, variable, reader),
        details="\n".join([*frames, *own_text]),
    )


def _access(found: re.Match[str], root: Path, reader: GoReader) -> GoAccess | None:
    frames = [(function, Path(file), int(line)) for function, file, line in _FRAME.findall(found["stack"])]
    in_module = [each for each in frames if each[1].resolve().is_relative_to(root) and each[1].is_file()]
    own = [each for each in in_module if not _is_library(each[1])] or in_module
    if not own:
        return None
    locks = Locks()
    for function, file, line in reversed(own):
        read = reader.file(file)
        if file != own[0][1] and (is_package(file.parent, "tester") or is_harness(read)):
            continue  # the lab cannot take the tester's locks
        # A function that begins in this line, and the call of a go statement, do not hold the locks around them.
        if not _WRAPPER.search(function) and not (".func" in function and "func(" in _line(read.code, line)):
            locks = held_locks(read, read.start_of(line), locks, is_deferred=".deferwrap" in function)
    function, file, line = own[0]
    read = reader.file(file)
    callee = next((inner[0] for inner, outer in pairwise(frames) if outer == own[0]), "")
    return GoAccess(
        is_write=found["how"].lower() == "write",
        file=file,
        line=line,
        function=re.sub(r"[(*)]", "", function.rpartition("/")[2].partition(".")[2]),
        source=_statement(_line(read.code, line)),
        caller=f"{own[1][1].name}:{own[1][2]}" if own[1:] and not _WRAPPER.search(own[1][0]) else "",
        locks=locks,
        callee="" if re.match(r"(?:internal/)?runtime\b", callee) else callee.rpartition(".")[2],
        is_in_message="(*ClientEnd).Call" in found["stack"],
        names=tuple(read.names_in(read.start_of(line), read.start_of(line + 1))),
    )


def _is_library(file: Path) -> bool:
    return is_network(file.parent) or is_package(file.parent, "labgob") or file.name == "persister.go"


def _line(text: str, number: int) -> str:
    return "".join(text.split("\n")[number - 1 : number])


def _statement(line: str) -> str:
    """Of a function in one line, only the body."""
    line = line.strip()
    is_function = line.startswith("func ") and line.endswith(" }")
    return line[:-2].partition("{ ")[2] if is_function else line.removesuffix(" {")


def _variable(accesses: list[GoAccess]) -> str:
    """Name what a line writes. If it writes several things, the other line must use exactly one of them."""
    words = [{word for used in each.names for word in used.name.split(".")} for each in accesses]
    for access in (each for each in accesses if each.is_write):
        names = _written(access)
        if len(names) > 1:
            names = {name for name in names if all(name.rpartition(".")[2] in each for each in words)}
        if len(names) == 1:
            return names.pop()
    return "the same memory"


def _written(access: GoAccess) -> set[str]:
    used = [each for each in access.names if each.name != "_" and not each.name.startswith(".")]
    if access.callee:  # `random` in `random.Intn(10)`; but `sort` in `sort.Ints(indexes)` is a package
        names = {
            each.name.rpartition(".")[0] for each in used if each.is_called and each.last == access.callee
        }
        return set() if access.is_in_message else names - {"", "sort", "slices", "atomic", "maps"}
    return {each.name for each in used if each.role in ("set", "change") or each.passed_to in _CHANGING}


def _sentence(access: GoAccess, first: GoAccess) -> str:
    source = access.source[:SHOWN_CHARACTERS] + "…" * (len(access.source) > SHOWN_CHARACTERS)
    called = f" (called at {access.caller})" if access.caller and not access.locks else ""
    # If both held the lock, it would order them.
    locks = access.holding or (", without that lock" if len(first.locks) == 1 else "")
    return f"{access.file.name}:{access.line} `{source}`{called} {'writes' if access.is_write else 'reads'} it{locks}"


def _advice(accesses: list[GoAccess], variable: str, reader: GoReader) -> str:
    locks = [lock for each in accesses for lock in sorted(each.locks)]
    if any(each.is_in_message and not each.is_write for each in accesses):
        return "give the message its own copy of each slice and map: Call reads them while no lock is held"
    if any(each.is_in_message for each in accesses):
        return "give each Call its own reply, and read the reply only after Call has returned"
    if any(each.is_write and f"close({variable})" in each.source for each in accesses):
        return f"close {variable} in the goroutine that sends on it, after its last send"
    if any(each.is_write and any(FOR_READING in lock for lock in each.locks) for each in accesses):
        return "take Lock for the write: several goroutines can hold RLock at once"
    files = reader.package(accesses[0].file.parent) if accesses else []
    if any((each.kind, each.name) == ("var", variable) for file in files for each in file.declarations):
        return (
            f"all servers in a process share {variable}: give each its own, or add one lock for all of them"
        )
    if len(accesses) == 2 and accesses[0].locks & accesses[1].locks:
        return (
            f"the two places hold different instances of {locks[0]}, perhaps of different servers: "
            "take the same lock at both"
        )
    return (
        f"hold {locks[0].removesuffix(FOR_READING)} at both places"
        if locks
        else "take the same lock at both places"
    )
