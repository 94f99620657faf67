"""A refusal says what is the case, and a folder with a Raft never gets the reference's verdict."""

import shutil

import pytest
from raftkit_command import run_raftkit
from variants import LAB, copy_lab, needs_go

from raftkit.contract import default_implementation, locate
from raftkit.errors import ContractError


def refusal(lab, child):
    with pytest.raises(ContractError) as raised:
        child.check(str(lab))
    return str(raised.value)


def replace_in(files, old, new):
    for file in files:
        file.write_text(file.read_text().replace(old, new))


@pytest.mark.nightly
@needs_go
def test_a_second_package_in_the_folder_does_not_compile(tmp_path, child):
    lab = copy_lab(tmp_path)
    (lab / "src/raft/scratch.go").write_text("package main\n\nfunc main() {}\n")
    assert refusal(lab, child).startswith("raft/ does not compile\n  found packages raft")


@pytest.mark.slow
@needs_go
def test_a_lab_that_compiles_with_its_own_labrpc_is_told_what_was_replaced(tmp_path, child):
    lab = copy_lab(tmp_path)
    replace_in([lab / "src/labrpc/end.go"], "reply interface{}) bool", "reply interface{}, note string) bool")
    replace_in(lab.glob("src/raft/*.go"), "&args, &reply)", '&args, &reply, "")')
    assert "raft/ compiles only with its own labrpc, Persister and tester" in refusal(lab, child)


@pytest.mark.nightly
@needs_go
def test_a_compile_error_shows_little_else(tmp_path, child):
    lab = copy_lab(tmp_path)
    (lab / "src/raft/more.go").write_text("package raft\n\nvar a = b\n")
    assert refusal(lab, child) == "raft/ does not compile\n  raft/more.go:3:9: undefined: b"


@pytest.mark.parametrize(("interpreter", "advice"), [("python3", "--adapter"), ("ruby", "protocol")])
def test_a_raft_in_a_script_without_a_suffix_is_noticed(interpreter, advice, tmp_path):
    (tmp_path / "NOTES").write_text("request_vote\n")
    (tmp_path / "run").write_text("#!/bin/sh\n")
    assert default_implementation(tmp_path) == "reference"
    (tmp_path / "kvstore").write_text(f"#!/usr/bin/env {interpreter}\ndef request_vote(): ...\n")
    with pytest.raises(ContractError, match="seems to have a Raft") as raised:
        default_implementation(tmp_path)
    assert (raised.value.found, advice in raised.value.advice) == ("kvstore", True)


@needs_go
@pytest.mark.slow
def test_a_fork_in_a_gopath_runs_its_own_tests(tmp_path, monkeypatch):
    monkeypatch.setenv("GO111MODULE", "off")  # without these two, go test would refuse it
    monkeypatch.setenv("GOPATH", str(tmp_path))
    school = tmp_path / "src/example.org/school"
    for name, own in {"raft": "raft", "labgob": "labgob", "labrpc": "rpc"}.items():
        shutil.copytree(LAB / "src" / name, school / own)
    for old, new in {'"6.824/': '"example.org/school/', "labrpc": "rpc", "Make(": "NewPeer("}.items():
        replace_in(school.glob("*/*.go"), old, new)
    assert locate(str(tmp_path)).module == "example.org/school/raft"
    done = run_raftkit("gotest", "TestInitialElection2A", cwd=tmp_path, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    ("copies", "suggested"), [(["week1", "week9", "week10"], "week10"), (["lab", "old2"], "lab")]
)
def test_of_numbered_copies_the_last_is_suggested(copies, suggested, tmp_path):
    for name in copies:
        shutil.copytree(LAB / "src", tmp_path / name / "src")
    with pytest.raises(ContractError, match="several") as raised:
        default_implementation(tmp_path)
    assert raised.value.advice == f"--impl {suggested}/src/raft"
