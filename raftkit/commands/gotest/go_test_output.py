"""Reads what a test has printed: the lines of Go's testing, of the course's tester and of raftkit. All is untrusted."""

import mmap
import re
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path

from raftkit.worlds.go import with_virtual_times

SHOWN_LINES, SHOWN_CHARACTERS = 12, 200
"""Lines of a test's own output that a failure shows: the last ones, where it says what was wrong."""
LONGEST_LINE = 500
FIRST_BYTES, LAST_BYTES = 1 << 16, 1 << 20
"""How much of a test's own output is read for its verdict."""
DUMP_BYTES = 1 << 25
"""How much of Go's stacks is read: enough for tens of thousands of goroutines."""
MOST_NOTICES = 1000
MARK = "\x16"
"""Before each line that is testing's own, when it speaks to a program."""
_FRAMES = str.maketrans("", "", "\x0e\x0f")
"""Around what t.Log and t.Fatal print."""
_END = rf"^{MARK}--- (?P<says>PASS|FAIL|SKIP): {{test}} \("
_LOGGED = (
    rb"(?P<place>\S{1,200}\.go:\d{1,9}): (?P<text>[^\n\x0e]{0,100000}(?:\n {8}[^\n\x0e]{0,100000}){0,5})"
)
"""What Go's testing prints for a test. It indents further lines."""
VALUE_CHARACTERS = 60
_COMPLAINTS = (
    # Since 2025, the tester prints most complaints itself, with the stack below.
    re.compile(rb"Fatal: (?P<text>.{0,100000})\n+ +(?:\S.{0,1000}/)?(?P<place>[^/\n]{1,200}\.go:\d{1,9})\n"),
    # Newer versions of Go mark what t.Fatal prints. In older ones, t.Log looks the same.
    re.compile(rb"\x0f +" + _LOGGED),
    re.compile(rb"\n    +" + _LOGGED),
)
_HEADING = re.compile(r"^Test(?P<part> \(\w+\))?: (?P<title>.{1,300}?) ?\.\.\.", re.MULTILINE)
_PART_IN_TITLE = re.compile(r" \(\d[A-Z]\b[^()]*\)")
_NUMBERS = re.compile(
    r"^ +\.\.\. Passed -- +(?:time +)?[\d.]+s? +(?:#peers +)?(?P<servers>\d{1,9}) +(?:#RPCs +)?(?P<rpcs>\d{1,18})"
    r"(?: +(?P<bytes>\d{1,18}) +(?P<commits>\d{1,18})| +(?:#Ops +)?\d+)$",
    re.MULTILINE,
)
"""Only Raft's testers of 2020 to 2024 print bytes and commits."""
_OWN = re.compile(r"^(?:=== |--- |PASS$|FAIL$|goroutine )")
_ASKED = b"SIGQUIT: quit\n"
"""How the stacks begin that a process is asked for: wherever its last line had come to."""
_CRASHES = (b"\npanic: ", b"\nfatal error: ")
_NOTICE = re.compile(rb"\nraftkit: ([a-z -]{1,30}): ([^\n]{1,500})")
_GAVE_UP = b"info: linearizability check timed out"
RACE = "WARNING: DATA RACE"
UNFINISHED_SEARCH, NEEDS_REAL, SPINNING = "unfinished search", "needs --real", "spinning"
"""The notices of a test program; ``build_tests`` says what they mean."""


@dataclass(frozen=True, slots=True)
class Numbers:
    """What the lab's tester says of a test that passed; zeros where it says nothing, or something else."""

    servers: int = 0
    rpcs: int = 0
    bytes: int = 0
    commits: int = 0


@dataclass(frozen=True, slots=True, kw_only=True)
class GoTestOutput:
    """What a test has printed.

    Attributes:
        says: ``PASS``, ``FAIL``, ``SKIP``; empty when the test came to no end.
        title: How the lab's tester calls the test; may be empty.
        complaint: Why it failed, as t.Fatal said it first; may be empty.
        place: File and line of that complaint.
        lines: The last lines that the test printed itself, before any dump.
        dump: The panic and the stacks with which the process ended, if it did.
        race: The first report of Go's race detector.
        notices: The first text of each kind of notice.
    """

    says: str = ""
    title: str = ""
    complaint: str = ""
    place: str = ""
    lines: str = ""
    dump: str = ""
    race: str = ""
    numbers: Numbers = Numbers()
    notices: dict[str, str] = field(default_factory=dict)


def read_output(file: Path, test: str) -> GoTestOutput:
    """Read the output of one test. Memory does not grow with the file."""
    if not file.stat().st_size:
        return GoTestOutput()
    with open(file, "rb") as opened, mmap.mmap(opened.fileno(), 0, access=mmap.ACCESS_READ) as data:
        end = _end_of_own_output(data)
        text = with_virtual_times(_excerpt(data, end, FIRST_BYTES, LAST_BYTES)).translate(_FRAMES)
        dump = _decode(data[end : end + DUMP_BYTES]).lstrip("\n")
        race = _decode(data[at : at + FIRST_BYTES]) if (at := data.find(RACE.encode())) >= 0 else ""
        notices, (complaint, place) = _notices(data), _complaint(data)
    ends = re.findall(_END.format(test=re.escape(test)), f"{text}\n{dump}", re.MULTILINE)
    numbers = _NUMBERS.search(text)
    return GoTestOutput(
        says=ends[-1] if ends else "",
        title=_title(text),
        complaint=complaint,
        place=place,
        lines=_last_lines(text),
        dump=dump,
        race=race,
        numbers=Numbers(*map(int, numbers.groups("0"))) if numbers else Numbers(),
        notices=notices,
    )


def readable_output(file: Path, most_bytes: int) -> str:
    """Return the output as ``go test -v`` shows it, with virtual times; of a long one, only the two ends."""
    if not file.stat().st_size:
        return ""
    with open(file, "rb") as opened, mmap.mmap(opened.fileno(), 0, access=mmap.ACCESS_READ) as data:
        text = _excerpt(data, len(data), FIRST_BYTES, most_bytes - FIRST_BYTES)
    for mark in (MARK, "\x0e", "\x0f", "\0"):
        text = text.replace(mark, "")
    return with_virtual_times(text)


def without_dump(text: str) -> str:
    """Return an output without Go's stacks: their addresses differ from one process to the next."""
    return re.split(r"\n(?:killed )?goroutine \d+ .*\]:\n|SIGQUIT: quit\n", text, maxsplit=1)[0]


def _end_of_own_output(data: mmap.mmap) -> int:
    """Where Go's runtime began to write. A lab may print ``panic:`` itself, so the last one counts."""
    starts = [data.rfind(mark) for mark in (_ASKED, *_CRASHES)]
    return max(starts) if max(starts) >= 0 else len(data)


def _excerpt(data: mmap.mmap, end: int, first: int, last: int) -> str:
    if end <= first + last:
        return _decode(data[:end])
    between = f"\n... {end - first - last:,} bytes left out ...\n"
    return f"{_decode(data[:first])}{between}{_decode(data[end - last : end])}"


def _decode(data: bytes) -> str:
    return data.decode("utf-8", "replace")


def _complaint(data: mmap.mmap) -> tuple[str, str]:
    """The first complaint, and its place. A client's complaint does not end the test, so it may be anywhere."""
    for pattern in _COMPLAINTS:
        if found := pattern.search(data):
            first, *values = (line.strip() for line in _decode(found["text"]).split("\n"))
            # Values grow by appends, so they differ at their ends.
            ends = (
                each if len(each) <= VALUE_CHARACTERS else f"…{each[-VALUE_CHARACTERS:]}" for each in values
            )
            return " ".join([first[:LONGEST_LINE], *ends]).strip(), _decode(found["place"])
    return "", ""


def _notices(data: mmap.mmap) -> dict[str, str]:
    found: dict[str, str] = {}
    for kind, text in [each.groups() for each in islice(_NOTICE.finditer(data), MOST_NOTICES)]:
        found.setdefault(_decode(kind), _decode(text))
    if data.find(_GAVE_UP) >= 0:
        found.setdefault(UNFINISHED_SEARCH, "the search reached the tester's time limit")
    return found


def _title(text: str) -> str:
    """Raft's tester names a test once. Those of the services may name each stage, and put the part behind it."""
    headings = list(_HEADING.finditer(text))
    is_whole = len(headings) == 1 or (headings and headings[0]["part"])
    return _PART_IN_TITLE.sub("", headings[0]["title"]) if is_whole else ""


def _last_lines(text: str) -> str:
    """The test's own lines, without those of testing."""
    lines = (line.removeprefix(MARK) for line in text.split("\n"))
    own = [line[:SHOWN_CHARACTERS] for line in lines if line.strip() and not _OWN.match(line)]
    return "\n".join(own[-SHOWN_LINES:])
