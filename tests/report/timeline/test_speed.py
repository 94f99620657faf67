"""100,000 events: how long until they are there, and how smoothly they move.

On 2 cores: ready in about 0.4 s (a million: 1.9 s), drawn in 1 to 15 ms. The bounds are generous, for slow machines. They
are on the CPU time of the page's process, because a busy machine can hold a browser up for many seconds.
"""

import pytest
from example_traces import write_long

from raftkit.report.timeline import write_report

pytestmark = pytest.mark.slow

EVENTS = 100_000
LOAD_MS = 4_000
FRAME_MS = 50
FRAMES = 24

PAN = """async ([key, frames]) => {
  const plot = document.getElementById("plot");
  for (let i = 0; i < frames; i += 1) {
    plot.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
    await new Promise(requestAnimationFrame);
  }
  await new Promise(requestAnimationFrame);
}"""


def cpu_ms(session):
    """Return the CPU time that the page's process has used since it began."""
    metrics = session.send("Performance.getMetrics")["metrics"]
    return 1000 * next(each["value"] for each in metrics if each["name"] == "ProcessTime")


@pytest.mark.nightly
def test_a_long_trace_opens_soon_and_pans_smoothly(open_page, tmp_path, capsys):
    """In density and with every arrow drawn; zooming in passes all levels of detail."""
    write_long(tmp_path / "trace.jsonl", EVENTS)
    write_report(tmp_path / "trace.jsonl", {"verdict": "passed"}, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert page.evaluate("timeline.model.count") >= EVENTS
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable")
    ready_ms = cpu_ms(session)
    figures = [f"ready {ready_ms:.0f} ms"]
    assert 0 < ready_ms < LOAD_MS
    for name, key in (("zooming", "+"), ("panning close", "ArrowLeft"), ("zooming out", "-")):
        before = cpu_ms(session)
        page.evaluate(PAN, [key, FRAMES])
        frame_ms = (cpu_ms(session) - before) / FRAMES
        figures.append(f"{name} {frame_ms:.0f} ms a frame")
        assert 0 < frame_ms < FRAME_MS, figures
    with capsys.disabled():
        print(f"\n{EVENTS:,} events: {'; '.join(figures)}")
