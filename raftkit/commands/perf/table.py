"""The table of figures and the notes below it, as text for the terminal and the page, and the report in JSON."""

from collections.abc import Iterator
from dataclasses import asdict, dataclass
from functools import cached_property
from math import inf
from pathlib import Path
from typing import Any

from raftkit.commands.perf.batch import PerfBatch
from raftkit.commands.perf.compare import BETTER, FEWEST_SEEDS, WORSE, Change, Figures, compare
from raftkit.model import MS
from raftkit.model.metrics import METRICS
from raftkit.report.ending import RunVerdict
from raftkit.report.files.json_report import VERSIONS
from raftkit.report.screen.last_screen import COLUMNS
from raftkit.sessions.batch.tally.counts import Line
from raftkit.sessions.batch.views.summary import group_report
from raftkit.support.option_values import latency_text
from raftkit.support.text import format_count, pluralize

HEADINGS = ["median", "p99", "max"]
_STYLES = {BETTER: "green", WORSE: "red"}


@dataclass(frozen=True)
class PerfTable:
    """The figures of one or two versions.

    Attributes:
        has_delays: Whether a workload lacks ``delays: false``.
    """

    tested: PerfBatch
    other: PerfBatch | None
    has_delays: bool

    @property
    def batches(self) -> list[PerfBatch]:
        """In the order of the columns. As in ``bisect``, the old version comes first."""
        return [self.other, self.tested] if self.other else [self.tested]

    @cached_property
    def figures(self) -> list[dict[str, Figures]]:
        return [batch.measurements.figures() for batch in self.batches]

    @cached_property
    def changes(self) -> dict[str, Change]:
        return compare(self.tested.measurements, self.other.measurements) if self.other else {}

    @property
    def headings(self) -> list[str]:
        return ["", *HEADINGS * len(self.batches), *(["change", ""] if self.other else ["samples"])]

    def rows(self) -> Iterator[list[str]]:
        """Yield the cells of each metric that was measured. In a comparison, the last cell is the verdict."""
        for metric, (unit, timed, _) in METRICS.items():
            if not any(metric in figures for figures in self.figures):
                continue
            cells = [f"{metric} ({unit})" if unit else metric]
            for figures in self.figures:
                cells += _cells(figures.get(metric), is_time=bool(timed))
            if self.other:
                change = self.changes.get(metric, Change(None, None))
                cells += [_change_text(change.ratio), change.verdict or ""]
            else:
                cells.append(format_count(self.figures[0][metric].count))
            yield cells

    def warnings(self) -> Iterator[str]:
        """Yield what makes the figures mean less than they seem to."""
        for batch, figures in zip(self.batches, self.figures, strict=True):
            where = f" with {batch.label}" if self.other else ""
            for metric, own in figures.items():
                if own.unfinished and METRICS[metric].timed:
                    total = pluralize(own.count, METRICS[metric].timed)
                    yield f"{metric}: {format_count(own.unfinished)} of {total} never finished{where}"
        if self.other is None:
            return
        if any(self.other.servers.get(name, size) != size for name, size in self.tested.servers.items()):
            yield "the two versions have different numbers of servers"
        if (self.tested.spec.seeds.size or 0) < FEWEST_SEEDS:
            yield f"with fewer than {FEWEST_SEEDS} seeds, no row can say better or worse"

    def notes(self) -> Iterator[str]:
        """Yield how the figures were measured."""
        latency = self.tested.spec.mode.latency
        one_way = (
            f"{latency_text(latency)} plus 0.05 to 0.5 ms" if latency else "0.05 to 0.5 ms (see --latency)"
        )
        sizes = sorted({size for batch in self.batches for size in batch.servers.values()})
        servers = " or ".join(map(str, sizes)) + (" server" if sizes == [1] else " servers")
        yield f"{servers}; without faults, a message takes {one_way}"
        if self.has_delays:
            yield "a workload lacks `delays: false`, so the times include raftkit's random delays"
        else:
            yield "computing and saving take no time: this measures the protocol, not code speed"

    def lines(self) -> Iterator[Line]:
        """Yield the table for a terminal."""
        rows = [self.headings, *self.rows()]
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        has_room_for_wide_gaps = sum(widths) + 2 * (len(widths) - 1) <= COLUMNS
        if has_room_for_wide_gaps:
            widths[1:] = [width + 1 for width in widths[1:]]
        yield "", ""
        if self.other:
            yield self._versions_line(self.other, widths), "bold"
        for name, *cells in rows:
            aligned = [cell.rjust(width) for cell, width in zip(cells, widths[1:], strict=True)]
            yield " ".join([name.ljust(widths[0]), *aligned]).rstrip(), _STYLES.get(cells[-1], "")
        yield "", ""
        yield from ((text, "yellow") for text in self.warnings())
        yield from ((text, "dim") for text in self.notes())

    def _versions_line(self, other: PerfBatch, widths: list[int]) -> str:
        """Name each version above its three columns. If a name is too long for that, its option stands there."""
        line = " " * widths[0]
        for batch, option, own_widths in (
            (other, "--against", widths[1:4]),
            (self.tested, "--impl", widths[4:7]),
        ):
            room = sum(own_widths) + 2
            line += " " + (batch.label if len(batch.label) < room else option).center(room)
        return line.rstrip()


def _cells(figures: Figures | None, *, is_time: bool) -> list[str]:
    if figures is None:
        return ["-", "", ""]
    if not is_time:
        return [number_text(figures.median), "", ""]
    return [number_text(value) for value in (figures.median, figures.p99, figures.max)]


def number_text(value: float) -> str:
    """Return a figure in at most six characters: ``0.61``, ``20.9``, ``1,480`` or ``250k``."""
    if value == inf:
        return "never"
    if value < 9.995:
        return f"{value:.2f}"
    if value < 99.95:
        return f"{value:.1f}"
    if value < 99_999.5:
        return f"{value:,.0f}"
    return f"{value / 1e3:.0f}k" if value < 1e7 else f"{value / 1e6:.0f}M"


def _change_text(ratio: float | None) -> str:
    if ratio is None:
        return ""
    if ratio >= 2:
        return f"×{ratio:.1f}" if ratio < 100 else f"×{ratio:.0f}"
    percent = round(100 * (ratio - 1))
    return f"{percent:+}%" if percent else "0%"


def perf_report(
    batches: list[PerfBatch], verdict: RunVerdict, changes: dict[str, Change], page: Path | None
) -> dict[str, Any]:
    """Return the report. The first of the ``batches`` is that of the tested Raft."""
    spec = batches[0].spec
    return {
        **VERSIONS,
        "verdict": verdict.value,
        "seeds": str(spec.seeds),
        "latency": [ns / MS for ns in spec.mode.latency or (0, 0)],
        "page": page and str(page),
        "results": [_result(batch) for batch in batches],
        "comparison": {metric: asdict(change) for metric, change in changes.items()},
    }


def _result(batch: PerfBatch) -> dict[str, Any]:
    metrics = {}
    if batch.has_figures:
        for metric, figures in batch.measurements.figures().items():
            metrics[metric] = {
                name: None if value == inf else value for name, value in asdict(figures).items()
            }
    return {
        "implementation": batch.label,
        **batch.ending.as_json(),
        "folder": str(batch.progress.folder),
        "metrics": metrics,
        "misfits": batch.misfits if batch.has_figures else {},
        "groups": [group_report(batch.progress, group) for group in batch.progress.tally.groups],
    }
