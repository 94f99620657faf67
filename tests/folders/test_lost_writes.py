"""The suite ``disk`` passes a correct store, and names the change and the line of each mistake."""

import zipfile
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftkit.explain.files.causes import Loss, classify
from raftkit.explain.files.search import _Search
from raftkit.model import DiskModel, Result, RunMode, Verdict
from raftkit.model.files import FileChange, FolderOperation, MadeChange
from raftkit.report.ending import CommandEnding
from raftkit.sessions.batch.plan import batch_tests
from raftkit.sessions.options import mode_options
from raftkit.suite import find_tests
from raftkit.support.paths import impls_dir, suites_dir

Run = Callable[..., Result]
NO_SYNC = ("    file.flush()\n    os.fsync(file.fileno())", "    file.flush()")
IN_PLACE = [
    ('open(self.path + ".new", "wb")', 'open(self.path, "wb")'),
    ('os.replace(self.path + ".new", self.path)', ""),
]
UNSYNCED_RENAME = [("self.path)\n        self.sync_folder()", "self.path)")]
UNCHECKED = [("    file.write(HEADER", "    os.write(file.fileno(), HEADER")]
RETRY = "    try:\n        os.fsync(file.fileno())\n    except OSError:\n        os.fsync(file.fileno())\n"


@pytest.mark.nightly
def test_a_correct_log_passes_with_one_trace_for_one_seed(run_skeleton: Run) -> None:
    first, second = (run_skeleton("TestOneServerDisk", "posix", seed=3) for _ in range(2))
    assert (first.verdict, first.warnings) == (Verdict.PASSED, ())
    assert first.trace_digest == second.trace_digest
    assert b'"power_lost"' in Path(first.trace_file).read_bytes()


@pytest.mark.slow
def test_a_missing_sync_is_named_with_its_promise(run_skeleton: Run, tmp_path: Path) -> None:
    failure = run_skeleton("TestAllServersDisk", "power", NO_SYNC).failure
    assert failure.explanation.cause == "file_unsynced"
    assert "without a sync of wal" in failure.explanation.broken_by
    assert (failure.code.file, failure.code.function) == ("wal.py", "write_record")
    with zipfile.ZipFile(tmp_path / "folders.zip") as archive:
        before, after = (
            archive.read(f"S{failure.explanation.servers[0]}-{when}/wal") for when in ("before", "after")
        )
    assert len(after) < len(before)


@pytest.mark.slow
def test_a_sync_of_the_folder_above_covers_nothing(run_skeleton: Run) -> None:
    edit = "os.open(self.folder,", "os.open(os.path.dirname(self.folder),"
    failure = run_skeleton("TestAllServersDisk", "posix", edit).failure
    assert failure.explanation.cause == "file_unsynced_name"


@pytest.mark.parametrize(("mode", "warnings"), [("wal", 0), ("delete", 1)])
def test_only_a_rollback_journal_gets_the_warning(run_skeleton: Run, mode: str, warnings: int) -> None:
    code = f"db = __import__('sqlite3').connect('db'); db.execute('PRAGMA journal_mode={mode}'); "
    code += "db.execute('CREATE TABLE t (v)'); db.close(); self.folder, self.path ="
    result = run_skeleton("TestInitialElection2A", "posix", ("self.folder, self.path =", code), suite="2A")
    assert result.verdict is Verdict.PASSED
    assert sum("journal_mode=DELETE" in each for each in result.warnings) == warnings


@pytest.mark.slow
def test_a_raft_that_never_syncs_is_told_so_and_passes_kill(run_skeleton: Run) -> None:
    result = run_skeleton("TestAllServersDisk", "kill", ("os.fsync(", "("))
    assert result.verdict is Verdict.PASSED
    assert ["never syncs" in each for each in result.warnings] == [True]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("test", "disk", "edits", "cause", "line"),
    [
        ("TestAllServersDisk", None, [("os.fsync(", "(")], "never_synced", "file.write("),
        ("TestAllServersDisk", "kill", [("    file.flush()\n", "")], "not_flushed", "file.write("),
        ("TestOneServerDisk", "power", [("self.file.truncate(end)", "")], "torn", "file.write("),
        ("TestSnapshotsDisk", "posix", UNSYNCED_RENAME, "unsynced_name", "os.replace("),
        ("TestFailingDisk", "kill", UNCHECKED, "failed_write", "os.write("),
        ("TestSnapshotsDisk", "kill", IN_PLACE, "half_update", "with open("),
        ("TestRecoveryDisk", "power", [("os.fsync(self.file.fileno())", "")], "unsynced", "file.write("),
        (
            "TestFailingDisk",
            "power",
            [("\n    os.fsync(file.fileno())\n", f"\n{RETRY}")],
            "failed_sync",
            "file.write(",
        ),
    ],
)
# A store with the mistake "failed_write" has passed.
@pytest.mark.sweep(by=[lambda disk: disk or "power", lambda cause: cause == "failed_write"])
def test_a_mistake_is_proved(
    run_skeleton: Run, test: str, disk: str | None, edits: list[tuple[str, str]], cause: str, line: str
) -> None:
    results = (run_skeleton(test, disk, *edits, seed=seed) for seed in range(1, 6))
    failure = next(result.failure for result in results if result.verdict.is_failure)
    assert failure.explanation.cause == f"file_{cause}"
    assert line in next(each.text for each in failure.code.lines if each.line == failure.code.line)


@pytest.mark.slow
def test_an_update_that_pauses_is_proved_by_leaving_it_out(run_skeleton: Run) -> None:
    """The crash cuts off only one further change, so no run can restore the whole update."""
    check = (
        "        self.file.seek(0)\n",
        "        self.file.seek(0)\n        assert not os.path.exists('b')\n",
    )
    steps = "open('b', 'w'); os.truncate('b', 1); __import__('time').sleep(0.001); os.remove('b')"
    update = (
        "        write_record(self.file, record)\n",
        f"        {steps}\n        write_record(self.file, record)\n",
    )
    results = (run_skeleton("TestRecoveryDisk", "kill", check, update, seed=seed) for seed in range(1, 6))
    causes = (each.failure.explanation.broken_by for each in results if each.verdict.is_failure)
    assert any("If this update never starts" in cause for cause in causes)


@pytest.mark.nightly
@pytest.mark.parametrize(("check", "is_named"), [("len(body) == size", True), ("not data", False)])
def test_an_update_that_a_failed_write_has_ended_is_named(
    run_skeleton: Run, check: str, is_named: bool
) -> None:
    """With the second check, the server cannot start from any log: the failed write is not the cause."""
    in_two = ("zlib.crc32(body)) + body)", "zlib.crc32(body))); file.flush(); file.write(body)")
    no_retry = ('"a+b")', '"a+b", buffering=0)')
    strict = ("            if not size", f"            assert {check}\n            if not size")
    results = (
        run_skeleton("TestFailingDisk", "kill", in_two, no_retry, strict, seed=seed) for seed in range(1, 4)
    )
    causes = {each.failure.explanation.cause for each in results if each.verdict.is_failure}
    assert causes
    assert ("file_half_written" in causes) == is_named


@pytest.mark.parametrize("has_begun", [True, False])
def test_an_earlier_compaction_is_no_part_of_the_one_that_a_crash_has_interrupted(has_begun: bool) -> None:
    """Else the cause reads "renamed wal.new to wal, and crashed before it could rename wal.new to wal"."""
    write = FileChange(FolderOperation.APPEND, 2, "wal.new", data=b"x")
    rename = FileChange(FolderOperation.RENAME, 2, "wal", old_path="wal.new")
    changes = [
        MadeChange(each, line, 0) for line, each in enumerate([write, rename, write][: 2 + has_begun], 1)
    ]
    crash = SimpleNamespace(
        server=0, incarnation=1, left={}, files=SimpleNamespace(changes=changes, line=len(changes))
    )
    history = SimpleNamespace(events=changes, all=lambda _: [], of=lambda *_: [])
    found = classify(history, crash, MadeChange(rename, len(changes) + 1, 0))
    assert found == (Loss.CUT_OFF, changes[2:])


@pytest.mark.parametrize(("kind", "blamed"), [("VotedTwice", [2]), ("LeaderCompletenessViolated", [0, 1, 2])])
def test_a_broken_promise_is_blamed_only_on_the_servers_own_files(kind: str, blamed: list[int]) -> None:
    failure = SimpleNamespace(kind=kind, servers=(2, 0))
    search = _Search(SimpleNamespace(result=None, failure=failure, history=None), None)
    assert [server for server in range(3) if search._may_blame(server)] == blamed


@pytest.mark.nightly
def test_a_bug_beside_correct_storage_is_not_blamed_on_a_lost_write(run_skeleton: Run) -> None:
    forgets = ("self.records.append(pickle.loads(body))", "pass")
    failure = run_skeleton("TestOneServerDisk", "posix", forgets).failure
    assert failure.explanation.cause == "file_unproved" or not failure.explanation.cause.startswith("file_")


@pytest.mark.slow
@pytest.mark.sandbox
def test_isolation_gives_the_same_trace(run_skeleton: Run) -> None:
    plain, isolated = (run_skeleton("TestAllServersDisk", "posix", isolate=each) for each in (False, True))
    assert (isolated.verdict, isolated.trace_digest) == (Verdict.PASSED, plain.trace_digest)


@pytest.mark.parametrize(
    ("name", "default"), [("TestAllServersDisk", DiskModel.POWER), ("TestPersist12C", DiskModel.KILL)]
)
def test_the_suite_chooses_the_disk_unless_the_option_does(name: str, default: DiskModel) -> None:
    (test,) = find_tests([name], suites_dir=suites_dir())
    assert (test.disk_in(RunMode()), mode_options(RunMode())) == (default, [])
    for disk in DiskModel:
        mode = RunMode(disk=disk)
        assert (test.disk_in(mode), mode_options(mode)) == (disk, [f"--disk={disk.value}"])


def test_only_a_raft_with_files_gets_the_suite_by_default() -> None:
    assert {test.part for test in batch_tests.tests_of_files(str(impls_dir() / "skeleton_adapter"))} == {
        "disk"
    }
    assert batch_tests.tests_of_files(str(impls_dir() / "reference")) == []


@pytest.mark.slow
@pytest.mark.parametrize("test", ["TestSnapshotRecover3B", "TestRestartAfterSnapshotStormKV"])
def test_a_service_takes_snapshots_on_a_raft_with_files(run_skeleton: Run, test: str) -> None:
    result = run_skeleton(test, "posix", suite="kv")
    assert result.verdict is Verdict.PASSED
    assert any("not checked for files" in each for each in result.warnings)
    assert CommandEnding.of([result]).skipped_checks == {"size_limits"}
