"""The output of shrinking: the smallest suite, below a comment on what failed, and the advice on how to keep it."""

import shlex
from dataclasses import replace
from pathlib import Path
from textwrap import wrap

from raftkit.commands.shrink.candidate_check import ShrinkTarget
from raftkit.commands.shrink.other_seeds import SeedSurvey
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.suite_tree import Quoted, Tree, put, suite_text, test_path, the_test, with_seeds
from raftkit.commands.suite_output import portable_message, portable_path, portable_repeat
from raftkit.course.names import rename_tests
from raftkit.report.reported_result import repeat_command
from raftkit.sessions.options import run_options
from raftkit.support.option_values import seeds_phrase
from raftkit.support.paths import relative_path
from raftkit.support.text import pluralize, sanitize_line

WIDTH = 108
"""The width of the comment, in characters."""
LONGEST_KIND = 60
"""The most characters of a failure's kind in a title."""


def page(failing: Candidate, target: ShrinkTarget, survey: SeedSurvey, *, sizes: str, path: Path) -> str:
    """Return the file's text.

    Args:
        failing: The smallest failing candidate.
        survey: Its runs with other seeds.
        sizes: The sizes before and after shrinking.
    """
    result = failing.result
    failure = result.failure
    what = f"{failure.kind}: {failure.summary}" if failure else result.reason
    request = target.request
    origin = f"{rename_tests(request.test)} of {Path(request.suite).name}, seed {request.seed}"
    sound = " raftkit's own Raft passes it." if target.sound and not survey.unfair_seeds else ""
    options = run_options(request.limits, request.mode)
    lines = [
        *wrap(sanitize_line(portable_message(what)), WIDTH),
        "",
        *wrap(
            f"{sanitize_line(portable_path(target.named))} fails this test. The test was shrunk from "
            f"{sanitize_line(origin)}: {sizes}.{sound}",
            WIDTH,
        ),
        "To repeat the failure:",
        f"  {portable_repeat(path, target.named, failing.seed, options)}",
    ]
    if rename_tests(result.id) != result.id:
        lines.append("The test keeps its original name, because its random numbers depend on the name.")
    comment = "".join(f"# {line}".rstrip() + "\n" for line in lines)
    tree = with_seeds(_titled(replace(failing, tree=survey.tree)), survey.pinned_seeds)
    return f"{comment}\n{suite_text(tree)}"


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


def keep_lines(survey: SeedSurvey, path: Path) -> list[str]:
    """Return the last lines of the screen: which seeds show the bug, and how to keep the test."""
    request = survey.target.request
    others = "no other seed was tried"
    if survey.others_tried:
        others = (
            f"the bug shows with {survey.others_failed} of {pluralize(survey.others_tried, 'other seed')}"
        )
    lines = [f"seeds     {others}; the file pins {pluralize(len(survey.pinned_seeds), 'seed')}"]

    if survey.unfair_seeds:
        seeds = seeds_phrase(sorted(survey.unfair_seeds))
        lines.append(f"warning   raftkit's own Raft does not pass it with {seeds},")
        lines.append("          so a random seed may not pass after your fix either")

    if request.mode.sought_step:
        lines.append("note      the bug shows as a finding, so the command below may pass with it")

    options = run_options(request.limits, request.mode)
    if options:
        # Settings cannot hold most options, so a plain command could pass with the bug.
        words = ["raftkit", "test", relative_path(str(path)), "--impl", survey.target.named, *options]
        lines.append("keep      commit the file, and always run it with the options of its seeds:")
        lines.append(f"          {sanitize_line(shlex.join(words))}")
    else:
        lines.append("keep      commit the file, and add it to `tests` in your project's settings;")
        lines.append("          see `raftkit docs settings`")
    return lines
