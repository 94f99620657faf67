"""What the live page of a grading shows."""

from pathlib import Path

from grade_fakes import FakePool, graded, hand_in_texts

from raftkit.commands.grade.execution.progress import progress_of


def test_failures_of_one_cause_name_the_people(tmp_path: Path) -> None:
    """And lead to the trace that was kept."""
    hand_in_texts(tmp_path, {"ann": "a = 1", "bob": "b = 1", "eve": "e = 1"})
    book = graded(tmp_path, FakePool({("ann", 1): "fails", ("eve", 1): "fails"}))
    progress = progress_of(book, tmp_path / "out", 5, 9, None)
    assert [problem.where for problem in progress.problems] == [
        "ann, eve"
    ] * 2  # one cause in two tests is two
    assert (progress.done, progress.total, progress.failed) == (5, 9, 4)
    folder = progress.problems[0].folder
    assert folder is not None
    assert (folder / "result.json").is_file()
