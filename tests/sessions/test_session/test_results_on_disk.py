"""What is known stands on disk the moment it is known: a kill while the next test runs loses none of it."""

from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftkit.sessions.test_session.results import LONG_BYTES, ResultFiles

# A draft replaces only a report, so each begins like one.
ONE = b'{"schema_version": 1, "raftkit": "one"}'
TWO = b'{"schema_version": 1, "raftkit": "two"}'


@pytest.fixture(autouse=True)
def _slow_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a second pass between any two readings of the clock."""
    clock = SimpleNamespace(monotonic=count().__next__)
    monkeypatch.setattr("raftkit.sessions.test_session.results.time", clock)


def test_every_result_is_written_however_slow_the_machine_is(tmp_path: Path) -> None:
    """The test that runs next may take minutes."""
    files = ResultFiles(tmp_path / "run", tmp_path / "out.json")
    files.write_draft(lambda: ONE)
    files.write_draft(lambda: TWO)
    assert (tmp_path / "out.json").read_bytes().strip() == TWO


def test_a_long_report_is_written_now_and_then(tmp_path: Path) -> None:
    """Else a run of many thousands would spend its time on writing."""
    files = ResultFiles(tmp_path / "run", tmp_path / "out.json")
    long = ONE + b"x" * LONG_BYTES
    files.write_draft(lambda: long)
    files.write_draft(lambda: TWO)
    assert (tmp_path / "out.json").read_bytes().strip() == long


def test_the_last_draft_is_never_skipped(tmp_path: Path) -> None:
    files = ResultFiles(tmp_path / "run", tmp_path / "out.json")
    files.write_draft(lambda: ONE + b"x" * LONG_BYTES)
    files.write_draft(lambda: TWO, may_skip=False)
    assert (tmp_path / "out.json").read_bytes().strip() == TWO
