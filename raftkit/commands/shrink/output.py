"""The file that shrinking writes: the smallest suite, below a comment on what failed and how to repeat it."""

from pathlib import Path
from textwrap import wrap

from raftkit.commands.shrink.candidate_check import ShrinkTarget
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.suite_tree import Quoted, Tree, put, suite_text, test_path, the_test
from raftkit.course.names import rename_tests
from raftkit.report.reported_result import repeat_command
from raftkit.runs.options import run_options
from raftkit.support.paths import relative_path
from raftkit.support.text import sanitize_line

WIDTH = 108
"""The width of the comment, in characters."""
LONGEST_KIND = 60
"""The most characters of a failure's kind in a title."""


def page(failing: Candidate, target: ShrinkTarget, *, origin: str, sizes: str, path: Path) -> str:
    """Return the file's text.

    Args:
        failing: The smallest failing candidate.
        origin: Which test it was cut from, and its seed.
        sizes: The sizes before and after shrinking.
    """
    result = failing.result
    failure = result.failure
    what = f"{failure.kind}: {failure.summary}" if failure else result.reason
    sound = " raftkit's own Raft passes it." if target.sound else ""
    lines = [
        *wrap(sanitize_line(what), WIDTH),
        "",
        *wrap(
            f"{sanitize_line(target.named)} fails this test. The test was shrunk from "
            f"{sanitize_line(origin)}: {sizes}.{sound}",
            WIDTH,
        ),
        "To repeat the failure:",
        f"  {repeat_line(failing, target, path)}",
    ]
    if rename_tests(result.id) != result.id:
        lines.append("The test keeps its original name, because its random numbers depend on the name.")
    return "".join(f"# {line}".rstrip() + "\n" for line in lines) + "\n" + suite_text(_titled(failing))


def _titled(failing: Candidate) -> Tree:
    """Return the suite with a new title: the old one described steps that have been cut."""
    failure = failing.result.failure
    kind = sanitize_line(failure.kind if failure else failing.result.verdict)[:LONGEST_KIND]
    title = f"{kind}, shrunk" if kind.isalnum() else Quoted(f"{kind}, shrunk")
    body = {name: value for name, value in the_test(failing.tree).items() if name != "title"}
    return put(failing.tree, test_path(failing.tree), {"title": title, **body})


def repeat_line(failing: Candidate, target: ShrinkTarget, path: Path) -> str:
    """Return the command that repeats the failure."""
    options = run_options(target.request.limits, target.request.mode)
    return sanitize_line(repeat_command([relative_path(str(path))], target.named, failing.seed, options))
