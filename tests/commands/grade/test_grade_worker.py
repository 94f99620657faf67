"""A run whose end may be the host's is made again, and counts only where the host is in good health."""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from raftkit.commands.grade.execution import worker as workers
from raftkit.commands.grade.execution.worker import GradingOutcome, GradingTask, GradingWorker
from raftkit.errors import ContractError, Refusal
from raftkit.model import Failure, Result, RunMode, Verdict
from raftkit.sessions.batch.plan import spec
from raftkit.support.paths import impls_dir
from raftkit.worlds import go

TEST = spec.PlannedTest(
    name="TestA", id="TestA", command="TestA", suite="/2A.yaml", part="2A", title="a", servers=3, cost=1.0
)
PASS, FAIL = (Verdict.PASSED, ""), (Verdict.FAILED, "NoLeader")
HUNG, FAULT, VACUOUS = (Verdict.BUSY, "Hung"), (Verdict.ERROR, "HarnessFault"), (Verdict.VACUOUS, "Vacuous")


class FakeChild:
    """Runs end one after another as the table says."""

    ends: Iterator[tuple[Verdict, str]]

    def __init__(self, should_stop: object, cwd: object) -> None:
        pass

    def run(self, request: object, about: object) -> Result:
        verdict, kind = next(FakeChild.ends)
        failure = Failure(kind=kind, summary="so") if kind else None
        return Result(id="TestA", part="2A", title="a", verdict=verdict, seed=1, reason=kind, failure=failure)

    def check(self, spec: str, *, isolate: bool, replace_persister: bool) -> str:
        raise ContractError("no Raft class found", where=spec)


@pytest.fixture
def make(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(workers, "RunnerClient", FakeChild)

    def make(*ends: tuple[Verdict, str], ailment: str = "") -> GradingOutcome:
        FakeChild.ends = iter(ends)
        monkeypatch.setattr(workers, "machine_problem", lambda folder: ailment)
        task = GradingTask(
            student="a",
            implementation=str(impls_dir() / "reference/raft.py"),
            test=TEST,
            seed=1,
            folder=str(tmp_path / "run"),
        )
        return GradingWorker().make(task)

    return make


@pytest.mark.parametrize(
    ("ends", "ailment", "verdict", "is_judged"),
    [
        pytest.param([PASS], "", Verdict.PASSED, True, id="pass"),
        pytest.param([FAIL], "the disk is full", Verdict.FAILED, True, id="own-failure-on-a-sick-host"),
        pytest.param([HUNG, PASS], "the disk is full", Verdict.PASSED, True, id="better-the-second-time"),
        pytest.param([HUNG, FAIL], "", Verdict.FAILED, True, id="fails-the-second-time"),
        pytest.param([HUNG, HUNG], "", Verdict.BUSY, True, id="hangs-on-a-healthy-host"),
        pytest.param([HUNG, HUNG], "the disk is full", Verdict.BUSY, False, id="hangs-on-a-sick-host"),
        pytest.param([FAULT, PASS], "", Verdict.PASSED, True, id="our-fault-once"),
        pytest.param([FAULT, FAULT], "", Verdict.ERROR, False, id="our-fault-twice"),
        pytest.param([VACUOUS], "", Verdict.VACUOUS, True, id="vacuous"),
    ],
)
def test_whether_a_run_counts(make, ends, ailment: str, verdict: Verdict, is_judged: bool) -> None:
    """And how often it was made."""
    outcome = make(*ends, ailment=ailment)
    assert outcome.result is not None
    assert (outcome.result.verdict, not outcome.unjudged, outcome.tries) == (verdict, is_judged, len(ends))
    assert ailment in outcome.unjudged or is_judged


def test_a_pass_leaves_no_trace_and_a_failure_does(make, tmp_path: Path) -> None:
    """Thousands of passes take no room."""
    make(PASS)
    assert not (tmp_path / "run").exists()
    make(FAIL)
    assert (tmp_path / "run").exists()


def test_what_cannot_be_plugged_in_is_refused_with_the_reason(make) -> None:
    """Before any test."""
    make(PASS)
    assert (
        "no Raft class found"
        in GradingWorker().make(GradingTask(student="a", implementation="/raft.py")).refused
    )


@pytest.mark.parametrize(
    ("ailment", "refused", "unjudged"),
    [
        pytest.param("", True, False, id="loops-at-import"),
        pytest.param("the processor is 7 times too busy", False, True, id="busy-machine"),
    ],
)
def test_code_that_could_not_be_loaded_in_time_is_tried_again(
    make, monkeypatch: pytest.MonkeyPatch, ailment: str, refused: bool, unjudged: bool
) -> None:
    """A machine that is too busy refuses nobody."""
    tries = []

    def check(self: object, spec: str, *, isolate: bool, replace_persister: bool) -> str:
        tries.append(spec)
        raise ContractError.unfinished(spec, "")

    make(PASS, ailment=ailment)
    monkeypatch.setattr(FakeChild, "check", check)
    outcome = GradingWorker().make(GradingTask(student="a", implementation="/raft.py"))
    assert (bool(outcome.refused), bool(outcome.unjudged), len(tries)) == (refused, unjudged, 2)


def refused(monkeypatch: pytest.MonkeyPatch, file: str, error: ContractError) -> GradingOutcome:
    def check(*_: object, **__: object) -> str:
        raise error

    monkeypatch.setattr(workers.RunnerClient, "check", check)
    return GradingWorker().make(GradingTask(student="a", implementation=file))


@pytest.mark.parametrize(
    ("said", "found"),
    [
        ("# 6.824/raft\nraft/a.go:3:9: undefined: x\nraft/a.go:4:1: more", "raft/a.go:3:9: undefined: x"),
        ("# lab/raft [lab/raft.test]\nraft/a.go:3:9: undefined: x", "raft/a.go:3:9: undefined: x"),
    ],
)
def test_a_refusal_has_the_first_error(monkeypatch: pytest.MonkeyPatch, said: str, found: str) -> None:
    assert refused(monkeypatch, "/raft.go", go.refusal(Path("/raft"), said)).found == found
    assert refused(monkeypatch, "/raft.py", ContractError("no", found="# TODO")).found == "# TODO"


@pytest.mark.parametrize(
    ("file", "refusal", "advice"),
    [
        ("/raft.go", Refusal.MISSING_MODULE, workers.VENDOR_IT),
        ("/raft.go", Refusal.OTHER, "as it was"),
        ("/raft.py", Refusal.MISSING_MODULE, "as it was"),
    ],
)
def test_a_student_is_told_to_submit_a_missing_go_module(
    monkeypatch: pytest.MonkeyPatch, file: str, refusal: Refusal, advice: str
) -> None:
    error = ContractError("no", advice="as it was", refusal=refusal)
    assert refused(monkeypatch, file, error).refused.endswith(advice)


def test_a_syntax_error_is_found_with_its_line(tmp_path):
    """The class page shows only the first line of a refusal, and this."""
    (tmp_path / "raft.py").write_text("x = 1\ndef f(:\n")
    task = GradingTask(student="ada", implementation=str(tmp_path / "raft.py"), mode=RunMode())
    with closing(GradingWorker()) as worker:
        assert worker.make(task).found.endswith("raft.py:2: def f(:")
