"""One line for a defect or a finding whose report is not shown: what it is, and the command that shows the rest.

::

      S0 voted twice (raft.go:212)  TestPersist12C +2  raftkit why k7x2m
      TooManyRPCs                   TestCount2B        raftkit why b3n9d
"""

from collections.abc import Sequence

from raftkit.course.names import rename_tests
from raftkit.model import INVARIANT_VIOLATION
from raftkit.report.defects import Defect
from raftkit.report.failure.advised_commands import advised_commands
from raftkit.report.failure.short_failure import UNRELATED, headline, short_place
from raftkit.report.reported_result import ReportedResult
from raftkit.support.installation import pasteable
from raftkit.support.text import sanitize_line, shorten

GAP = "  "
LONGEST_PLACE = 32
"""Characters of a file's name and a line's number, as in ``raft_install_snapshot.go:1024``."""
LONGEST_TEST = 40
LONGEST_KIND = 32
SHORTEST_HEADLINE = 16
_VAGUE_KINDS = ("TestFailed", "CheckFailed", INVARIANT_VIOLATION, UNRELATED)
"""These say less than even the first words of a headline."""


def why_command(record: ReportedResult) -> str:
    """Return the command that opens this very failure, or nothing if the failure has no id."""
    return sanitize_line(advised_commands(record)["why"]) if record.argument else ""


def defect_rows(defects: Sequence[Defect], width: int) -> list[str]:
    """Return a line for each defect. The columns are aligned if the width has room for that."""
    rows = [_columns(defect, width) for defect in defects]
    sizes = [max(map(len, column)) for column in zip(*rows, strict=True)]
    aligned = []
    for row in rows:
        cells = [text.ljust(size) for text, size in zip(row, sizes, strict=True) if size]
        aligned.append((GAP + GAP.join(cells)).rstrip())
    if all(len(pasteable(line)) <= width for line in aligned):
        return aligned
    return [_flush_right(row, width) for row in rows]


def finding_row(label: str, record: ReportedResult, width: int) -> str:
    """Return the line of a finding. It has failed no test, so it names none.

    The line may be wider than ``width``. The screen then wraps it, and the command gets a row of its own.
    """
    return label + _joined(finding_description(record, width - len(label)), why_command(record))


def finding_description(record: ReportedResult, width: int) -> str:
    """Return what a finding is, and its place. It may take two rows if its kind cannot stand in for the sentence."""
    rows = 2 if record.failure.kind in _VAGUE_KINDS else 1
    return _description(record, rows * width)


def _columns(defect: Defect, width: int) -> tuple[str, str, str]:
    """Return the description, the tests and the command, which together fit the width if they can."""
    command = why_command(defect.shown)
    names = [shorten(rename_tests(sanitize_line(name)), LONGEST_TEST) for name in defect.tests]
    width -= len(GAP)

    tests = _tests_text(names, 1)
    description = _description(defect.shown, _spare(width, tests, command))
    for count in range(2, len(names) + 1):
        if len(_tests_text(names, count)) > _spare(width, description, command):
            break
        tests = _tests_text(names, count)
    return description, tests, command


def _flush_right(columns: tuple[str, str, str], width: int) -> str:
    """Return a line whose tests and command end at the right edge."""
    description, tests, command = columns
    left, right = GAP + description + GAP, _joined(tests, command)
    return left.ljust(width - len(pasteable(right))) + right


def _description(record: ReportedResult, room: int) -> str:
    """Return ``S0 voted twice (raft.go:212)``, or the fullest form of it that fits the room."""
    place = "inconclusive" if record.result.verdict.is_inconclusive else _end_of(short_place(record.failure))
    ending = f" ({place})" if place else ""
    sentence = headline(record)
    if record.failure.kind in _VAGUE_KINDS:
        if len(sentence + ending) > room and room - len(ending) < SHORTEST_HEADLINE:
            ending = ""  # `raftkit why` has the place
        return shorten(sentence, max(room - len(ending), SHORTEST_HEADLINE)) + ending

    # The kind of failure is clearer than half a sentence.
    kind = shorten(sanitize_line(record.failure.kind), LONGEST_KIND)
    for text in (sentence + ending, kind + ending):
        if len(text) <= room:
            return text
    return kind


def _tests_text(names: Sequence[str], count: int) -> str:
    """Return ``TestPersist12C, TestPersist22C +3``."""
    text = ", ".join(names[:count])
    return f"{text} +{len(names) - count}" if names[count:] else text


def _spare(width: int, *columns: str) -> int:
    """Return the characters that are left for one more column. A command may get longer when it is printed."""
    return width - len(pasteable(GAP + _joined(*columns)))


def _joined(*columns: str) -> str:
    return GAP.join(filter(None, columns))


def _end_of(place: str) -> str:
    return place if len(place) <= LONGEST_PLACE else f"…{place[1 - LONGEST_PLACE :]}"
