"""What is left, as a file to keep: a suite, and above it what failed, with whom, and how to see it again."""

from pathlib import Path
from textwrap import wrap

from raftkit.report.failure_layout import relative_path
from raftkit.report.reported_result import repeat_command
from raftkit.run_options import run_options
from raftkit.shrink.candidate_check import ShrinkTarget
from raftkit.shrink.search import Candidate
from raftkit.shrink.suite_tree import Quoted, Tree, put, suite_text, test_path, the_test
from raftkit.text import sanitize_line

WIDTH = 108
"""Characters of a line of a comment."""
LONGEST_KIND = 60
"""Characters of a failure's name in a title."""


def page(failing: Candidate, subject: ShrinkTarget, *, origin: str, sizes: str, path: Path) -> str:
    """Return the file's text.

    Args:
        failing: What is left.
        subject: Whom it fails with.
        origin: Which test it was cut from, and its seed.
        sizes: What became less.
        path: Where it will lie.
    """
    result = failing.result
    failure = result.failure
    what = f"{failure.kind}: {failure.summary}" if failure else result.reason
    sound = " The reference passes it." if subject.sound else ""
    lines = [
        *wrap(sanitize_line(what), WIDTH),
        "",
        *wrap(
            f"{sanitize_line(subject.named)} fails this test. "
            f"It was made from {sanitize_line(origin)}: {sizes}.{sound}",
            WIDTH,
        ),
        "To repeat the failure:",
        f"  {repeat_line(failing, subject, path)}",
    ]
    return "".join(f"# {line}".rstrip() + "\n" for line in lines) + "\n" + suite_text(_titled(failing))


def _titled(failing: Candidate) -> Tree:
    """What the test is called now: its own title told of what has been cut away."""
    failure = failing.result.failure
    kind = sanitize_line(failure.kind if failure else failing.result.verdict)[:LONGEST_KIND]
    title = f"{kind}, shrunk" if kind.isalnum() else Quoted(f"{kind}, shrunk")
    body = {name: value for name, value in the_test(failing.tree).items() if name != "title"}
    return put(failing.tree, test_path(failing.tree), {"title": title, **body})


def repeat_line(failing: Candidate, subject: ShrinkTarget, path: Path) -> str:
    """Return the command that makes it fail again."""
    options = run_options(subject.request.limits, subject.request.mode)
    return sanitize_line(repeat_command([relative_path(str(path))], subject.named, failing.seed, options))
