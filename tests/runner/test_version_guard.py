"""The guard that keeps a session to one version, and what it means for the requests to a runner child."""

import os
import shutil
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.errors import ContractError
from raftkit.model import Limits, Verdict
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.repeating import one_version
from raftkit.runner.repeating.one_version import (
    MOST_ATTEMPTS,
    SessionVersion,
    SourceChanged,
    VersionGuard,
    count_saves,
    suite_digests,
    suite_text,
    with_one_version,
)
from raftkit.runner.repeating.tested_source import implementation
from raftkit.runner.request import RunRequest
from raftkit.suite import load_suite
from raftkit.support.paths import impls_dir

CODE = "import log\nclass Raft: pass\n"
SUITE = """part: mine
tests:
  TestPasses: {servers: 3, steps: [check_one_leader]}
  TestFails: {servers: 3, steps: [check_one_leader, {check: n == 2}]}
"""


def guard_of(raft: Path) -> VersionGuard:
    suites = suite_digests(load_suite(raft.with_name("mine.yaml")).tests)
    return VersionGuard(SessionVersion.of([implementation("", str(raft))], suites))


def save(file: Path, text: str) -> None:
    """Save a file so that its stamp differs, however coarse the file system's clock is."""
    modified_ns = file.stat().st_mtime_ns
    file.write_text(text)
    os.utime(file, ns=(0, modified_ns + 10**10))


@pytest.fixture
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(one_version, "SAVE_SECONDS", 0)
    (tmp_path / "mine.yaml").write_text(SUITE)
    (tmp_path / "raft.py").write_text(CODE)
    return tmp_path / "raft.py"


@pytest.fixture
def raft(files):
    with guard_of(files):
        yield files


def test_undisturbed_work_is_done_once_whatever_else_is_written(raft):
    calls = []
    with_one_version(lambda: calls.append(Path("raft.log").write_text("elected")))
    assert len(calls) == 1


def test_work_that_has_read_an_undone_edit_is_repeated(raft):
    texts = ["another version", CODE]
    discarded = []

    def read():
        if texts.pop(0) == CODE:
            return raft.read_text()
        save(raft, "another version")
        text = raft.read_text()
        save(raft, CODE)
        return text

    assert with_one_version(read, lambda: discarded.append(True)) == CODE
    assert discarded == [True]


def test_an_error_counts_only_if_no_file_was_written_meanwhile(raft):
    errors = ["half saved", "really broken"]

    def load():
        if errors[0] == "half saved":
            save(raft, CODE)
        raise ContractError(errors.pop(0))

    with pytest.raises(ContractError, match="really broken"):
        with_one_version(load)


def run_while_saving(raft, saves):
    """Return the number of attempts at some work that saves the file during its first attempts."""
    attempts = []

    def run():
        attempts.append(True)
        if len(attempts) <= saves:
            save(raft, CODE)
        return len(attempts)

    return with_one_version(run)


def test_the_first_attempt_without_a_save_counts(raft):
    assert run_while_saving(raft, MOST_ATTEMPTS - 1) == MOST_ATTEMPTS


def test_if_a_file_is_always_saved_no_attempt_counts(raft):
    with pytest.raises(SourceChanged) as change:
        run_while_saving(raft, MOST_ATTEMPTS)
    assert (change.value.files, change.value.is_only_rewritten) == (("raft.py",), True)


def test_a_change_that_was_seen_is_not_forgotten(raft):
    with pytest.raises(SourceChanged):
        with_one_version(lambda: save(raft, "another version"))
    save(raft, CODE)
    with pytest.raises(SourceChanged) as change:
        count_saves()
    assert change.value.files == ("raft.py",)


@pytest.mark.parametrize("begin_to_save", [Path.unlink, lambda file: save(file, CODE[:5])])
def test_an_editor_has_time_to_finish_a_save(raft, monkeypatch, begin_to_save):
    monkeypatch.setattr(one_version, "SAVE_SECONDS", 1000)
    monkeypatch.setattr(one_version.time, "sleep", lambda _: raft.write_text(CODE))
    before = count_saves()
    begin_to_save(raft)
    assert count_saves() > before


def test_a_new_file_is_a_change_if_it_is_imported(raft):
    Path("notes.py").touch()
    count_saves()
    Path("log.py").touch()
    with pytest.raises(SourceChanged, match=r"log\.py"):
        count_saves()


@pytest.fixture
def app(tmp_path):
    shutil.copytree(impls_dir() / "apps/with_tcp", tmp_path, dirs_exist_ok=True)
    with (tmp_path / "node.py").open("a") as file:
        file.write('PEERS_FILE = "peers.json"\nparse = lambda result: result.json()\n')
    for name in (".env", "peers.json", "report.json", "result.json", "s.json"):
        (tmp_path / name).write_text("")
    return implementation("", str(tmp_path / "raftkit_adapter.py"))


@pytest.mark.parametrize(("name", "counts"), [
    (".env", True), ("peers.json", True), ("report.json", False), ("result.json", False), ("s.json", False),
])  # fmt: skip
def test_the_data_that_an_app_reads_belongs_to_its_version(tmp_path, app, name, counts):
    with VersionGuard(SessionVersion.of([app], {})) as guard:
        save(tmp_path / name, "QUORUM=4")
        assert (guard.find_change() is not None) == counts
    assert app.changed_files == [name] * counts


def test_a_log_beside_a_compiled_program_is_no_part_of_it(tmp_path):
    (tmp_path / "a.out").write_bytes(b"\x7fELF")
    (tmp_path / "a.out").chmod(0o755)
    (tmp_path / "nohup.out").write_text("started")
    assert list(implementation("", str(tmp_path / "a.out")).files) == ["a.out"]


def test_a_suite_keeps_its_text_until_the_session_ends(files):
    suite = files.with_name("mine.yaml")
    with guard_of(files):
        suite.write_text("edited")
        assert suite_text(str(suite)) == SUITE.encode()
    assert suite_text(str(suite)) == b"edited"


@pytest.mark.slow
def test_no_second_run_is_made_of_another_version(files):
    shutil.copy(impls_dir() / "reference/raft.py", files)
    suite, about = str(files.with_name("mine.yaml")), RunInfo(part="", title="", servers=3)
    passing = RunRequest(suite=suite, test="TestPasses", implementation=str(files), seed=1, limits=Limits())
    failing = replace(passing, test="TestFails", trace_file=str(files.with_name("trace.jsonl")))
    with guard_of(files), closing(RunnerClient()) as child:
        passed, failed = child.run(passing, about), child.run(failing, about)
        save(files, f"# all lines have moved\n{files.read_text()}")
        with pytest.raises(SourceChanged):
            child.check_fields(passing, passed)
        instrumented = child.rerun_instrumented(failing, failed)
    assert (instrumented.verdict, instrumented.failure.is_watch_deferred) == (Verdict.FAILED, True)
    assert not files.with_name("trace.states").exists()


@pytest.mark.slow
def test_a_failure_that_was_reported_before_an_edit_keeps_its_trace(files):
    shutil.copy(impls_dir() / "reference/raft.py", files)
    suite, trace = str(files.with_name("mine.yaml")), files.with_name("trace.jsonl")
    request = RunRequest(
        suite=suite,
        test="TestFails",
        implementation=str(files),
        seed=1,
        limits=Limits(),
        trace_file=str(trace),
    )
    with guard_of(files), closing(RunnerClient()) as child:
        result = child.run(
            request, RunInfo(part="", title="", servers=3), on_failure=lambda _: files.unlink()
        )
    assert (result.verdict, trace.exists()) == (Verdict.FAILED, True)
