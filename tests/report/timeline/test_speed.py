"""100,000 events: how long until they are there, and how smoothly they move.

On 2 cores: ready in about 0.4 s (a million: 1.9 s), drawn in 1 to 15 ms, a frame every 17 ms. The bounds are generous, for
machines that are busy.
"""

import pytest
from example_traces import write_long

from raftkit.report.timeline import write_report

pytestmark = pytest.mark.slow

EVENTS = 100_000
LOAD_MS = 4_000
FRAME_MS = 50

PAN = """async ([key, frames]) => {
  const plot = document.getElementById("plot");
  const times = [];
  let last = await new Promise(requestAnimationFrame);
  for (let i = 0; i < frames; i += 1) {
    plot.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
    const now = await new Promise(requestAnimationFrame);
    times.push(now - last);
    last = now;
  }
  return times.sort((a, b) => a - b);
}"""


def test_a_long_trace_opens_soon_and_pans_smoothly(open_page, tmp_path, capsys):
    """In density and with every arrow drawn; zooming in passes all levels of detail."""
    write_long(tmp_path / "trace.jsonl", EVENTS)
    write_report(tmp_path / "trace.jsonl", {"verdict": "passed"}, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert page.evaluate("timeline.model.count") >= EVENTS
    ready_ms = page.evaluate("performance.getEntriesByName('ready')[0].startTime")
    figures = [f"ready {ready_ms:.0f} ms"]
    assert ready_ms < LOAD_MS
    for name, steps in (("zooming", "+"), ("panning close", "ArrowLeft"), ("zooming out", "-")):
        times = page.evaluate(PAN, [steps, 24])
        middle, worst = times[len(times) // 2], times[-1]
        figures.append(f"{name} {middle:.0f} ms a frame, at worst {worst:.0f}")
        assert middle < FRAME_MS, figures
    with capsys.disabled():
        print(f"\n{EVENTS:,} events: {'; '.join(figures)}")
