"""Shows a batch while it goes on: a live table on a terminal, and occasional lines elsewhere."""

import sys
from abc import abstractmethod
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from raftkit.course.names import rename_tests, shown_part
from raftkit.report.checks.finding_text import finding_head
from raftkit.report.failure.advised_commands import advised_commands
from raftkit.report.screen.last_screen import COLUMNS
from raftkit.report.screen.terminal import PlainScreen, TerminalScreen, is_terminal, open_screen, say
from raftkit.sessions.batch.plan.second_runs import RERUNNING
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.result_writer import repeat_run
from raftkit.sessions.batch.tally.counts import RunCount
from raftkit.sessions.batch.tally.failure_groups import Group
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.tally.run_warnings import RunWarnings
from raftkit.sessions.batch.views.reporters import View
from raftkit.sessions.batch.views.summary import (
    cause_lines,
    failure_title,
    first_test,
    progress_text,
    publish_batch,
    summary_lines,
)
from raftkit.support.slow_work import current_slow_work
from raftkit.support.text import format_count, format_duration, sanitize_line, sanitize_lines, shorten


@dataclass(frozen=True, slots=True)
class Row:
    """One row: a test, or several tests together, with a count for each version."""

    name: str
    counts: tuple[RunCount, ...]

    @property
    def failed(self) -> int:
        """Failures of all versions."""
        return sum(count.failed for count in self.counts)


def rows(progress: RunProgress, room: int) -> list[Row]:
    """Return at most ``room`` rows, at least one.

    A test has a row of its own if there is room for all. Else the tests of a part that never failed share
    one; else all but the worst do.
    """
    single = [
        Row(test.name, tuple(t.tests[test.name] for t in progress.tallies)) for test in progress.spec.tests
    ]
    if len(single) <= room:
        return single
    folded = _by_part(single, {test.name: shown_part(test.part) for test in progress.spec.tests})
    if len(folded) <= room:
        return folded
    worst = sorted((row for row in single if row.failed), key=lambda row: -row.failed)[: max(0, room - 1)]
    shown = [row for row in single if row in worst]
    return [*shown, _together("all others" if shown else "all", [row for row in single if row not in worst])]


def _by_part(single: list[Row], parts: dict[str, str]) -> list[Row]:
    found: list[Row] = []
    for part in dict.fromkeys(parts.values()):
        own = [row for row in single if parts[row.name] == part]
        failed = [row for row in own if row.failed]
        fine = [row for row in own if not row.failed]
        found += failed
        if fine:
            found.append(_together(part if not failed else f"{part}, others", fine))
    return found


def _together(name: str, found: Sequence[Row]) -> Row:
    counts = tuple(
        RunCount.sum(row.counts[version] for row in found) for version in range(len(found[0].counts))
    )
    return Row(name if len(found) == 1 else f"{name} ({len(found)} tests)", counts)


FIRST_LINE_SECONDS, LONGEST_PAUSE_SECONDS = 10.0, 60.0
"""Plain lines come after 10, 20, 40 seconds, and then once a minute."""
GROUPS_SHOWN = 5
BAR_WIDTH = 30
STANDSTILL_SECONDS = 2.0
"""If no run has ended for so long, the view says what keeps it waiting."""


def _outlook(progress: RunProgress) -> str:
    """Return why the count of runs stands still, or else the time that is left, if that is known."""
    work = current_slow_work()
    if work and progress.seconds_since_last_run >= STANDSTILL_SECONDS:
        return work
    if progress.is_stopping:
        return "stopping"
    left = progress.seconds_left
    return "" if left is None else f"{format_duration(left)} left"


def open_view() -> View:
    """Return the view that suits standard output."""
    return LiveView(sys.stdout) if is_terminal(sys.stdout) else PlainView(sys.stdout)


class _TableView(View):
    """Counts the runs in a table. Above it stand new failures and warnings, and the tests' output."""

    @cached_property
    def _warnings(self) -> RunWarnings:
        return RunWarnings()

    @abstractmethod
    def line(self, text: str, style: str = "") -> None:
        """Print a line."""

    def add(self, entry: Entry, printed: str = "") -> None:
        for text in output_lines(printed):
            self.line(text, "dim")
        for warning in self._warnings.add(entry):
            self.line(f"warning: {sanitize_line(warning)}", "yellow")

    def tell_cause(self, progress: RunProgress, entry: Entry) -> None:
        record = progress.reported(entry)
        lines = cause_lines(record, open_screen().width or COLUMNS)
        if lines:
            self.line(
                f"{sanitize_line(entry.test)}, seed {entry.seed}, has failed with {record.failure.kind}:",
                "red",
            )
            for text in lines:
                self.line(text)
            self.line(f"    {advised_commands(record).get('why', record.repeat)}", "dim")

    def _announce_failures(self, progress: RunProgress) -> None:
        while progress.news:
            group, entry = progress.news.pop(0)
            style = "yellow" if group.verdict.is_inconclusive else "red"
            self.line(failure_title(entry.broke or group.broke), style)
            self.line(f"    {repeat_run(progress.spec, entry)}", "dim")
        while progress.findings.news:
            finding = progress.findings.news.pop(0)
            for text in finding_head(finding, open_screen().width or COLUMNS):
                self.line(text, "red" if finding.is_confirmed else "yellow")
            self.line(f"    {advised_commands(finding.record).get('why', finding.record.repeat)}", "dim")

    def summary(self, progress: RunProgress, next_step: str) -> None:
        publish_batch(progress)
        say(summary_lines(progress, open_screen().width, next_step))


def output_lines(printed: str) -> list[str]:
    """Return what a test has printed, safe for a terminal."""
    return [line for line in sanitize_lines(printed).split("\n") if line]


class PlainView(PlainScreen, _TableView):
    """For pipes and files."""

    _next = _pause = FIRST_LINE_SECONDS

    def show(self, progress: RunProgress) -> None:
        """Print new failures, and occasionally the progress."""
        self._announce_failures(progress)
        if progress.seconds >= self._next:
            self._pause = min(2 * self._pause, LONGEST_PAUSE_SECONDS)
            self._next = progress.seconds + self._pause
            text = ", ".join(filter(None, (progress_text(progress), _outlook(progress))))
            self.line(f"{format_duration(progress.seconds):>6}  {text}")

    def begin_explaining(self, progress: RunProgress) -> None:
        """Say why the counts end here, if any were printed. A terminal has a live line for this."""
        if self._next > FIRST_LINE_SECONDS:
            self.line(f"{format_duration(progress.seconds):>6}  {RERUNNING}")


class LiveView(TerminalScreen, _TableView):
    """For terminals: a table that is redrawn below the failures."""

    def show(self, progress: RunProgress) -> None:
        """Print new failures, and redraw the table."""
        try:
            self._draw(progress)
        except OSError:  # the terminal was closed
            self._live = None
            self._break()

    def _draw(self, progress: RunProgress) -> None:
        from rich.live import Live

        if self._live is None:
            self._live = Live(
                console=self._console, auto_refresh=False, transient=True, redirect_stdout=False, redirect_stderr=False
            )  # fmt: skip
            self._live.start()
        self._announce_failures(progress)
        self._live.update(self._page(progress), refresh=True)

    def _page(self, progress: RunProgress) -> Any:
        from rich.console import Group as Stack
        from rich.text import Text

        groups = [group for tally in progress.tallies for group in tally.groups][:GROUPS_SHOWN]
        room = max(1, self._console.height - len(groups) - 8)
        lines = [
            Text(rename_tests(line), style=style, no_wrap=True)
            for line, style in self._groups(progress, groups)
        ]
        return Stack(Text(), table(rows(progress, room)), Text(), self._foot(progress), *lines)

    def _foot(self, progress: RunProgress) -> Any:
        from rich.text import Text

        size, ending = progress.planner.size, _outlook(progress)
        times = f"   {format_duration(progress.seconds)}" + (f", {ending}" if ending else "")
        # In a narrow terminal, the bar and the rates make room for the counts and the times.
        room = self._console.width - len(times)
        bar = min(BAR_WIDTH, self._console.width // 6) if size else 0
        text = progress_text(progress, room - bar - 2 if bar else room)
        foot = Text(no_wrap=True, overflow="ellipsis")
        if size and bar + 2 + len(text) <= room:
            filled = round(bar * progress.done / size)
            foot.append("━" * filled, "green" if not progress.tally.all.failed else "red")
            foot.append("━" * (bar - filled) + "  ", "bright_black")
        foot.append(text)
        foot.append(times, "dim")
        return foot

    def _groups(self, progress: RunProgress, groups: list[Group]) -> list[tuple[str, str]]:
        width = self._console.width - 2
        lines = [("", "")] if groups else []
        for group in groups:
            where = f"  seed {group.first[0].seed}, {first_test(group)}"
            what = shorten(f"{group.count:5} ×  {failure_title(group.broke)}", max(30, width - len(where)))
            style = "yellow" if group.verdict.is_inconclusive else "red"
            lines.append((shorten(what + where, width), style))
        return lines


def table(shown: list[Row]) -> Any:
    """The table of tests, for a terminal."""
    from rich.table import Table
    from rich.text import Text

    drawn = Table(box=None, padding=(0, 2, 0, 0), header_style="dim")
    drawn.add_column("test", no_wrap=True)
    several = len(shown[0].counts) > 1
    has_open = any(any(count.unjudged.values()) for row in shown for count in row.counts)
    failed = ["old failed", "new failed"] if several else ["failed"]
    for heading in (*failed, "done", "mean virtual s", "slowest", *(["no verdict"] if has_open else [])):
        drawn.add_column(heading, justify="right", no_wrap=True)
    for row in shown:
        count = RunCount.sum(row.counts)
        style = "" if count.done else "dim"
        numbers = [format_count(count.done), f"{count.mean_lab_seconds:.1f}", f"{count.slowest_ns / 1e9:.1f}"]
        cells = [Text(text if count.done else "·", style=style) for text in numbers]
        if has_open:
            cells.append(Text(format_count(sum(count.unjudged.values())), style="yellow"))
        drawn.add_row(Text(rename_tests(row.name), style=style), *map(_failed, row.counts), *cells)
    return drawn


def _failed(count: RunCount) -> Any:
    from rich.text import Text

    style = "bold red" if count.failed else "green" if count.done else "dim"
    return Text(format_count(count.failed), style=style)
