"""What is known stands on disk the moment it is known: a kill while the next test runs loses none of it."""

import time
from pathlib import Path

from raftkit.pytest_plugin.results.files import LONG_BYTES, ResultFiles


def slowly(data: bytes) -> bytes:
    """A report that took its time, as on a busy machine."""
    time.sleep(0.02)
    return data


def test_every_result_is_written_however_slow_the_machine_is(tmp_path: Path) -> None:
    """The test that runs next may take minutes."""
    files = ResultFiles(tmp_path / "run", tmp_path / "out.json")
    files.write(lambda: slowly(b"one"))
    files.write(lambda: slowly(b"two"))
    assert (tmp_path / "out.json").read_bytes().strip() == b"two"


def test_a_long_report_is_written_now_and_then(tmp_path: Path) -> None:
    """Else a run of many thousands would spend its time on writing."""
    files = ResultFiles(tmp_path / "run", tmp_path / "out.json")
    long = b"x" * (LONG_BYTES + 1)
    files.write(lambda: slowly(long))
    files.write(lambda: b"two")
    assert (tmp_path / "out.json").read_bytes().strip() == long
