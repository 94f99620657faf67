"""The lab's look: the two lines that its tester prints for a test.

::

    Test (2C): Figure 8 ...
      ... Passed --  31.2  5  580  130675  32
"""

from raftkit.course.names import shown_part
from raftkit.model import Result, Verdict
from raftkit.support.text import sanitize_line

LEGEND = "columns above: seconds, servers, RPCs, bytes, commands committed (0 if unknown)"
WORDS = {
    Verdict.PASSED: "Passed",
    Verdict.FAILED: "FAILED",
    Verdict.TIMED_OUT: "TIMED OUT",
    Verdict.DEADLOCKED: "DEADLOCKED",
    Verdict.BUSY: "BUSY",
    Verdict.CRASHED: "CRASHED",
    Verdict.VACUOUS: "VACUOUS",
    Verdict.NOT_APPLICABLE: "not applicable",
    Verdict.ERROR: "ERROR",
    Verdict.NOT_RUN: "not run",
}
"""A verdict as the console says it: what passed is quiet, what did not is loud."""


def heading(part: str, title: str) -> str:
    """The line that names a test."""
    return f"Test ({sanitize_line(shown_part(part))}): {sanitize_line(title)} ..."


def ending(result: Result) -> str:
    """The line that says how it went, columns as wide as the lab's. A failure ends with the name that runs it."""
    if result.verdict is Verdict.NOT_RUN:
        return f"  ... {WORDS[result.verdict]}"
    numbers = f"{result.lab_seconds:4.1f}"
    if result.servers:  # otherwise nothing was counted
        numbers += f"  {result.servers} {result.rpcs:4d} {result.bytes:7d} {result.commits:4d}"
    word = "inconclusive" if result.is_excused else WORDS[result.verdict]
    if result.verdict.is_fine:
        return f"  ... {word} --  {numbers}"
    return f"  ... {word} --  {numbers}  {sanitize_line(result.id)}"
