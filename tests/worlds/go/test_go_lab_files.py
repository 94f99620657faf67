"""What the folder of a Go lab's process begins with."""

import os
from random import Random

import msgspec
import pytest

from raftkit.worlds.go import (
    make_working_folder,
    read_lab_files,
    save_lab_files,
    without_secrets,
)
from raftkit.worlds.go._lab_files import MOST_BYTES, MOST_FILES, MOST_FOLDERS, EntryKind, LabFile


@pytest.fixture
def package(tmp_path):
    (folder := tmp_path / "src/raft").mkdir(parents=True)
    (folder / "config.json").write_text("settings")
    return folder


def copy_of(package, hidden=()):
    files = read_lab_files(package, package.parent, hidden)
    working = make_working_folder(package.parents[1] / "run", files)
    return {str(path.relative_to(working)): path.is_dir() or path.read_text() for path in working.rglob("*")}


def test_no_code_link_pipe_or_hidden_file_is_copied(package, tmp_path):
    for path in (tmp_path / "secret", package / "raft.go", package / "suite.yaml"):
        path.write_text("secret")
    (package / "link").symlink_to(tmp_path / "secret")
    (package / "logs").symlink_to(tmp_path)
    os.mkfifo(package / "pipe")
    assert copy_of(package, hidden=[str(package / "suite.yaml")]) == {"config.json": "settings", "logs": True}


def test_a_link_cannot_pose_as_the_data_of_a_grading(package, tmp_path):
    (package.parent / ".submitted").symlink_to(tmp_path)
    assert read_lab_files(package, package.parent) == []


def test_old_logs_do_not_crowd_out_the_settings(package):
    for number in range(150):
        (package / f"{number}.log").touch()
        (package / f"run-{number}").mkdir()
    (package / "debug.txt").write_text("x" * MOST_BYTES)
    copy = copy_of(package)
    assert (copy["config.json"], copy["debug.txt"]) == ("settings", "")
    assert len(copy) <= MOST_FILES + MOST_FOLDERS


def as_the_debugged_program_reads(saved):
    entries = msgspec.msgpack.decode(saved, type=list[tuple[EntryKind, bytes, bytes]])
    return [LabFile(kind, os.fsdecode(name), data) for kind, name, data in entries]


def test_any_files_can_be_put_beside_a_debugged_program(tmp_path):
    for seed in range(50):
        draw = Random(seed)
        names = draw.choices(["a b", "é\n", "1", "\udcff"], k=seed % 4)
        files = [
            LabFile(draw.choice(list(EntryKind)), name, bytes(draw.choices(b"\x001f", k=3))) for name in names
        ]
        save_lab_files(tmp_path / "tests", files)
        assert as_the_debugged_program_reads((tmp_path / "tests.files").read_bytes()) == files, seed


def test_only_the_testers_main_is_left_out(package):
    for folder in (package / "main", package / "testdata", package.parent / "main"):
        folder.mkdir()
    assert copy_of(package) == {"config.json": "settings", "main": True}
    assert not (package.parents[1] / "run/main").exists()


def test_an_isolated_test_gets_data_only_in_a_grading(tmp_path):
    files = [LabFile(EntryKind.FOLDER, "package/logs"), LabFile(EntryKind.FILE, "rubric.yaml", b"secret")]
    assert without_secrets(files, tmp_path) == files[:1]
    (tmp_path / ".submitted").mkdir()
    assert without_secrets(files, tmp_path) == files
