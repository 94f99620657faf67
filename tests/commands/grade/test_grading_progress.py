"""What the live page of a grading shows."""

from pathlib import Path

import pytest
from grade_fakes import FakePool, graded, hand_in_texts

from raftkit.cli.commands import run
from raftkit.commands.grade.execution.progress import progress_of
from raftkit.sessions.batch.views.live_page import LivePage, PageProgress


def test_failures_of_one_cause_name_the_people(tmp_path: Path) -> None:
    """And lead to the trace that was kept."""
    hand_in_texts(tmp_path, {"ann": "a = 1", "bob": "b = 1", "eve": "e = 1"})
    book = graded(tmp_path, FakePool({("ann", 1): "fails", ("eve", 1): "fails"}))
    progress = progress_of(book, tmp_path / "out", 5, 9, None, is_final=False)
    assert [problem.where for problem in progress.problems] == [
        "ann, eve"
    ] * 2  # one cause in two tests is two
    assert (progress.done, progress.total, progress.failed) == (5, 9, 4)
    folder = progress.problems[0].folder
    assert folder is not None
    assert (folder / "result.json").is_file()


@pytest.mark.slow
def test_each_state_names_the_results_and_only_the_last_is_final(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """A tab may see any of them last."""
    states: list[PageProgress] = []
    monkeypatch.setattr(LivePage, "show", lambda _, state: states.append(state))
    monkeypatch.setattr("raftkit.commands.grade.session.open_pool", lambda *_: FakePool({}))
    monkeypatch.chdir(tmp_path)
    submissions = hand_in_texts(tmp_path, {"ann": "a = 1"})
    run(["grade", str(submissions), "--rubric", "rubric.yaml", "--trust", "-o", "results", "--page"])

    *earlier, last = states
    assert {state.folder and state.folder.absolute() for state in states} == {tmp_path / "results"}
    assert (earlier[0].done, any(state.is_final for state in earlier)) == (0, False)
    assert last.is_final
    assert last.done == last.total > 0
