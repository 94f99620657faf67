"""Colons, letters outside of ASCII and undecodable bytes in the path of an implementation or a suite."""

import os
import shutil
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.contract import locate
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir, relative_path, suites_dir
from raftkit.support.processes.crash_output import python_stacks


def copy_raft_to(folder):
    folder.mkdir()
    return Path(shutil.copy(impls_dir() / "reference" / "raft.py", folder))


def test_a_colon_in_a_folder_does_not_begin_a_class_name(tmp_path):
    raft = copy_raft_to(tmp_path / "lab:old")
    assert locate(str(raft.parent)).spec == str(raft)
    assert locate(f"{raft.parent}:Raft").spec == f"{raft}:Raft"


def test_a_name_that_begins_with_two_dots_is_below_the_current_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert relative_path(str(tmp_path / "..a")) == "..a"
    assert relative_path(str(tmp_path.parent)) == str(tmp_path.parent)


@pytest.mark.parametrize("name", ["12:30", "café 日本 \N{ROCKET}", r"a\xe9"])
def test_the_stack_of_a_hung_raft_is_found_in_any_folder(name, tmp_path):
    raft = copy_raft_to(tmp_path / name)
    dumped_path = str(raft).encode("ascii", "backslashreplace").decode()  # as faulthandler writes it
    dump = (
        "Current thread 0x1 (most recent call first):\n"
        f'  File "{dumped_path}", line 1 in start\n'
        f'  File "{tmp_path}/other.py", line 1 in caller\n'
    )
    assert python_stacks(dump, f"{raft}:Raft").splitlines()[0] == f"{raft}:1 in start"


@pytest.mark.parametrize(
    ("command", "undecodable"),
    [("test", "suite"), ("test", "raft"), ("test", "lab"), ("stress", "suite"), ("chaos", "lab")],
)
def test_a_path_that_is_not_utf8_is_refused(command, undecodable, tmp_path, monkeypatch, capsys):
    folders = {"lab": tmp_path, "suite": tmp_path, "raft": tmp_path}
    folders[undecodable] = tmp_path / os.fsdecode(b"caf\xe9")
    try:
        folders[undecodable].mkdir()
    except OSError:
        pytest.skip("this file system allows only UTF-8")
    raft = copy_raft_to(folders["raft"] / "code")
    suite = shutil.copy(suites_dir() / "2A.yaml", folders["suite"])
    monkeypatch.chdir(folders["lab"])

    names = [] if command == "chaos" else [str(suite)]
    assert run([command, *names, "--impl", str(raft)]) == Exit.USAGE
    assert r"caf\xe9" in capsys.readouterr().err
