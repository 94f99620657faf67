"""Wrong services on a correct Raft, and the correct service on wrong Rafts: who is blamed, and what is said."""

import shutil
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Failure, Layer, Limits
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.request import RunRequest
from raftkit.support.paths import impls_dir, suites_dir

pytestmark = pytest.mark.slow

SERVICES = {
    "compacts_only_after_writes": ("TestRefusedCallsStormKV", "state_too_large", "snapshot()"),
    "executes_duplicates": ("TestLostRepliesStormKV", "executed_again", "more than once"),
    "forgets_its_clerks": ("TestRestartAfterSnapshotStormKV", "executed_again", "given a snapshot"),
    "keeps_its_lock": ("TestLostRepliesStormKV", "handler_", "has not returned"),
    "reads_without_the_log": ("TestCutOffLeaderStormKV", "stale_read", "only up to index"),
    "registers_after_start": ("TestConcurrent3A", "handler_not_woken", "got that command"),
    "remembers_only_the_newest": ("TestLateRequestsStormKV", "executed_again", "next write"),
    "renumbers_after_a_refusal": ("TestLostRepliesStormKV", "executed_again", "commands differ"),
    "restores_an_old_snapshot": ("TestLateSnapshotsStormKV", "write_missing", "given a snapshot"),
    "trusts_the_index": ("TestCutOffLeaderStormKV", "never_committed", "never delivered"),
    "waits_for_ever": ("TestCutOffLeaderStormKV", "index_lost", "a different command"),
}
"""By mutant: a test that convicts it, the cause, and words of its text."""
FIRST_SEEDS = {"remembers_only_the_newest": 2, "registers_after_start": 2}
"""Seed 1 convicts these, too, but its text names no next write, or only a waiting handler."""
RAFTS = {
    "commits_alone": ("TestCutOffLeaderStormKV", "in Raft", "_advance_commit_index"),
    "forgets_its_log": ("TestCrashDuringCallsStormKV", "in Raft", None),
    "holds_lock_over_put": ("TestRestartAfterSnapshotStormKV", "in Raft", None),
    "never_elects": ("TestLostRepliesStormKV", "probably in Raft", None),
    "waits_for_the_tick": ("TestSpeed3A", "probably in Raft", None),
}
"""By mutant: a test that convicts it, the blame, and the function that the instrumented run must find."""


@pytest.fixture(scope="module")
def child() -> Iterator[RunnerClient]:
    with closing(RunnerClient()) as client:
        yield client


def first_failure(child: RunnerClient, service: Path, test: str, first_seed: int = 1) -> Failure:
    for seed in range(first_seed, 9):
        request = RunRequest(
            suite=str(suites_dir() / "kv.yaml"),
            test=test,
            implementation=str(service),
            seed=seed,
            limits=Limits(),
            mode=USUAL_MODE,
            trace_file=str(service.with_name(f"{seed}.jsonl")),
        )
        result = child.run(request, RunInfo(part="kv", title="", servers=3))
        if result.verdict.is_failure:
            # The usual 10 s are too few on a slow machine.
            failure = child.rerun_instrumented(request, result, 120).failure
            assert failure is not None
            return failure
    pytest.fail(f"{test} has not failed")


def test_every_wrong_service_is_listed() -> None:
    assert {file.stem for file in (impls_dir() / "kv" / "mutants").glob("*.py")} == {*SERVICES, "kv"}


@pytest.mark.nightly
@pytest.mark.parametrize("name", SERVICES)
def test_a_wrong_service_is_blamed_and_its_call_is_followed(
    name: str, child: RunnerClient, tmp_path: Path
) -> None:
    """Its Raft has other timeouts than the reference, so that a seed gives another run on each."""
    test, cause, words = SERVICES[name]
    raft = (impls_dir() / "reference" / "raft.py").read_text()
    assert "(0.5, 0.8)" in raft
    (tmp_path / "raft.py").write_text(raft.replace("(0.5, 0.8)", "(0.35, 0.65)"))
    shutil.copy(impls_dir() / "kv" / "kv.py", tmp_path)
    service = shutil.copy(impls_dir() / "kv" / "mutants" / f"{name}.py", tmp_path)
    failure = first_failure(child, Path(service), test, FIRST_SEEDS.get(name, 1))
    assert failure.blame is not None
    assert failure.explanation is not None
    assert (failure.blame.layer, failure.code) == (Layer.SERVICE, None)
    assert failure.explanation.cause.startswith(cause)
    assert words in failure.explanation.broken_by
    assert not any("AppendEntries" in moment.text for moment in failure.explanation.moments)
    assert failure.watch_note == ""
    if name == "forgets_its_clerks":
        assert failure.fields[0].name.startswith("state.last_numbers[")
        assert failure.fields[0].function == "_restore"
        assert failure.fields[1].text.startswith("got that write again at index")
    if name == "restores_an_old_snapshot":
        assert (failure.fields[0].text[:15], failure.fields[0].function) == ("lost that write", "_restore")
    if name == "reads_without_the_log":
        assert failure.fields[0].name == f'state.values["{failure.explanation.call.key}"]'
    if failure.any_evidence.operations:
        assert " was sent " in failure.explanation.moments[0].text
        assert failure.explanation.call is not None
    if failure.kind == "CallNeverReturned":  # also where the service has several files
        assert failure.explanation.waits[0].is_handler


@pytest.mark.nightly
@pytest.mark.parametrize("name", RAFTS)
def test_a_wrong_raft_below_a_correct_service_is_blamed(
    name: str, child: RunnerClient, tmp_path: Path
) -> None:
    test, words, function = RAFTS[name]
    package = tmp_path / "raft"
    package.mkdir()
    shutil.copy(
        impls_dir() / "reference" / "raft.py", package / "reference.py"
    )  # a package: both files are the Raft's
    mutant = (impls_dir() / "mutants" / f"{name}.py").read_text()
    (package / "__init__.py").write_text(mutant.replace("from reference import", "from .reference import"))
    failure = first_failure(child, Path(shutil.copy(impls_dir() / "kv" / "kv.py", tmp_path)), test)
    assert failure.title == f"{failure.kind} {words}"
    assert "handler" not in failure.advice
    assert "snapshot()" not in failure.observed
    if function:
        assert failure.code is not None
        assert (failure.code.led_by or failure.code).function == function


CHANGES = {
    "unreachable_server": (
        "TestOnePartition3A",
        "                self._leader = (self._leader + 1)",
        "                self._leader = (self._leader + (reply is not None))",
    ),
    "clerk_stopped": ("TestLostRepliesStormKV", "time.sleep(RETRY_SECONDS)", "threading.Event().wait()"),
    "exception": ("TestLostRepliesStormKV", "reply is not None and reply.is_done", "reply.is_done"),
}
"""By cause: a test, and old and new text of the correct service."""


@pytest.mark.nightly
@pytest.mark.parametrize("cause", CHANGES)
def test_a_wrong_clerk_is_blamed_by_its_name(cause: str, child: RunnerClient, tmp_path: Path) -> None:
    test, old, new = CHANGES[cause]
    shutil.copy(impls_dir() / "reference" / "raft.py", tmp_path)
    service = (impls_dir() / "kv" / "kv.py").read_text()
    assert old in service
    (tmp_path / "kv.py").write_text(service.replace(old, new))
    failure = first_failure(child, tmp_path / "kv.py", test)
    assert failure.explanation is not None
    assert (failure.title, failure.explanation.cause) == (f"{failure.kind} in the service", cause)
    assert failure.explanation.broken_by.startswith("C")


def test_an_exception_at_a_late_request_shows_that_request(child: RunnerClient, tmp_path: Path) -> None:
    service, line = (impls_dir() / "kv" / "kv.py").read_text(), "        with self._lock:  # first"
    check = "        assert request.number >= self.state.last_numbers.get(request.clerk, 0)\n"
    assert line in service
    (tmp_path / "kv.py").write_text(service.replace(line, check + line))
    failure = first_failure(child, tmp_path / "kv.py", "TestLateRequestsStormKV")
    assert failure.explanation is not None
    assert any(" arrived late: it was sent at " in each.text for each in failure.explanation.moments[-3:])


@pytest.mark.nightly
def test_a_deadlock_of_a_service_is_shown_as_a_chain(child: RunnerClient, tmp_path: Path) -> None:
    shutil.copy(impls_dir() / "reference" / "raft.py", tmp_path)
    pop = "self._waiters.pop(request, None)"
    text = (impls_dir() / "kv" / "kv.py").read_text().replace(pop, f"with self._lock:\n                {pop}")
    (service := tmp_path / "kv.py").write_text(text)
    failure = first_failure(child, service, "TestBasic3A")
    assert failure.kind == "Deadlock"
    assert failure.explanation.waits[0].chain[0].text == "holds self._lock, and waits for self._lock at"
