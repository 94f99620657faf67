"""On a terminal, a batch shows a table of its tests, and below it the groups of failures."""

import io
from contextlib import closing

from rich.console import Console
from stress_fakes import asked, entry

from raftkit.model import Verdict
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_view import LiveView


def shown(folder, spec, *entries):
    """Return the lines that a terminal gets, without their padding."""
    progress = RunProgress(folder, spec, jobs=1)
    for each in entries:
        progress.add(each)
    with closing(LiveView(stream := io.StringIO())) as view:
        view._console = Console(
            file=stream, force_terminal=True, color_system=None, width=100, height=30, _environ={}
        )
        view.show(progress)
        return [" ".join(line.split()) for line in stream.getvalue().splitlines()]


def test_each_test_has_a_row_and_equal_failures_share_a_line(tmp_path):
    failed = entry(101, Verdict.FAILED), entry(102, Verdict.FAILED, "Test1")
    lines = shown(tmp_path, asked(tests=3), entry(100), *failed)
    head = lines.index("test failed done mean virtual s slowest")
    assert lines[head + 1 : head + 4] == ["Test0 1 2 2.0 2.0", "Test1 1 1 2.0 2.0", "Test2 0 · · ·"]
    assert lines[-1].startswith("2 × ")
    assert lines[-1].endswith("seed 101, Test0 and 1 more")


def test_runs_without_a_verdict_have_a_column_of_their_own(tmp_path):
    entries = entry(100, Verdict.VACUOUS), entry(101, Verdict.ERROR), entry(102, Verdict.NOT_APPLICABLE)
    lines = shown(tmp_path, asked(tests=1), *entries)
    head = lines.index("test failed done mean virtual s slowest no verdict")
    assert lines[head + 1] == "Test0 0 3 2.0 2.0 3"
