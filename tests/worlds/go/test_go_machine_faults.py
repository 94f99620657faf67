"""A build that the machine has stopped is no compile error, and a compile error is never the machine's."""

import os
import shutil
from types import SimpleNamespace

import pytest

from raftkit.cli import doctor
from raftkit.cli.commands import run
from raftkit.errors import MachineFault
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir
from raftkit.worlds.go._machine_check import check_machine

FULL = "# lab/raft\ncompile: writing output: write $WORK/b001/_pkg_.a: no space left on device"
KILLED = "lab/raft: /go/pkg/tool/linux_amd64/compile: signal: killed"
NO_MEMORY = "# lab/raft\nfatal error: runtime: out of memory"
SYNTAX = "# lab/raft\nraft/raft.go:3:1: syntax error: unexpected }"


@pytest.mark.parametrize(
    ("code", "said", "options"),
    [
        (1, FULL, {}),
        (1, FULL, {"is_isolated": True, "may_be_over_limit": True}),
        (1, KILLED, {}),
        (1, KILLED, {"is_isolated": True}),
        (-9, "", {}),
        (1, NO_MEMORY, {}),
        (1, "raft/raft.go:4:2: could not import fmt (open fmt.a: too many open files)", {}),
    ],
)
def test_the_machines_faults_come_with_advice(code, said, options, tmp_path):
    with pytest.raises(MachineFault) as raised:
        check_machine(code, said, tmp_path, **options)
    assert raised.value.advice


@pytest.mark.parametrize(
    ("code", "said", "options"),
    [
        pytest.param(0, FULL, {}, id="built"),
        pytest.param(1, SYNTAX, {}, id="syntax"),
        pytest.param(1, 'raft/raft.go:3:9: cannot use "no space left on device" as int', {}, id="quoted"),
        pytest.param(1, KILLED, {"is_isolated": True, "may_be_over_limit": True}, id="time-limit"),
        pytest.param(1, NO_MEMORY, {"is_isolated": True}, id="memory-limit"),
    ],
)
def test_a_labs_faults_stay_its_own(code, said, options, tmp_path):
    assert check_machine(code, said, tmp_path, **options) is None


def test_on_a_full_disk_only_a_complaint_about_a_line_is_the_labs(tmp_path, monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda folder: SimpleNamespace(free=0))
    check_machine(1, SYNTAX, tmp_path)
    with pytest.raises(MachineFault, match="is full"):
        check_machine(1, "", tmp_path)


@pytest.mark.skipif(not hasattr(os, "ST_NOEXEC"), reason="only Linux says how a folder is mounted")
def test_gotest_and_doctor_name_the_variable_for_a_noexec_folder(tmp_path, monkeypatch, capsys):
    pytest.importorskip("go")
    assert [line.state for line in doctor._work_folders()].count(doctor.DoctorStatus.BROKEN) == 0
    (folder := tmp_path / "noexec").mkdir()
    statvfs = os.statvfs
    monkeypatch.setattr("tempfile.tempdir", str(folder))
    monkeypatch.setattr(
        os,
        "statvfs",
        lambda path: SimpleNamespace(f_flag=os.ST_NOEXEC) if "noexec" in str(path) else statvfs(path),
    )
    monkeypatch.chdir(tmp_path)
    assert run(["gotest", "--impl", str(impls_dir() / "go/2022")]) == Exit.FAULT
    assert "set TMPDIR" in capsys.readouterr().err
    temporary, _ = doctor._work_folders()
    assert (temporary.state, temporary.cure[:10]) == (doctor.DoctorStatus.BROKEN, "set TMPDIR")
