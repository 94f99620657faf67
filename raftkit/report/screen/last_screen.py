"""The end of a run with failures: a line for each defect, and the report to start with.

::

    2 defects, 8 failed tests
      1  persist saves nothing yet             raft.go:131  7 tests
      2  no leader within 5 s; no cause found                1 test
    start with 1
    TermNotSaved: S2 acted in term 4 without saving it
      cause   ...

Readers see only the rows that their terminal has. So these lines shrink until they fit, and the other reports stand
above them.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from raftkit.course.names import rename_tests
from raftkit.report.defects import Defect
from raftkit.report.ending import Counts
from raftkit.report.failure.short_failure import (
    NO_CAUSE,
    WHOLE,
    Detail,
    headline,
    lacks_cause,
    short_place,
    short_report,
)
from raftkit.report.log_view import cells
from raftkit.report.screen.folding import fit
from raftkit.support.text import pluralize, shorten

COLUMNS, ROWS = 80, 24
"""The smallest usual terminal. A pipe gets the same lines, since its end is mostly read on a terminal."""
SPARE_ROWS = 2
"""For the shell's prompt, and for the line of ``--watch``."""
LONGEST_PLACE = 32
"""Characters of a file's name and a line's number, as in ``raft_install_snapshot.go:1024``."""
SHORTEST_HEADLINE = 24
LONG_LIST, SHORT_LIST, SHORTEST_LIST = 12, 3, 2
"""Rows of the list of defects. Their reports stand above it anyway."""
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
) -> list[str]:
    """Return all reports. The list, the first report and the lines ``below``, which the caller prints, fit a screen.

    Args:
        are_grouped: False if their lines were not looked for. One bug may then be several of the ``defects``.
        has_counts: Whether the first line counts the failures, too.
    """
    width, noun = width or COLUMNS, "defect" if are_grouped else "symptom"
    lines: list[str] = []
    for number, defect in reversed([*enumerate(defects, 1)][1:]):
        word = "inconclusive" if defect.is_inconclusive else "limit" if defect.is_total_limit else noun
        lines += [f"{word} {number}", *report(defect, width, WHOLE), ""]
    rows = max(height or ROWS, ROWS) - count_rows(below, width)

    heading = _counts_text(defects, counts, noun, has_counts=has_counts)

    def last(detail: Detail, listed: int) -> list[str]:
        return [*_overview(defects, heading, listed, width), *report(defects[0], width, detail)]

    return [*lines, *shrunk(last, width, rows)]


def shrunk(lines_for: Callable[[Detail, int], list[str]], width: int, rows: int) -> list[str]:
    """Return the fullest lines that leave the spare rows free. ``lines_for`` also gets the rows for a list."""
    room = rows - SPARE_ROWS

    def fits(step: tuple[Detail, int]) -> bool:
        return count_rows(lines_for(*step), width) <= room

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
    yield from ((detail, listed) for listed in (6, 4, SHORT_LIST))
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


def _counts_text(defects: Sequence[Defect], counts: Counts, noun: str, *, has_counts: bool) -> str:
    """Return ``2 defects, 8 failed tests``, with the numbers of the last line."""
    found = sum(not (defect.is_inconclusive or defect.is_total_limit) for defect in defects)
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
        text += "; the run reached its total limit"
    return text


def _overview(defects: Sequence[Defect], text: str, most: int, width: int) -> Iterator[str]:
    """The heading's ``text``, and a list of at most so many rows. A single defect needs no list."""
    if len(defects) == 1:
        code = defects[0].shown.failure.code
        yield shorten(f"{text}: {headline(defects[0].shown)}", width) if code and code.headline else text
        return
    yield text
    listed = defects if len(defects) <= most else defects[: most - 1]
    yield from _table(listed, width)
    if len(listed) < len(defects):
        yield f"     and {len(defects) - len(listed)} more, above"
    yield "start with 1"


def _end_of(place: str) -> str:
    return place if len(place) <= LONGEST_PLACE else f"…{place[1 - LONGEST_PLACE :]}"


def _table(defects: Sequence[Defect], width: int) -> Iterator[str]:
    places = [_end_of(short_place(defect.shown.failure)) for defect in defects]
    tests = [pluralize(len(each.tests), "test") for each in defects]
    place_width, tests_width = max(map(len, places)), max(map(len, tests))
    room = max(width - len(f"{'':5}  {'':{place_width}}  {'':{tests_width}}"), SHORTEST_HEADLINE)
    texts = []
    for defect, place in zip(defects, places, strict=True):
        ending = f"; {NO_CAUSE}" if lacks_cause(defect.shown.failure) else ""
        own_room = room if place else room + place_width + 2  # the place's column is free
        texts.append(shorten(headline(defect.shown), own_room - len(ending)) + ending)
    text_width = min(room, max(map(len, texts)))
    for number, (text, place, count) in enumerate(zip(texts, places, tests, strict=True), 1):
        start = f"{text:<{text_width}}  {place}" if place else text
        yield f"{number:>3}  {start:<{text_width + 2 + place_width}}  {count}"
