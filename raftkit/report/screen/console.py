"""A run on the console: the lab's lines in suite order, then a table or the defects, and the verdict.

What reports failures is imported where it is used, because a run that passes would spend 3 % of its start on it.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING
from zlib import crc32

from msgspec import UNSET

from raftkit.course.names import shown_part
from raftkit.model import APP_PART_UNREAD, MISSING_PARTS, SECOND, Result, Verdict, comes_last
from raftkit.report.checks.check_summary import NO_CHECKS, CheckSummary
from raftkit.report.checks.unchecked import UncheckedSummary, covered_lines, variable_lines
from raftkit.report.checks.warning_summary import WarningSummary
from raftkit.report.ending import CommandEnding
from raftkit.report.failure.advised_commands import more_lines, with_argument
from raftkit.report.hidden_lines import hidden_lines_note
from raftkit.report.reported_result import ReportedResult
from raftkit.report.screen import lab_output
from raftkit.report.screen.lab_output import LEGEND, heading
from raftkit.report.screen.terminal import Screen
from raftkit.support.text import sanitize_line
from raftkit.support.workflow_commands import is_github_actions

if TYPE_CHECKING:
    from raftkit.report.defects import Defect

# -- Log lines


TOPIC_WIDTH = 10
_COLOURS = ("cyan", "magenta", "yellow", "blue", "green", "bright_cyan", "bright_magenta", "bright_blue")
_LOUD = {"error": "red", "critical": "bold red", "warning": "bright_yellow"}


def log_line(at_ns: int, author: str, topic: str, text: str, fields: dict[str, str]) -> str:
    """Return the line::

    2.314208s  S2  vote        granted                          term=4 to=1
    """
    pairs = " ".join(f"{sanitize_line(key)}={sanitize_line(value)}" for key, value in fields.items())
    topic = sanitize_line(topic)[:TOPIC_WIDTH]
    line = f"{at_ns / SECOND:11.6f}s  {author:<3} {topic:<{TOPIC_WIDTH}}  {sanitize_line(text):<40}  {pairs}"
    return line.rstrip()


def topic_style(topic: str) -> str:
    """Return the style of a topic: always the same for the same word."""
    return _LOUD.get(topic.lower()) or _COLOURS[crc32(topic.encode("utf-8", "replace")) % len(_COLOURS)]


# -- The final table and the last line


Planned = Mapping[str, int]
"""How many results each part has if the run does not end early."""


def table(results: Sequence[Result], planned: Planned, ending: CommandEnding | None = None) -> list[str]:
    """Return a row a part, and a total when there is more than one part. That has the verdict of the ``ending``."""
    rows = [
        (
            sanitize_line(shown_part(part)),
            [each for each in results if each.part == part],
            planned.get(part, 0),
        )
        for part in _parts(results)
    ]
    if len(rows) > 1:
        rows.append(("all", list(results), sum(planned.values())))
    width = max([len("part"), *(len(name) for name, _, _ in rows)])
    header = f"{'part':<{width}}  {'passed':>9}  {'virtual s':>9}  {'real s':>7}  {'CPU s':>7}"
    lines = [_row(name.ljust(width), own, count) for name, own, count in rows]
    if len(rows) > 1 and ending and (ending.reasons or ending.fails_on_finding):
        lines[-1] = _row("all".ljust(width), results, sum(planned.values()), ending.word)
    return [header, *lines]


def _parts(results: Sequence[Result]) -> list[str]:
    """Return the course's parts in its order, and then the others as they ran.

    Go runs tests in the order of their files' names, so 2B can run before 2A.
    """
    parts = dict.fromkeys(result.part for result in results)
    numbered = sorted(part for part in parts if part[:1].isdigit())
    return [*numbered, *(part for part in parts if part not in numbered)]


def _row(name: str, results: Sequence[Result], planned: int, word: str = "") -> str:
    ending = CommandEnding.of(results, planned)
    counts = ending.counts
    passed = f"{counts.passed}/{counts.made + counts.not_run - counts.not_applicable}"
    return (
        f"{name}  {passed:>9}  {sum(each.lab_seconds for each in results):9.1f}"
        f"  {sum(each.wall_seconds for each in results):7.2f}"
        f"  {sum(each.cpu_seconds for each in results):7.2f}  {word or ending.word}"
    )


def last_line(
    ending: CommandEnding,
    results: Sequence[Result],
    implementation: str,
    seeds: str,
    wall_seconds: float,
    cpu_seconds: float = 0.0,
    missing: Collection[str] = (),
    findings: Sequence[str] = (),
) -> str:
    """Return the last line of a run: verdict, counts, implementation, seed, seconds.

    ``cpu_seconds`` is the processor time of the whole command, which includes that of the tests. Tests that
    need the ``missing`` parts of the implementation were left out, and are not counted.
    """
    lab_seconds = sum(result.lab_seconds for result in results)
    cpu_seconds = max(cpu_seconds, sum(result.cpu_seconds for result in results))
    counts = ending.count_texts(findings)
    kinds = {result.failure.kind for result in results if result.failure is not None}
    parts = " and ".join(part for kind, part in MISSING_PARTS.items() if kind in kinds or part in missing)
    counts += [f"not applicable: {parts}"] if parts else []
    return (
        f"{ending.word}  {', '.join(counts)}  {sanitize_line(implementation)}  {seeds}"
        f"  {lab_seconds:.1f} s virtual, {wall_seconds:.1f} s real, {cpu_seconds:.1f} s CPU"
    )


_STYLES = {
    Verdict.PASSED: "green",
    Verdict.NOT_RUN: "dim",
    Verdict.NOT_APPLICABLE: "green",
    Verdict.VACUOUS: "bold yellow",
    Verdict.ERROR: "bold yellow",
}
INDENT = "    "
"""Before each line of a failure."""


@dataclass(eq=False)
class Console:
    """Prints a run as it goes. Results must come in suite order.

    ``in_full`` shows the first failure of each defect in full, as soon as it comes. ``height`` is in rows.
    """

    screen: Screen
    implementation: str
    seeds: Sequence[int]
    quiet: bool
    storms_last: bool = False
    in_full: bool = False
    missing: Collection[str] = ()
    height: int | None = None
    planned: Planned = field(default_factory=dict)

    def __post_init__(self) -> None:
        self._failures: list[ReportedResult] = []
        self._places: dict[tuple[str, int, str], int] = {}
        """The places of the failures, by test, seed and folder."""
        self._unexplained: set[int] = set()
        """The places of those whose report is printed later, if at all."""
        self._keys: set[tuple[str, ...]] = set()
        self._headed = ""
        """The test whose heading is printed already, so that its result needs none."""
        self._seed_shown: int | None = None
        self._warned: set[str] = set()
        self._warnings_of_passes: list[str] = []
        """They wait for the summary: among the lines of the tests, they would scroll away unread."""
        self._covered: list[str] = []
        self._repeat_by_hidden_level: dict[int, str] = {}
        """For each level of hidden log lines, the repeat command of the first run that had them."""

    def first_line(self, seeds_text: str, why: str) -> None:
        """Say what is tested and with which seed, before anything else."""
        note = f"   ({why})" if why else ""
        self.screen.line(f"raftkit: {sanitize_line(self.implementation)}   {seeds_text}{note}", "bold")

    def started(self, test: str, part: str, title: str) -> None:
        """Name a test before its log lines; its result then comes without the name."""
        if not self.quiet and self._headed != test:
            self.screen.line(heading(part, title))
            self._headed = test

    def log(self, at_ns: int, author: str, topic: str, text: str, fields: dict[str, str]) -> None:
        """Print a line that the implementation logged."""
        self.screen.line(log_line(at_ns, author, topic, text, fields), topic_style(topic))

    def result(
        self, record: ReportedResult, *, in_full: bool = False, is_explained_later: bool = False
    ) -> None:
        """Print how a test went. Failures are explained at the end.

        ``in_full`` means for this result what it means for the whole console. A failure that
        ``is_explained_later`` gets its report from :meth:`explained`.
        """
        result = record.result
        if result.hidden_log_level is not UNSET:
            self._repeat_by_hidden_level.setdefault(result.hidden_log_level, record.repeat)
        if result.app_variables and not self._covered:
            for line in () if self.quiet else variable_lines(result.app_variables):
                self.screen.line(line)
        if result.app_variables and not (self._covered and APP_PART_UNREAD in result.app_variables):
            self._covered = covered_lines(result.app_variables)
        warnings = [with_argument(warning, record.argument) for warning in result.warnings]
        if result.verdict.is_fine:
            self._warnings_of_passes += warnings
        else:
            for warning in warnings:
                self.warn(warning)
        has_failed = not (result.verdict.is_fine or result.verdict is Verdict.NOT_RUN)
        is_new = has_failed and self._add_failure(record)
        if has_failed and is_explained_later:
            self._unexplained.add(len(self._failures) - 1)
        if self.quiet and result.verdict.is_fine:
            return
        # These come test by test, not seed by seed.
        is_last = self.storms_last and comes_last(result.part, result.id)
        if not is_last:
            self._show_seed(result.seed)
        if self._headed != result.id:
            self.screen.line(heading(result.part, result.title))
        # The further seeds of such a test share this heading.
        self._headed = result.id if is_last else ""
        self.screen.line(lab_output.ending(result), _STYLES.get(result.verdict, "bold red"))
        if result.verdict is Verdict.NOT_APPLICABLE and result.failure is not None:
            self.screen.line(f"    {sanitize_line(result.failure.summary)}")
        elif is_new and (in_full or self.in_full) and not is_explained_later:
            self._print_in_full(record)

    def explained(self, record: ReportedResult, *, in_full: bool = False) -> None:
        """Take a later form of a failure, which has more of its explanation."""
        place = self._places.get((record.result.id, record.result.seed, record.folder))
        if place is None:
            return
        self._failures[place] = record
        for warning in record.result.warnings:
            self.warn(with_argument(warning, record.argument))
        is_wanted = place in self._unexplained and (in_full or self.in_full)
        self._unexplained.discard(place)
        if is_wanted and _key(record) not in map(_key, self._failures[:place]):
            self.screen.line(heading(record.result.part, record.result.title))
            self._print_in_full(record)

    def _print_in_full(self, record: ReportedResult) -> None:
        from raftkit.report.failure.failure_layout import failure_text
        from raftkit.report.failure.source_listing import line_style

        width = self.screen.width
        text = failure_text(record, width and width - len(INDENT))
        for line in text.split("\n"):
            self.screen.line(f"{INDENT}{line}".rstrip(), line_style(line))

    def _add_failure(self, record: ReportedResult) -> bool:
        """Return whether it is the first of its defect."""
        key = _key(record)
        is_new = key not in self._keys
        self._keys.add(key)
        self._places[record.result.id, record.result.seed, record.folder] = len(self._failures)
        self._failures.append(record)
        return is_new

    def warn(self, text: str) -> None:
        """Print a sentence for the reader, once."""
        if text not in self._warned:
            self._warned.add(text)
            self.screen.line(f"warning: {sanitize_line(text)}", "yellow")

    def summary(
        self,
        ending: CommandEnding,
        results: Sequence[Result],
        seeds: str,
        wall_seconds: float,
        next_step: str = "",
        cpu_seconds: float = 0.0,
        *,
        defects: Sequence[Defect] = (),
        checks: CheckSummary = NO_CHECKS,
        durations: Sequence[str] = (),
    ) -> None:
        """Print the table or the defects, the next step, and the verdict. That stays the last line: scripts read it.

        Args:
            defects: Those of the results, if the caller has put them in order already.
            durations: The lines of ``--durations``. They come first, so that they push no failure off the screen.
        """
        if self._failures and not defects:
            from raftkit.report.defects import find_defects

            defects = find_defects(self._failures)
        self.screen.close()
        if not self.quiet and any(result.servers for result in results):
            self.screen.line(LEGEND, "dim")
        for line in durations:
            self.screen.line(line)
        if self.in_full and self._repeat_by_hidden_level:
            level, repeat = min(self._repeat_by_hidden_level.items())
            for line in hidden_lines_note(level, f"{repeat} -v"):
                self.screen.line(line, "yellow")
        last = last_line(
            ending,
            results,
            self.implementation,
            seeds,
            wall_seconds,
            cpu_seconds,
            self.missing,
            checks.count_texts,
        )
        is_clean = not (self._failures or checks.findings)
        if is_github_actions():
            from raftkit.report.files.github import finding_annotations, publish_run

            behaviour_warnings = WarningSummary(result.remarks for result in results).lines(
                ending.go_test_refusal
            )
            unchecked = UncheckedSummary(result.not_judged for result in results).lines()
            checked = checks.extent.lines(is_clean=is_clean)
            publish_run(
                last,
                [
                    *table(results, self.planned, ending),
                    *unchecked,
                    *behaviour_warnings,
                    *checked,
                    *ending.notes,
                ],
                defects,
                findings=finding_annotations(checks, ending),
            )
        if ending.has_failure or self._failures or checks.findings or ending.skipped_checks:
            last = in_one_row(last, self.screen.width)
        below = [*(self._covered if ending.has_passed else ()), *next_step.splitlines()]
        if checks.extent.reason or not self.quiet:
            below[:0] = checks.extent.screen_lines(is_clean=is_clean, width=self.screen.width)
        if self._failures:
            for line in ending.notes:  # the last screen belongs to the first defect
                self.screen.line(line, "yellow")
            self._print_defects(results, ending, defects, checks, [*below, last])
        else:
            below += ending.notes
            self._print_notes(results, ending)
            self._print_findings(checks, [*below, last])
        for line in below:
            self.screen.line(line)
        self.screen.line(last, ending.style)

    def _print_notes(self, results: Sequence[Result], ending: CommandEnding) -> None:
        """Print the table, what was not judged, and the warnings."""
        is_whole = bool(results) and not self.quiet
        if is_whole:
            self.screen.line("")
        if is_whole and len(_parts(results)) > 1:  # the row of a single part would repeat the last line
            for line in [*table(results, self.planned, ending), ""]:
                self.screen.line(line)
        self._print_warnings_of_passes()
        unchecked = UncheckedSummary(result.not_judged for result in results).lines() if is_whole else []
        behaviour_warnings = WarningSummary(result.remarks for result in results).lines(
            ending.go_test_refusal
        )
        for line in [*unchecked, *behaviour_warnings]:
            self.screen.line(line, "yellow")
        if is_whole and (printed := sum(result.printed_lines for result in results)) and not self.in_full:
            self.screen.line(f"the implementation printed {printed:,} lines; -v shows them")

    def _print_warnings_of_passes(self) -> None:
        for warning in self._warnings_of_passes:
            self.warn(warning)

    def _print_findings(self, checks: CheckSummary, below: list[str]) -> None:
        """Print the findings of a run without failures."""
        if not checks.findings:
            return
        from raftkit.report.checks.finding_text import closing_findings, with_style
        from raftkit.report.screen.last_screen import COLUMNS

        width = self.screen.width or COLUMNS
        for line in closing_findings(checks.findings, checks.runs, below, width, is_verbose=self.in_full):
            self.screen.line(*with_style(line))

    def _print_defects(
        self,
        results: Sequence[Result],
        ending: CommandEnding,
        defects: Sequence[Defect],
        checks: CheckSummary,
        below: list[str],
    ) -> None:
        """Print the reports. Above them stands what may change the next step: which parts pass, and blind checks."""
        from raftkit.report.checks.finding_text import beside_defects, with_style
        from raftkit.report.failure.short_failure import has_cause
        from raftkit.report.failure.source_listing import line_style
        from raftkit.report.screen.last_screen import COLUMNS, closing_lines

        screen = self.screen
        if len({result.part for result in results}) > 1 and not self.quiet:
            for line in ["", *table(results, self.planned)]:
                screen.line(line)
        self._print_warnings_of_passes()
        notes = [] if self.quiet else UncheckedSummary(result.not_judged for result in results).lines()
        if has_cause(defects[0].shown.failure):  # else the missing checks might have found one
            notes = notes[:2]
        notes += WarningSummary(result.remarks for result in results).headlines(ending.go_test_refusal)
        if (printed := sum(result.printed_lines for result in results)) and not (self.in_full or self.quiet):
            notes.append(f"the implementation printed {printed:,} lines; -v shows them")
        for line in ["", *notes, ""] if notes else [""]:
            screen.line(line, "yellow")
        reports, reminder = beside_defects(checks, defects, screen.width or COLUMNS, is_verbose=self.in_full)
        for line in reports:
            screen.line(*with_style(line))
        below = [*reminder, *below]
        more = more_lines(defects[0].shown)
        closing = closing_lines(
            defects, ending.counts, [*more, *below], screen.width, self.height, is_verbose=self.in_full
        )
        for line in [*closing, *more]:
            screen.line(line, "bold" if line and not line.startswith(" ") else line_style(line))
        for line in reminder:
            screen.line(*with_style(line))

    def _show_seed(self, seed: int) -> None:
        """With several seeds, say when the next one begins."""
        if len(self.seeds) > 1 and seed != self._seed_shown:
            self._seed_shown = seed
            self.screen.line(f"--- seed {seed}", "bold")


def _key(record: ReportedResult) -> tuple[str, ...]:
    from raftkit.report.defects import defect_key

    return defect_key(record)


def in_one_row(line: str, width: int | None) -> str:
    """Leave out the last columns of the last line, so that a terminal's last row begins with the verdict."""
    while width and len(line) > width and "  " in line:
        line = line.rpartition("  ")[0]
    return line


class ProgressLine:
    """The live line: how many are done, what runs now and for how long."""

    def __init__(self, total: int, *, is_remote: bool = False) -> None:
        self._is_remote = is_remote
        self._total = total
        self._done = 0
        self._failed: list[str] = []
        self._running: dict[str, float] = {}

    def start(self, test: str) -> None:
        """A test has begun."""
        self._running[test] = time.monotonic()

    def finish(self, test: str, *, passed: bool) -> None:
        """A test has ended."""
        if self._running.pop(test, None) is not None:
            self._done += 1
            self._failed += [] if passed else [test]

    def text(self) -> str:
        """What to show now."""
        now = time.monotonic()
        running = ", ".join(
            f"{sanitize_line(test)} {now - since:.0f}s" for test, since in self._running.copy().items()
        )
        # The line of a failure waits for the tests before it, so the first one is named here.
        who = sanitize_line(self._failed[0]) if len(self._failed) == 1 and running else len(self._failed)
        failed = f", {who} failed" if self._failed else ""
        waiting = "on the cluster" if self._is_remote else "finishing" if self._done else "starting"
        return f"{self._done}/{self._total} done{failed}  {running or waiting}"
