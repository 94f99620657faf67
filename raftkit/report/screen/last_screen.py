"""The end of a run with failures: the report of the defect to fix first, and a line for each of the others.

::

    other defects:
      S0 voted twice (raft.go:212)  TestPersist12C +2  raftkit why k7x2m
      TooManyRPCs                   TestCount2B        raftkit why b3n9d
    3 defects, 11 failed tests; fix this first: persist saves nothing yet
    TermNotSaved: S2 acted in term 4 without saving it
      cause   ...

Readers see only the rows that their terminal has. So the report shrinks until it fits, together with the end of the
list.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from raftkit.course.names import rename_tests
from raftkit.model import INVARIANT_VIOLATION
from raftkit.report.defects import Defect
from raftkit.report.ending import Counts
from raftkit.report.failure.advised_commands import advised_commands
from raftkit.report.failure.short_failure import UNRELATED, WHOLE, Detail, headline, short_place, short_report
from raftkit.report.log_view import cells
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen.folding import fit
from raftkit.support.installation import pasteable
from raftkit.support.text import pluralize, sanitize_line, shorten

COLUMNS, ROWS = 80, 24
"""The smallest usual terminal. A pipe gets the same lines, since its end is mostly read on a terminal."""
SPARE_ROWS = 2
"""For the shell's prompt, and for the line of ``--watch``."""
LONG_LIST, SHORT_LIST, SHORTEST_LIST = 12, 4, 2
"""Rows of the list of other defects that stay on the screen. The rest of the list stands above them."""
USUAL_EXCERPT = 7
"""Further lines of source help less than the list of defects does."""
SHORT_EXCERPT = 4
"""Lines of source that a stale check needs: the check, the unlock, the lock and the use."""


Report = Callable[[Defect, int, Detail], list[str]]
"""Returns the lines of a defect for a width."""


def defect_report(defect: Defect, width: int | None, detail: Detail) -> list[str]:
    """Return the report of ``raftkit test`` on a defect."""
    return short_report(defect.shown, width, detail, defect.records, defect.likely)


def closing_lines(
    defects: Sequence[Defect],
    counts: Counts,
    below: Sequence[str],
    width: int | None = None,
    height: int | None = None,
    report: Report = defect_report,
    *,
    are_grouped: bool = True,
    has_counts: bool = True,
    is_verbose: bool = False,
) -> list[str]:
    """Return the list of the other defects, and the report of the first.

    That report, the end of the list, and the lines ``below``, which the caller prints, fit a screen.

    Args:
        are_grouped: False if their lines were not looked for. One bug may then be several of the ``defects``.
        has_counts: Whether the heading counts the failures, too.
        is_verbose: Whether the other defects get their reports, too, above the list.
    """
    width, noun = width or COLUMNS, "defect" if are_grouped else "symptom"
    first, *others = defects
    above: list[str] = []
    for number, defect in enumerate(others, 2):
        if is_verbose or not why_command(defect.shown):  # without that command, the report would be lost
            word = "inconclusive" if defect.is_inconclusive else "limit" if defect.is_total_limit else noun
            above += [f"{word} {number}", *report(defect, width, WHOLE), ""]
    has_only_defects = all(map(_is_defect, others))
    if others:
        above.append(f"other {noun}s:" if has_only_defects else "other results:")

    heading = _heading(defects, _counts_text(defects, counts, noun, has_counts=has_counts), width)
    rows = max(height or ROWS, ROWS) - count_rows(below, width)
    listed = defect_rows(others, width)
    closing = shrunk(
        lambda detail, _: [heading, *report(first, width, detail)], width, rows, count_rows(listed, width)
    )
    return [*above, *listed, *closing]


def shrunk(
    lines_for: Callable[[Detail, int], list[str]], width: int, rows: int, list_rows: int = 0
) -> list[str]:
    """Return the fullest lines that leave the spare rows free.

    Args:
        lines_for: Gets the detail, and the number of rows that a list may keep on the screen.
        list_rows: The length of a list that the caller prints above these lines.
    """
    room = rows - SPARE_ROWS

    def fits(step: tuple[Detail, int]) -> bool:
        _, most_listed = step
        return count_rows(lines_for(*step), width) + min(list_rows, most_listed) <= room

    steps = [*_ever_shorter()]
    lines = lines_for(*steps[bisect_left(steps, True, hi=len(steps) - 1, key=fits)])
    # Only a path or a command of several hundred characters is still too long.
    while len(lines) > 1 and count_rows(lines, width) > room:
        lines.pop()
    return lines


def _ever_shorter() -> Iterator[tuple[Detail, int]]:
    """Yield how much of a report to show, and the rows for a list. Each step gives up what helps least."""
    yield (detail := WHOLE), LONG_LIST
    yield (detail := replace(detail, has_extras=False)), LONG_LIST
    yield (detail := replace(detail, has_context=False)), LONG_LIST
    for source in range(WHOLE.source, USUAL_EXCERPT - 1, -1):
        yield (detail := replace(detail, source=source)), LONG_LIST
    yield from ((detail, listed) for listed in (8, 6, SHORT_LIST))
    yield (detail := replace(detail, fields=2)), SHORT_LIST
    yield (detail := replace(detail, prose=3, fields=1)), SHORT_LIST
    yield (detail := replace(detail, has_fields_beside_advice=False)), SHORT_LIST

    for source in reversed(range(1, USUAL_EXCERPT)):
        if source == SHORT_EXCERPT:
            yield (detail := replace(detail, has_tests=False)), SHORT_LIST
        if source < SHORT_EXCERPT:
            yield (detail := replace(detail, prose=2)), SHORT_LIST
        yield (detail := replace(detail, source=source)), SHORT_LIST
    yield (detail := replace(detail, prose=1)), SHORTEST_LIST

    for rows in (8, 6, 4, 3):
        yield (detail := replace(detail, cause=rows)), SHORTEST_LIST
    # The broken rule says what to change, so it gives way only to the beginning of the cause.
    yield (detail := replace(detail, has_advice=False)), SHORTEST_LIST
    for rows in (2, 1):
        yield (detail := replace(detail, cause=rows)), SHORTEST_LIST


def count_rows(lines: Sequence[str], width: int) -> int:
    """Return how many rows of a terminal these lines take."""
    rows = (row for line in lines for row in fit(rename_tests(line), width).split("\n"))
    return sum(max(1, -(-cells.width(row) // width)) for row in rows)


def _is_defect(defect: Defect) -> bool:
    """Whether it counts as one: inconclusive results and the total limit are only listed with the defects."""
    return not (defect.is_inconclusive or defect.is_total_limit)


def _counts_text(defects: Sequence[Defect], counts: Counts, noun: str, *, has_counts: bool) -> str:
    """Return ``2 defects, 8 failed tests``, with the numbers of the last line."""
    found = sum(map(_is_defect, defects))
    results = (each.result for defect in defects for each in (*defect.records, *defect.likely))
    tests = {result.id for result in results if result.verdict.is_failure}
    unit = (
        "failed test" if len(tests) == counts.failed else "failed run"
    )  # a test can fail with several seeds
    text = pluralize(found, noun) if found else "no defect found"
    if found and has_counts:
        text += f", {pluralize(counts.failed, unit)}"
    inconclusive = counts.shown["inconclusive"]
    if inconclusive and has_counts:
        text += f", {inconclusive:,} inconclusive"
    if counts.over_limit or any(defect.is_total_limit for defect in defects):
        text += "; total time limit reached"
    return text


def _heading(defects: Sequence[Defect], counts_text: str, width: int) -> str:
    """Return the line above the full report: the counts, and that defect in a few words."""
    first = defects[0]
    text = counts_text
    if sum(map(_is_defect, defects)) > 1:
        text += "; fix this first"
    code = first.shown.failure.code
    if code and code.headline:
        return shorten(f"{text}: {headline(first.shown)}", width)
    return text


# One line for a defect or a finding whose report is not shown: what it is, and the command that shows the rest.
#
#       S0 voted twice (raft.go:212)  TestPersist12C +2  raftkit why k7x2m
#       TooManyRPCs                   TestCount2B        raftkit why b3n9d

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
