"""No part of a submission goes missing in silence."""

import os
import zipfile

import pytest

from raftkit.commands.grade.submissions.archives import files_at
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
