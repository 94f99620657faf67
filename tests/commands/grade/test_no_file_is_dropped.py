"""No part of a submission goes missing in silence."""

import os
import zipfile

import pytest

from raftkit.commands.grade.submissions.archives import files_at
from raftkit.commands.grade.submissions.submission import prepare, submission_at
from raftkit.commands.grade.submissions.unpack import unpack


def test_each_of_two_archives_gets_a_folder_with_its_name(tmp_path):
    source, out = tmp_path / "alice", tmp_path / "out"
    source.mkdir()
    for name in ("lab.v1.zip", "Final.ZIP"):
        with zipfile.ZipFile(source / name, "w") as archive:
            archive.writestr("raft.py", f"# {name}")
    unpack(files_at(source), out)
    texts = {file.relative_to(out).as_posix(): file.read_text() for file in out.rglob("*.py")}
    assert texts == {"lab.v1/raft.py": "# lab.v1.zip", "Final/raft.py": "# Final.ZIP"}


def test_a_folder_that_cannot_be_listed_is_not_taken_for_empty(tmp_path, monkeypatch):
    def refuse(path):  # root could list it with any permissions
        raise PermissionError(path)

    with monkeypatch.context() as patch:
        patch.setattr(os, "scandir", refuse)
        with pytest.raises(PermissionError):
            files_at(tmp_path)


@pytest.mark.parametrize("package", ["", "src/raft/"])
@pytest.mark.parametrize(
    ("sizes", "missing"), [([1] * 100, ""), ([1] * 102, "100.txt and 1 more"), ([1, 1 << 20], "001.txt")]
)
def test_data_that_the_runs_of_a_go_lab_do_not_get_is_noted(tmp_path, package, sizes, missing):
    lab = tmp_path / "in" / package
    lab.mkdir(parents=True)
    (lab / "raft.go").write_text("package raft\ntype Raft struct {}\nfunc (rf *Raft) GetState() {}\n")
    for number, size in enumerate(sizes):
        (lab / f"{number:03}.txt").write_bytes(b"x" * size)
    notes = prepare(submission_at(tmp_path / "in", "a"), tmp_path / "out").notes
    assert [f" {package}{missing} will be missing" in note for note in notes] == [True] * bool(missing)
