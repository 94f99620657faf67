"""Reads what a test has printed, to describe how it ended. All is untrusted; ``notes.py`` has what decides."""

import mmap
import re
from dataclasses import dataclass
from itertools import islice
from pathlib import Path

from raftkit.linearizability import excerpt, first_difference
from raftkit.worlds.go import with_virtual_times
from raftkit.worlds.go.race_report import race_reports, without_addresses, without_reports

SHOWN_LINES, SHOWN_CHARACTERS = 12, 200
"""Lines of a test's own output that a failure shows: the last ones, where it says what was wrong."""
LONGEST_LINE = 500
FIRST_BYTES, LAST_BYTES = 1 << 16, 1 << 20
"""How much of a test's own output is read for its verdict."""
DUMP_BYTES = 1 << 25
"""How much of Go's stacks is read: enough for tens of thousands of goroutines."""
MARK = "\x16"
"""Before each line that is testing's own, when it speaks to a program."""
_FRAMES = b"\x0e\x0f"
"""Around what t.Log and t.Fatal print."""
_LOGGED = (
    rb"(?P<place>\S{1,200}\.go:\d{1,9}): (?P<text>[^\n\x0e]{0,100000}(?:\n {8}[^\n\x0e]{0,100000}){0,5})"
)
"""What Go's testing prints for a test. It indents further lines."""
VALUE_CHARACTERS = 60
_COMPLAINTS = (
    # Since 2025, the tester prints most complaints itself, with the stack below.
    re.compile(
        rb"Fatal: (?P<text>.{0,100000}(?:\n(?!Fatal: ).{1,100000}){0,5}?)"
        rb"\n+ +(?:\S.{0,1000}/)?(?P<place>[^/\n]{1,200}\.go:\d{1,9})\n"
    ),
    # Newer versions of Go mark what t.Fatal prints. In older ones, t.Log looks the same.
    re.compile(rb"\x0f +" + _LOGGED),
    re.compile(rb"\n    +" + _LOGGED),
)
_TWO_VALUES = re.compile(rb"(?:expected|wanted):\n *+(.*+)\n[ ,]*+(?:received:|got)\n *(.*)")
"""How the testers of the services print a wrong value."""
AROUND_DIFFERENCE = 30
"""Characters of each value. Then both fit into the first two lines of a report."""
_HEADING = re.compile(r"^Test(?P<part> \(\w+\))?: (?P<title>.{1,300}?) ?\.\.\.", re.MULTILINE)
_PART_IN_TITLE = re.compile(r" \(\d[A-Z]\b[^()]*\)")
_NUMBERS = re.compile(
    r"  \.\.\. Passed -- +(?:time +)?[\d.]+s? +(?:#peers +)?(?P<servers>\d{1,9}) +(?:#RPCs +)?(?P<rpcs>\d{1,18})"
    r"(?: +(?P<bytes>\d{1,18}) +(?P<commits>\d{1,18})| +(?:#Ops +)?\d+)$",
    re.MULTILINE,
)
"""Only Raft's testers of 2020 to 2024 print bytes and commits."""
_OWN = re.compile(r"^(?:=== |--- |PASS$|FAIL$|goroutine )")
_DUMP_MARKS = (b"SIGQUIT: quit\n", b"panic: ", b"fatal error: ")
"""How Go's runtime begins its last words, wherever the lab's last line had come to."""
_GAVE_UP = b"info: linearizability check timed out"
_TESTER_WARNINGS = (
    # The course prints no newline behind this one, so the lab's next words may follow at once.
    re.compile(rb"warning: (term changed(?: even though there were no failures|(?: [\w,]{1,30}){0,12}))"),
    re.compile(rb"_test\.go:\d{1,9}: warning: ([^\n\x0e]{1,200})"),
)
"""A lab's own prints may begin with ``warning:``, too. So only the course's words count, and what a test has logged."""
_LABGOB_WARNINGS = (re.compile(rb"labgob (?:warning|error): ([^\n]{1,200})"),)
MOST_WARNINGS = 5
"""For each pattern."""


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
        title: How the lab's tester calls the test; may be empty.
        complaint: Why it failed, as t.Fatal said it first; may be empty. Two long values are cut where they differ.
        complaint_with_ends: The same with the ends of all values, by which failures are grouped.
        place: File and line of that complaint.
        difference: Where its two values differ, if they are too long to be shown whole.
        lines: The last lines that the test printed itself, before any dump.
        dump: The panic and the stacks with which the process ended, if it did.
        race: The first report of Go's race detector.
        search_gave_up: Whether the tester says so of a search for linearizability. In real time, no note does.
        tester_warnings: The tester's warnings, such as that the term has changed without a failure.
        labgob_warnings: Those of the course's encoder, such as that a field's name is in lower case.
    """

    title: str = ""
    complaint: str = ""
    complaint_with_ends: str = ""
    place: str = ""
    difference: str = ""
    lines: str = ""
    dump: str = ""
    race: str = ""
    numbers: Numbers = Numbers()
    search_gave_up: bool = False
    tester_warnings: tuple[str, ...] = ()
    labgob_warnings: tuple[str, ...] = ()

    @property
    def last_words(self) -> tuple[str, ...]:
        """The last lines, without the tester's heading."""
        return tuple(line for line in self.lines.splitlines() if not _HEADING.fullmatch(line))


def read_output(file: Path, *, has_stacks: bool = True, has_races: bool = True) -> GoTestOutput:
    """Read the output of one test. Memory does not grow with the file.

    Where Go cannot have printed stacks or races, what looks like them is the lab's own text.
    """
    if not file.stat().st_size:
        return GoTestOutput()
    with open(file, "rb") as opened, mmap.mmap(opened.fileno(), 0, access=mmap.ACCESS_READ) as data:
        end = _end_of_own_output(data) if has_stacks else len(data)
        text = with_virtual_times(_decode(_excerpt(data, end, FIRST_BYTES, LAST_BYTES), without=_FRAMES))
        dump = _decode(data[end : end + DUMP_BYTES])
        race = next(race_reports(data), "") if has_races else ""
        search_gave_up, (complaint, place) = data.find(_GAVE_UP) >= 0, _complaint(data)
        difference, excerpts = _difference(data)
        tester_warnings = _warnings(data, _TESTER_WARNINGS)
        labgob_warnings = _warnings(data, _LABGOB_WARNINGS)
    numbers = _NUMBERS.search(text)
    return GoTestOutput(
        title=_title(text),
        complaint=_in_one_line(complaint, excerpts),
        complaint_with_ends=_in_one_line(complaint, {}),
        place=place,
        difference=difference,
        lines=_last_lines(without_reports(text) if has_races else text),
        dump=dump,
        race=race,
        numbers=Numbers(*map(int, numbers.groups("0"))) if numbers else Numbers(),
        search_gave_up=search_gave_up,
        tester_warnings=tester_warnings,
        labgob_warnings=labgob_warnings,
    )


def readable_output(file: Path, most_bytes: int) -> str:
    """Return the output as ``go test -v`` shows it, with virtual times; of a long one, only the two ends."""
    if not file.stat().st_size:
        return ""
    with open(file, "rb") as opened, mmap.mmap(opened.fileno(), 0, access=mmap.ACCESS_READ) as data:
        printed = _excerpt(data, len(data), FIRST_BYTES, most_bytes - FIRST_BYTES)
    return with_virtual_times(_decode(printed, without=MARK.encode() + _FRAMES + b"\0"))


def without_dump(text: str) -> str:
    """Return an output without Go's stacks: their addresses differ from one process to the next."""
    before_signal = without_addresses(text).partition("SIGQUIT: quit\n")[0]
    return re.split(r"\n(?:killed )?goroutine \d+ .*\]:\n", before_signal, maxsplit=1)[0]


def _end_of_own_output(data: mmap.mmap) -> int:
    """Where Go's runtime began to write. A lab may print ``panic:`` itself, so the last one counts."""
    last = len(data)
    while (last := max(data.rfind(mark, 0, last) for mark in _DUMP_MARKS)) >= 0:
        if data[last - 2 : last] != b"\n\t":  # Go indents a panic that has followed another
            # The message itself may have such words, as in "panic: fatal error: no leader".
            line = max(data.rfind(b"\n", 0, last) + 1, last - LONGEST_LINE)
            return min(at for mark in _DUMP_MARKS if 0 <= (at := data.find(mark, line)) <= last)
    return len(data)


def _excerpt(data: mmap.mmap, end: int, first: int, last: int) -> bytes:
    if end <= first + last:
        return data[:end]
    between = f"\n... {end - first - last:,} bytes left out ...\n"
    return data[:first] + between.encode() + data[end - last : end]


def _decode(data: bytes, *, without: bytes = b"") -> str:
    """Marks are dropped before decoding: in a text with one arrow or umlaut, that takes a hundred times as long."""
    return data.translate(None, without).decode("utf-8", "replace")


def _complaint(data: mmap.mmap) -> tuple[list[str], str]:
    """The first complaint's lines and place. That of a client does not end the test, so it may be anywhere."""
    for pattern in _COMPLAINTS:
        if found := pattern.search(data):
            return [line.strip() for line in _decode(found["text"]).split("\n")], _decode(found["place"])
    return [""], ""


def _warnings(data: mmap.mmap, patterns: tuple[re.Pattern[bytes], ...]) -> tuple[str, ...]:
    """Return each text once. The whole output is searched, since a lab's prints may bury a warning in its middle."""
    texts = [
        _decode(found[1]).strip()
        for pattern in patterns
        for found in islice(pattern.finditer(data), MOST_WARNINGS)
    ]
    return tuple(dict.fromkeys(texts))


def _in_one_line(complaint: list[str], excerpts: dict[str, str]) -> str:
    """Join the lines of a complaint. Of a long value without an excerpt the end is kept, where appends make it grow."""
    first, *values = complaint
    ends = (each if len(each) <= VALUE_CHARACTERS else f"…{each[-VALUE_CHARACTERS:]}" for each in values)
    shown = (excerpts.get(value, end) for value, end in zip(values, ends, strict=True))
    return " ".join([first[:LONGEST_LINE], *shown]).strip()


def _difference(data: mmap.mmap) -> tuple[str, dict[str, str]]:
    """Say where two long values first differ. Also return for each value its excerpt at that place."""
    starts = [at for word in (b"expected:\n", b"wanted:\n") if (at := data.find(word)) >= 0]
    found = _TWO_VALUES.match(data, min(starts), min(starts) + LAST_BYTES) if starts else None
    values = [_decode(each, without=_FRAMES) for each in found.groups()] if found else []
    if len(set(values)) < 2 or max(map(len, values)) <= AROUND_DIFFERENCE:
        return "", {}
    at = first_difference(*values)
    expected, received = (excerpt(each, AROUND_DIFFERENCE, at) for each in values)
    text = f"first differ at character {at + 1:,}: expected {expected!r}, received {received!r}"
    return text, {values[0].strip(): expected, values[1].strip(): received}


def _title(text: str) -> str:
    """Raft's tester names a test once. Those of the services may name each stage, and put the part behind it."""
    headings = list(_HEADING.finditer(text))
    is_whole = len(headings) == 1 or (headings and headings[0]["part"])
    return _PART_IN_TITLE.sub("", headings[0]["title"]) if is_whole else ""


def _last_lines(text: str) -> str:
    """The test's own lines, without those of testing."""
    lines = text.replace(MARK, "\n").split("\n")
    own = [line[:SHOWN_CHARACTERS] for line in lines if line.strip() and not _OWN.match(line)]
    return "\n".join(own[-SHOWN_LINES:])
