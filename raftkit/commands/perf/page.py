"""The page of ``raftkit perf``: the table and its plots, in one file that needs no network and no script.

Names from users appear only in the template, which escapes them. matplotlib would read ``$x$`` as a formula.
"""

from collections.abc import Iterator
from io import StringIO
from math import ceil, inf
from pathlib import Path
from typing import NamedTuple

import jinja2
import matplotlib.style
from matplotlib.axes import Axes
from matplotlib.figure import Figure
from matplotlib.ticker import FuncFormatter, LogLocator, NullLocator

from raftkit.commands.perf.samples import RunSamples
from raftkit.commands.perf.table import PerfTable
from raftkit.model import MS, SECOND
from raftkit.model.metrics import METRICS

COLOURS = ("#d55e00", "#0072b2")
"""Of the other version and of the tested one. People who are colour-blind can tell these two apart."""
MOST_POINTS = 2_000
"""A distribution is drawn from at most so many quantiles, and more commands than these become a bitmap."""
MOST_RUNS = 6
MOST_LABELS = 12
SHORTEST_MS = 0.01
"""A logarithmic axis has no place for a time of 0."""
_STYLE = {
    "svg.fonttype": "none",
    "axes.grid": True,
    "grid.color": "#e4e4e4",
    "axes.axisbelow": True,
    "axes.spines.top": False,
    "axes.spines.right": False,
}
_NUMBER = FuncFormatter(lambda value, _: f"{value:,g}")


class _Plot(NamedTuple):
    caption: str
    svg: str


def draw_page(table: PerfTable) -> str:
    """Return the page."""
    colours = COLOURS[-len(table.batches) :]
    with matplotlib.style.context(["default", _STYLE]):  # whatever the user's matplotlibrc says
        distributions = list(_distributions(table, colours))
        runs = list(_runs_over_time(table, colours))
    source = Path(__file__).with_name("page.html").read_text(encoding="utf-8")
    template = jinja2.Environment(autoescape=True, undefined=jinja2.StrictUndefined).from_string(source)
    versions = list(zip(table.batches, colours, strict=True))
    return template.render(table=table, versions=versions, distributions=distributions, runs=runs)


def _distributions(table: PerfTable, colours: tuple[str, ...]) -> Iterator[_Plot]:
    """Yield the cumulative distribution of each time, as in Figure 16 of the paper."""
    for name, metric in METRICS.items():
        versions = [batch.measurements.sorted_samples(name) for batch in table.batches]
        finished = [sample for samples in versions for sample in samples if sample < inf]
        if not (metric.timed and finished):
            continue
        figure = Figure(figsize=(5.2, 2.6))
        axes = figure.add_axes((0.13, 0.18, 0.83, 0.78), xlabel="ms", ylabel="% finished", ylim=(0, 102))
        for samples, colour in zip(versions, colours, strict=True):
            _draw_distribution(axes, samples, colour)
        if max(finished) > 100 * max(min(finished), SHORTEST_MS):
            axes.set_xscale("log")
            axes.xaxis.set(major_formatter=_NUMBER, minor_locator=NullLocator())
        else:
            axes.set_xlim(left=0)
        yield _Plot(name, _svg(figure))


def _draw_distribution(axes: Axes, samples: list[float], colour: str) -> None:
    """The curve stays below 100% by the share of the samples that never finished."""
    finished = len(samples) - samples.count(inf)
    if not finished:
        return
    counts = [0, *range(1, finished, ceil(finished / MOST_POINTS)), finished]
    times = [max(samples[max(count - 1, 0)], SHORTEST_MS) for count in counts]
    axes.step(times, [100 * count / len(samples) for count in counts], where="post", color=colour)


def _runs_over_time(table: PerfTable, colours: tuple[str, ...]) -> Iterator[_Plot]:
    """Yield one run of each workload that has faults, as Jepsen draws it. Without faults, any workload will do."""
    first_runs = table.tested.measurements.first_runs
    tests = [test for test in table.tested.spec.tests if test.name in first_runs]
    with_faults = [test for test in tests if first_runs[test.name][1].outages]
    for test in (with_faults or tests)[:MOST_RUNS]:
        runs = []
        for batch, colour in zip(table.batches, colours, strict=True):
            if test.name in batch.measurements.first_runs:
                runs.append((*batch.measurements.first_runs[test.name], colour))
        height = 0.5 + 1.8 * len(runs)
        figure = Figure(figsize=(10.6, height))
        margins = {
            "left": 0.07,
            "right": 0.98,
            "bottom": 0.47 / height,
            "top": 1 - 0.22 / height,
            "hspace": 0.25,
        }
        rows = figure.subplots(len(runs), sharex=True, sharey=True, squeeze=False, gridspec_kw=margins)
        for (axes,), (_, run, colour) in zip(rows, runs, strict=True):
            _draw_run(axes, run, colour)
        axes.set(
            xlabel="virtual time, s", xlim=(0, 1.01 * max(run.end_ns for _, run, _ in runs) / SECOND or 1)
        )
        seed, _ = first_runs[test.name]
        title = "" if test.title == test.id else f": {test.title}"
        yield _Plot(f"{test.name}, seed {seed}{title}", _svg(figure))


def _draw_run(axes: Axes, run: RunSamples, colour: str) -> None:
    finished = [command for command in run.commands if command.applied_ns < inf]
    calls = [command.sent_ns / SECOND for command in finished]
    times = [max((command.applied_ns - command.sent_ns) / MS, SHORTEST_MS) for command in finished]
    axes.plot(calls, times, "o", markersize=4, color=colour, rasterized=len(times) > MOST_POINTS)
    axes.set(ylabel="ms", yscale="log" if times else "linear")
    if times:
        axes.yaxis.set(
            major_locator=LogLocator(numticks=8), major_formatter=_NUMBER, minor_locator=NullLocator()
        )
        axes.update_datalim(
            [(0, min(times) / 4), (0, max(times) * 4)]
        )  # so that the axis has at least one number
        axes.autoscale_view()

    top_edge = axes.get_xaxis_transform()  # x is a time, and y is 1 at the top
    lost = [command.sent_ns / SECOND for command in run.commands if command.applied_ns == inf]
    axes.plot(
        lost, [0.95] * len(lost), "x", color="black", transform=top_edge, rasterized=len(lost) > MOST_POINTS
    )
    spans = []
    for outage in run.outages:
        spans.append(
            (outage.began_ns / SECOND, (min(outage.ended_ns, run.end_ns) - outage.began_ns) / SECOND)
        )
        if len(run.outages) <= MOST_LABELS:
            axes.text(spans[-1][0], 1.03, outage.text, transform=top_edge, fontsize=8)
    axes.broken_barh(spans, (0, 1), transform=top_edge, color="#808080", alpha=0.2)


def _svg(figure: Figure) -> str:
    text = StringIO()
    figure.savefig(text, format="svg", metadata=dict.fromkeys(("Creator", "Date", "Format", "Type")))
    return text.getvalue()[text.getvalue().index("<svg") :]  # without the XML declaration
