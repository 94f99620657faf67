"""A grading keeps each of the class's files that is not as raftkit has left it."""

import os
import shutil
from contextlib import ExitStack
from pathlib import Path

import msgspec
import pytest
from grade_fakes import FakePool, graded, hand_in_texts

from raftkit.commands.grade.execution.fingerprint import GradeError
from raftkit.commands.grade.output import write_class
from raftkit.commands.grade.output.class_files import CHECKSUMS_FILE, CLASS_FILES, write_class_files
from raftkit.commands.grade.results_folder import lock_results
from raftkit.support.files import AtomicFile


@pytest.fixture
def book(tmp_path):
    hand_in_texts(tmp_path, {"alice": "fine", "bob": "wrong"})
    return graded(tmp_path, FakePool())


def test_an_edited_table_is_kept_but_not_the_same_cells_in_another_form(tmp_path, book):
    out = tmp_path / "out"
    assert write_class(book, out) == {}
    semicolons = (out / "grades.csv").read_text().replace(",", ";")
    for text, kept in (
        (semicolons, {}),
        (semicolons.replace("40", "39", 1), {"grades.csv": "grades.edited.csv"}),
        ("alice", {"grades.csv": "grades.edited.2.csv"}),
    ):
        (out / "grades.csv").write_text(text)
        assert write_class(book, out) == kept
        assert all((out / name).read_text() == text for name in kept.values())


@pytest.mark.parametrize("new_content", [b"third", None], ids=["replaced", "removed"])
@pytest.mark.parametrize("name", CLASS_FILES)
def test_an_older_file_that_was_moved_in_is_kept(tmp_path, name, new_content):
    assert write_class_files(tmp_path, {name: b"first"}) == {}
    assert write_class_files(tmp_path, {name: b"second"}) == {}
    (tmp_path / name).write_text("mine")
    os.utime(tmp_path / name, (0, 0))
    kept = write_class_files(tmp_path, {name: new_content})
    assert (tmp_path / kept[name]).read_text() == "mine"


def test_a_copy_of_the_folder_has_no_edits(tmp_path):
    (tmp_path / "out").mkdir()
    write_class_files(tmp_path / "out", dict.fromkeys(CLASS_FILES, b"first"))
    shutil.copytree(tmp_path / "out", tmp_path / "copy", copy_function=shutil.copyfile)
    assert write_class_files(tmp_path / "copy", dict.fromkeys(CLASS_FILES, b"second")) == {}


def test_ctrl_c_between_two_files_is_no_edit(tmp_path, monkeypatch):
    write_class_files(tmp_path, {"import.csv": b"first", "index.html": b"first"})
    write = AtomicFile.write

    def interrupt_at_the_page(file, data):
        if file.path.name == "index.html":
            raise KeyboardInterrupt
        write(file, data)

    with monkeypatch.context() as patch:
        patch.setattr(AtomicFile, "write", interrupt_at_the_page)
        with pytest.raises(KeyboardInterrupt):
            write_class_files(tmp_path, {"import.csv": b"second", "index.html": b"second"})
    assert write_class_files(tmp_path, {"import.csv": b"third", "index.html": b"third"}) == {}


def test_without_checksums_all_is_kept_that_cannot_be_verified(tmp_path, book):
    """The tables can be compared with the stored gradebook."""
    out = tmp_path / "out"
    (out / CHECKSUMS_FILE).unlink()
    for name in ("canvas.csv", "index.html"):
        with (out / name).open("a") as file:
            file.write("mine")
    kept = write_class(msgspec.structs.replace(book, students=book.students[:1]), out)
    assert set(kept) == {"canvas.csv", "index.html", "grades.json"}


@pytest.mark.parametrize("name", [*CLASS_FILES, "evidence/ada/submission/raft.py", "solution/journal.jsonl"])
def test_a_new_grading_refuses_a_folder_with_a_file_in_the_way(tmp_path, name):
    (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / name).write_text("mine")
    with ExitStack() as stack, pytest.raises(GradeError):
        lock_results(tmp_path, stack)
    assert os.listdir(tmp_path) == [Path(name).parts[0]]


def test_decisions_a_roster_and_a_graded_solution_are_not_in_the_way(tmp_path):
    (tmp_path / "solution").mkdir()
    for name in ("decisions.yaml", "roster.csv", "solution/asked.json", "solution/journal.jsonl"):
        (tmp_path / name).write_text("mine")
    with ExitStack() as stack:
        lock_results(tmp_path, stack)
    assert (tmp_path / ".lock").exists()
