"""The step ``crash_at_each_operation``, and its test in the suite ``disk``."""

from itertools import takewhile
from pathlib import Path

import pytest

from raftkit.model import Verdict
from raftkit.trace import FaultEnded, PowerLost, ServerCrashed, ServerCreated, read_trace

pytestmark = pytest.mark.slow

UNSYNCED_RENAME = (
    "            write_record(file, record)\n",
    "            body = pickle.dumps(record)\n            file.write(HEADER.pack(len(body), zlib.crc32(body)) + body)\n",
)
VERSION_FILE = (
    "        self.file.seek(0)\n",
    """        self.file.seek(0)
        if not os.path.exists("version"):
            with open("version", "w") as file:
                file.write("1")
        assert open("version").read() == "1"
""",
)
APPENDS_TO_A_LEFTOVER = ('".new", "wb"', '".new", "ab"')
SNAPSHOT_COMES_FIRST = (
    "            self.records.append(",
    """            if self.records and "snapshot" in pickle.loads(body):
                break
            self.records.append(""",
)


@pytest.mark.nightly
def test_a_second_attempt_that_appends_to_the_file_of_the_first_is_convicted(run_skeleton):
    failure = run_skeleton(
        "TestSecondAttemptDisk", "kill", APPENDS_TO_A_LEFTOVER, SNAPSHOT_COMES_FIRST
    ).failure
    assert failure.explanation.cause == "file_left_over"
    assert "crashed before it could rename wal.new to wal" in failure.explanation.broken_by


def test_a_second_attempt_that_begins_anew_passes_and_only_followers_crash(run_skeleton):
    result = run_skeleton("TestSecondAttemptDisk", "kill", SNAPSHOT_COMES_FIRST)
    during = takewhile(lambda each: type(each) is not FaultEnded, read_trace(Path(result.trace_file)))
    assert (result.verdict, result.warnings) == (Verdict.PASSED, ())
    assert len({each.server for each in during if type(each) is ServerCrashed}) == 2


@pytest.mark.nightly
def test_a_rename_without_a_sync_fails_with_its_write(run_skeleton):
    results = (run_skeleton(f"TestEachOperationDisk{n}", "power", UNSYNCED_RENAME) for n in (1, 2))
    failure = next(each.failure for each in results if each.verdict.is_failure)
    assert (failure.code.file, failure.code.function) == ("wal.py", "replace")


@pytest.mark.nightly
def test_the_first_start_is_cut_too(run_skeleton):
    assert run_skeleton("TestEachOperationDisk1", "kill", VERSION_FILE).failure.kind == "AssertionError"


@pytest.mark.nightly
def test_a_correct_log_passes_all_sorts_of_loss(run_skeleton):
    result = run_skeleton("TestEachOperationDisk1", "posix")
    losses = [each for each in read_trace(Path(result.trace_file)) if type(each) is PowerLost]
    assert (result.verdict, result.warnings) == (Verdict.PASSED, ())
    assert {bool(each.torn) for each in losses} == {True, False}


@pytest.mark.parametrize(("within", "warnings"), [("1ms", 1), ("5s", 0)])
def test_a_warning_says_that_the_time_has_ended_first(run_skeleton, tmp_path, within, warnings):
    steps = f"disconnect: [0, 1], {{crash_at_each_operation: {within}, steps: [wipe: 2, restart: 2, sleep: 20ms]}}"
    (tmp_path / "my.yaml").write_text(
        f"{{part: x, tests: {{TestMine: {{servers: 3, steps: [{steps}, check: crashed == 0]}}}}}}"
    )
    result = run_skeleton("TestMine", "kill", suite=str(tmp_path / "my"))
    starts = [each for each in read_trace(Path(result.trace_file)) if type(each) is ServerCreated]
    assert (result.verdict, len(result.warnings)) == (Verdict.PASSED, warnings)
    assert starts[-1].incarnation > 3
