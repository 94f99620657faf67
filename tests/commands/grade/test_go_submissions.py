"""Go labs that are handed in: they are isolated like the others, unless the teacher trusts them."""

import json
from contextlib import closing
from pathlib import Path
from unittest.mock import Mock

import pytest
from grade_fakes import FakePool, graded, hand_in_texts

from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.errors import ContractError
from raftkit.model import USUAL_MODE, Limits
from raftkit.runner.child.client import RunnerClient
from raftkit.sessions.batch.dask import ClusterError
from raftkit.sessions.batch.workers.task import TaskFiles
from raftkit.worlds.go import _toolchain


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    package = hand_in_texts(tmp_path, {"alice": "fine"}) / "gopher" / "6.824" / "src" / "raft"
    package.mkdir(parents=True)
    (package / "node.go").write_text("package raft\n\ntype Raft struct{}\n")  # found by its content
    (package.parent / "go.mod").write_text("module 6.824\n")
    return tmp_path


@pytest.fixture
def with_go(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftkit.commands.grade.submissions.go_submissions.find_toolchain", lambda: None)


@pytest.fixture
def without_go(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_toolchain, "packaged_go", lambda: None)
    monkeypatch.setenv("PATH", "/nowhere")


def test_a_go_lab_is_isolated_like_the_others(folder: Path, with_go: None) -> None:
    book = graded(folder, FakePool())
    assert [(grade.points, grade.ran_without_isolation) for grade in book.students] == [(40, False)] * 2


def test_a_go_lab_is_not_run_as_part_of_a_module_around_the_grading(folder: Path, with_go: None) -> None:
    """An isolated lab reads its whole module, which would hold the rubric and all submissions."""
    (folder / "submissions/gopher/6.824/src/go.mod").rename(folder / "go.mod")
    alice, gopher = graded(folder, FakePool()).students
    assert (alice.points, gopher.points, gopher.refused) == (40, None, "")
    assert "would become part of the Go module" in gopher.unreadable


def test_without_go_the_others_are_graded(folder: Path, without_go: None) -> None:
    """The Go lab is not run and not refused, so it loses no point."""
    pool = FakePool()
    alice, gopher = graded(folder, pool).students
    assert (alice.points, gopher.points, gopher.refused) == (40, None, "")
    assert "no working Go" in gopher.unreadable
    assert {student for student, _, _ in pool.made} == {"alice"}


def test_a_dask_worker_without_go_refuses_no_submission(without_go: None) -> None:
    task = GradingTask(
        student="gopher",
        implementation="/lab/raft/raft.go",
        sources=TaskFiles((), ()),
        limits=Limits(),
        mode=USUAL_MODE,
    )
    with (
        closing(GradingWorker(isolation="sealed")) as worker,
        pytest.raises(ClusterError, match="cannot build Go"),
    ):
        worker.make(task)


def test_a_go_lab_is_built_before_the_time_of_its_run_is_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    """A Dask worker builds it anew. If that counted, the failure would seem too slow to be watched."""
    steps = []
    monkeypatch.setattr(
        RunnerClient, "check", lambda _, spec, *, isolate, replace_persister: steps.append(("build", isolate))
    )
    monkeypatch.setattr(GradingWorker, "_judged", lambda *_: steps.append("run") or Mock())
    task = GradingTask(
        student="gopher",
        implementation="/lab/raft/raft.go",
        sources=TaskFiles((), ()),
        limits=Limits(),
        test=Mock(),
    )
    with closing(GradingWorker()) as worker:
        worker.make(task)
    assert steps == [("build", True), "run"]


def test_who_trusts_them_has_them_run(folder: Path, with_go: None) -> None:
    """With the toolchain of the host, which is looked for before anything begins."""
    assert [grade.points for grade in graded(folder, FakePool(), isolation="trusted").students] == [40, 40]


def test_a_go_lab_among_others_is_run_alone_without_isolation(folder: Path, with_go: None) -> None:
    """The others stay isolated, and their runs still count."""
    graded(folder, FakePool())
    for expected in ({"gopher"}, set()):
        pool = FakePool()
        book = graded(folder, pool, resume=True, trust_go=True)
        assert [grade.points for grade in book.students] == [40, 40]
        assert {student for student, _, _ in pool.made} == expected
    journal = (folder / "out/journal.jsonl").read_text().splitlines()
    lines = [json.loads(line) for line in journal if line]
    assert {line["student"] for line in lines if line["terms"].get("isolate") is False} == {"gopher"}


def test_a_host_without_go_grades_no_trusted_go_labs(folder: Path, without_go: None) -> None:
    """The fault is not the students': nothing is begun."""
    with pytest.raises(ContractError, match="there is no Go toolchain"):
        graded(folder, FakePool(), isolation="trusted")
