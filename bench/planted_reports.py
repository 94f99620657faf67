"""Judges raftkit's report on a planted bug, whose place is known. ``mutations.py --reports`` counts these judgements.

The place is *shown* if the last screen of a terminal of 80 by 24 has the bug's line in an excerpt, or names it as in
``raft.go:131``. A deleted statement has no line, so any line within two of it counts. A mark ``>`` is *right* if it is
within two lines of the bug.
"""

import json
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from line_mutations import Mutation

COLUMNS, ROWS = 80, 24
NEAR = 2
_PLACE = re.compile(r"([\w.-]+\.(?:go|py)):(\d+)")
_NEXT_FILE = re.compile(r" +(?:in \S+|declared) \((\S+)\):$")
_SOURCE = re.compile(r" {4,}(?:(\S) +)?(\d+)(?:  |$)")
Result = dict[str, Any]
"""A failed test, as in the output of ``--json``."""


class ScreenLine(NamedTuple):
    """A line of source that a screen shows or names. ``file`` has no folder."""

    file: str
    line: int
    mark: str = ""

    def is_within(self, lines: int, bug: Mutation) -> bool:
        return self.file == Path(bug.file).name and abs(self.line - bug.line) <= lines


def find_failed_test(results: Path) -> Result | None:
    """Return the first failed test in a file of ``--json``. A lab that does not compile leaves no such file."""
    tests = json.loads(results.read_text())["tests"] if results.exists() else []
    return next((each for each in tests if each.get("failure")), None)


def lines_on_screen(output: str) -> Iterator[ScreenLine]:
    """Yield the lines of source that are still in view when a command has printed this."""
    rows = [
        line[at : at + COLUMNS] for line in output.splitlines() for at in range(0, len(line) or 1, COLUMNS)
    ]
    file = ""
    for row in rows[1 - ROWS :]:  # the prompt takes the last row
        if source := _SOURCE.match(row):
            yield ScreenLine(file, int(source[2]), source[1] or "")
        elif heading := _NEXT_FILE.match(row):
            file = heading[1]
        else:
            for file, line in _PLACE.findall(row):
                yield ScreenLine(file, int(line))


def judge_screen(output: str, bug: Mutation) -> dict[str, bool]:
    """Say whether a command's last screen shows the place of a bug, has a mark, and has it at that place."""
    lines = list(lines_on_screen(output))
    marked = [each for each in lines if each.mark == ">"]
    return {
        "is_shown": any(each.is_within(NEAR if bug.kind == "statement" else 0, bug) for each in lines),
        "has_mark": bool(marked),
        "is_mark_right": any(each.is_within(NEAR, bug) for each in marked),
    }


def find_blamed(result: Result, bugs: Sequence[Mutation]) -> Mutation | None:
    """Return the bug that a failure's cause points to: the one in its function, or else the only one in its excerpt."""
    code, explanation = result["failure"]["code"], result["failure"]["explanation"]
    if not (code and explanation and explanation["broken_by"]):
        return None
    for lines in ([code], code["lines"]):
        functions = {(Path(each["file"]).name, each["function"]) for each in lines}
        blamed = [bug for bug in bugs if (Path(bug.file).name, bug.function) in functions]
        if len(blamed) == 1:
            return blamed[0]
    return None


def judge_cause(with_both: Result, without_blamed: Result | None) -> str:
    """Say what the run without the blamed bug makes of a cause.

    It is ``false`` if the failure stays the same, to the moment. It is ``doubtful`` if the test fails in the same words
    at another moment: then each bug may be enough for the failure. Otherwise it is ``true``.
    """
    if without_blamed is None or without_blamed["reason"] != with_both["reason"]:
        return "true"
    return "false" if without_blamed["lab_seconds"] == with_both["lab_seconds"] else "doubtful"


def screens_text(rows: Sequence[dict[str, Any]]) -> str:
    """Sum up the rows of single bugs that have failed a test."""
    shown, marks, right = (sum(row[key] for row in rows) for key in ("is_shown", "has_mark", "is_mark_right"))
    return f"The screen shows the place of {shown} of {len(rows)} bugs. Of {marks} marks, {right} are right."


def causes_text(rows: Sequence[dict[str, Any]]) -> str:
    """Sum up the rows of pairs that have failed a test."""
    causes = Counter(row["cause"] for row in rows)
    return (
        f"Of {len(rows)} pairs, {causes['true']} have a true cause, {causes['false']} a false one, and "
        f"{causes['doubtful']} a doubtful one. In {causes['neither']}, neither bug is blamed."
    )
