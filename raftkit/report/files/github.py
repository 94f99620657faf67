"""On GitHub Actions, shows each defect on its line of code, and writes a summary of the job.

Annotations go to standard error, so that standard output is the same as anywhere else. The commands in them stay
``raftkit ...``, because their reader pastes them on another machine. The limits are those of GitHub's runner
(``ExecutionContext.cs`` and ``FileCommandManager.cs`` in actions/runner).

A defect without a line in the user's code is shown on the line of the test, or else only on the page of the run. A
compile error appears on the first line that the compiler names, and an inconclusive result is a warning.
"""

import os
import re
import sys
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import quote

from raftkit.course.names import rename_tests
from raftkit.model import Failure
from raftkit.report.checks.check_summary import CheckSummary
from raftkit.report.checks.finding_text import finding_report, finding_title
from raftkit.report.checks.warning_summary import warning_lines
from raftkit.report.defects import Defect
from raftkit.report.ending import GO_TEST_REFUSES, CommandEnding
from raftkit.report.failure.rows import own_frames
from raftkit.report.failure.short_failure import PLAIN_WIDTH, WHOLE, headline
from raftkit.report.failure.source_listing import path_from_here, with_paths
from raftkit.report.files.json_report import refused_lines
from raftkit.report.screen.last_screen import Report, defect_report
from raftkit.report.screen.terminal import print_error
from raftkit.support.text import pluralize, sanitize_line, sanitize_lines, shorten
from raftkit.support.workflow_commands import escape_commands, is_github_actions, workflow_command

MOST_ANNOTATIONS = 10
"""Of each level, in one step. The runner drops the others."""
LONGEST_MESSAGE = 4096
LONGEST_TITLE = 255
SUMMARY_BYTES = 1024 * 1024
"""For all commands of one step together. The runner rejects a larger summary as a whole."""
SUMMARY_IS_FULL = b"GitHub limits the size of this summary. The log of the step has the rest.\n\n"

_MARKDOWN_PUNCTUATION = re.compile(r"[\\`*_\[\]<>&~#$|]")


@dataclass(frozen=True, slots=True)
class RepositoryLine:
    """A line of a file, whose path begins at the root of the repository."""

    file: str
    line: int


@dataclass(frozen=True, slots=True, kw_only=True)
class Annotation:
    """A message that GitHub shows beside a line of code or, without a ``place``, on the page of the run."""

    title: str
    message: str
    place: RepositoryLine | None
    level: str = "error"


def publish_run(
    verdict_line: str,
    overview: Iterable[str],
    defects: Sequence[Defect],
    report: Report = defect_report,
    findings: Sequence[Annotation] = (),
) -> None:
    """Report a finished run to GitHub Actions; do nothing elsewhere. ``overview`` is its table, with any notes."""
    if not is_github_actions():
        return
    annotations = [
        Annotation(
            title=f"{defect.shown.failure.title}: {headline(defect.shown)}",
            message="\n".join(report(defect, PLAIN_WIDTH, WHOLE)),
            place=_first_in_repository(_places(defect.shown.failure, defect.shown.implementation)),
            level="warning" if defect.is_inconclusive else "error",
        )
        for defect in defects
    ]
    annotations += findings
    verdict, *columns = verdict_line.split("  ")
    # The current folder says nothing on GitHub's page.
    counts = " · ".join(column for column in columns if column != ".")
    head = f"## raftkit: {verdict}\n\n{_markdown(counts)}\n\n"
    _annotate(annotations)
    _append_summary([head, *map(_section, annotations), _code_block("\n".join(overview))])


def finding_annotations(checks: CheckSummary, ending: CommandEnding) -> list[Annotation]:
    """Return the findings, and whatever else fails the command outside its runs. Only what fails it is an error."""
    annotations = [
        Annotation(
            title=finding_title(each),
            message="\n".join(finding_report(each, checks.runs, PLAIN_WIDTH)),
            place=_first_in_repository(_places(each.record.failure, each.record.implementation)),
            level="error" if each.fails_command else "warning",
        )
        for each in checks.findings
    ]
    if refusal := ending.go_test_refusal:
        message = "\n".join(warning_lines(refusal, "error: "))
        annotations.append(Annotation(title=GO_TEST_REFUSES, message=message, place=None))
    if side := ending.side_failure:
        annotations.append(Annotation(title=side.title, message="\n".join(side.lines()), place=None))
    return annotations


def publish_refusal(text: str, package: str = "") -> None:
    """Report why no test could run. A compile error or a mistake in a suite appears on the first line that it names."""
    if not is_github_actions():
        return
    place = _first_in_repository((named.file, named.line) for named in refused_lines(text, package))
    annotation = Annotation(title=text.partition("\n")[0], message=text, place=place)
    _annotate([annotation])
    _append_summary(["## raftkit could not run the tests\n\n", _section(annotation)])


# -- Where an annotation goes


def _places(failure: Failure, implementation: str) -> Iterator[tuple[Path, int]]:
    """Yield the lines that a failure is about, the best first: the marked line, the stack, and the line of the test."""
    if failure.code:
        yield Path(with_paths(failure.code, implementation).file), failure.code.line
    for frame in own_frames(failure):
        yield Path(path_from_here(frame.file, implementation)), int(frame.line)
    if failure.where:
        yield Path(failure.where.suite), failure.where.line


def _first_in_repository(places: Iterable[tuple[Path, int]]) -> RepositoryLine | None:
    workspace = Path(os.environ.get("GITHUB_WORKSPACE", "")).resolve()
    for file, line in places:
        if not os.path.isfile(file) or ".raftkit" in file.parts:  # a generated suite is in no commit
            continue
        path = file.resolve()
        if folders := [folder for folder in reversed(path.parents) if folder.is_relative_to(workspace)]:
            # With `path:`, actions/checkout puts the repository into a folder of the workspace.
            root = next((folder for folder in folders if (folder / ".git").exists()), workspace)
            return RepositoryLine(str(path.relative_to(root)), line)
    return None


# -- Annotations


def _annotate(annotations: Sequence[Annotation]) -> None:
    lines = []
    for level in ("error", "warning"):
        lines += [_command(each) for each in annotations if each.level == level][:MOST_ANNOTATIONS]
    if left_out := len(annotations) - len(lines):
        text = f"GitHub limits the number of annotations. The job summary has {pluralize(left_out, 'more defect')}."
        lines.append(workflow_command("notice", text, title="raftkit"))
    with suppress(OSError):  # a closed stream must not change the verdict
        for line in lines:
            print(line, file=sys.stderr, flush=True)


def _command(annotation: Annotation) -> str:
    place = annotation.place
    return workflow_command(
        annotation.level,
        shorten(_plain(annotation.message), LONGEST_MESSAGE),
        **({"file": place.file, "line": str(place.line)} if place else {}),
        title=shorten(escape_commands(_plain(annotation.title)), LONGEST_TITLE),
    )


def _plain(text: str) -> str:
    return rename_tests(sanitize_lines(text))


# -- The summary


def _append_summary(sections: Iterable[str]) -> None:
    if not (path := os.environ.get("GITHUB_STEP_SUMMARY")):
        return
    try:
        with open(path, "ab") as file:
            for section in map(str.encode, sections):
                room = SUMMARY_BYTES - file.tell() - len(SUMMARY_IS_FULL)
                if len(section) > room:
                    file.write(SUMMARY_IS_FULL if room >= 0 else b"")
                    break
                file.write(section)
    except OSError as error:
        print_error(f"warning: the job summary could not be written to {path}: {error.strerror}")


def _section(annotation: Annotation) -> str:
    link = f"{_link(annotation.place)}\n\n" if annotation.place else ""
    return f"### {_markdown(shorten(annotation.title, LONGEST_TITLE))}\n\n{link}{_code_block(annotation.message)}"


def _link(place: RepositoryLine) -> str:
    """Return ``raft.go:131``, as a link to that line in the tested commit."""
    text = _markdown(f"{place.file}:{place.line}")
    server, repository, commit = map(os.environ.get, ("GITHUB_SERVER_URL", "GITHUB_REPOSITORY", "GITHUB_SHA"))
    if not (server and repository and commit):
        return text
    return f"[{text}]({server}/{repository}/blob/{commit}/{quote(os.fsencode(place.file))}#L{place.line})"


def _markdown(text: str) -> str:
    return _MARKDOWN_PUNCTUATION.sub(r"\\\g<0>", rename_tests(sanitize_line(text)))


def _code_block(text: str) -> str:
    """Fence a text with more backticks than it has in a row, so that nothing in it can end the block."""
    text = _plain(text)
    fence = "`" + max(["``", *re.findall("`+", text)], key=len)
    return f"{fence}text\n{text}\n{fence}\n\n" if text else ""
