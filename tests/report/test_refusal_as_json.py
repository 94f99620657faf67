"""An editor that reads ``--json -`` learns where a lab that cannot be run has its mistakes."""

import json
import os
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.errors import ContractError, Refusal
from raftkit.report.files.json_report import write_refusal


def test_each_error_of_gos_compiler_is_a_problem_with_a_path_from_here(tmp_path, monkeypatch):
    monkeypatch.setattr("raftkit.support.output_files._used_streams", set())
    package = tmp_path / "src/raft"
    package.mkdir(parents=True)
    (package / "raft.go").touch()
    monkeypatch.chdir(package)
    found = "raft/raft.go:3:21: declared and not used: x\nraft/raft.go:9:2: undefined: y"
    error = ContractError(
        "it does not compile", where=str(package), found=found, refusal=Refusal.COMPILE_ERROR
    )
    reader, writer = os.pipe()
    with open(reader) as output:
        write_refusal(error, Path(f"/dev/fd/{writer}"))
        write_refusal(error, Path(f"/dev/fd/{writer}"))  # a stream gets one document
        os.close(writer)
        places = json.load(output)["places"]
    assert [place["problem"] for place in places] == [
        "raft.go:3: error: declared and not used: x",
        "raft.go:9: error: undefined: y",
    ]


def test_a_file_behind_the_stream_keeps_its_lines(tmp_path, monkeypatch):
    """As after `--json - >> log`."""
    monkeypatch.setattr("raftkit.support.output_files._used_streams", set())
    log = tmp_path / "log"
    log.write_text("earlier\n")
    with log.open("a") as output:
        write_refusal(ContractError("it has no Raft"), Path(f"/dev/fd/{output.fileno()}"))
    earlier, _, report = log.read_text().partition("\n")
    assert (earlier, "places" in json.loads(report)) == ("earlier", True)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["test", "stress", "chaos"])
def test_a_syntax_error_in_python_is_a_problem(tmp_path, command):
    (tmp_path / "raft.py").write_text("class Raft:\n    if x\n")
    done = run_raftkit(command, "--impl", "raft.py", "-j", "1", "--json", "-", cwd=tmp_path)
    (place,) = json.loads(done.stdout)["places"]
    assert (done.returncode, place["path"], place["line"]) == (4, "raft.py", 2)
