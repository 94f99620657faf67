"""The skeletons' ``Log`` rejects an index that it does not hold, and the report shows the line that passed it."""

import json
import runpy
import subprocess
from pathlib import Path

import pytest
from packages import needs_go
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.support.paths import impls_dir
from raftkit.worlds.go import find_toolchain

REPLACED = "a snapshot has replaced the entries up to index 9"
BEYOND = "the log ends at index 15"
RANGES = [("term_at", 9, 15), ("entries_from", 10, 16), ("cut_from", 10, 16), ("compact", 9, 15)]
"""The indexes that each method accepts if the log has the entries 10 to 15."""
GO_CALLS = {
    "term_at": "term(%d)",
    "entries_from": "from(%d)",
    "cut_from": "cutFrom(%d)",
    "compact": "compact(%d, 1)",
}


def call_python_log(method: str, index: int, base_index: int = 9) -> None:
    skeleton = runpy.run_path(str(impls_dir() / "skeleton/raft.py"))
    log = skeleton["Log"](base_index, 1)
    while log.last_index < 15:
        log.append(skeleton["Entry"](1, "command"))
    arguments = (index, 1) if method == "compact" else (index,)
    getattr(log, method)(*arguments)


@pytest.mark.parametrize(("method", "lowest", "highest"), RANGES)
def test_the_python_log_accepts_exactly_its_range(method: str, lowest: int, highest: int) -> None:
    call_python_log(method, lowest)
    call_python_log(method, highest)
    for index, reason in ((lowest - 1, REPLACED), (highest + 1, BEYOND)):
        with pytest.raises(
            IndexError, match=f"index {index} is not in the range {lowest} to {highest}: {reason}"
        ):
            call_python_log(method, index)


def test_no_snapshot_is_blamed_for_an_index_before_the_first() -> None:
    with pytest.raises(IndexError, match="the first entry has index 1"):
        call_python_log("entries_from", 0, base_index=0)


GO_TEST = """package raft

import ("fmt"; "testing")

func try(call func(l *Log)) {
	defer func() { fmt.Println(recover()) }()
	l := Log{base: 9, baseTerm: 1}
	for l.last() < 15 {
		l.append(Entry{1, 0})
	}
	call(&l)
}

func TestLog(t *testing.T) {
%s
}
"""


@needs_go
@pytest.mark.nightly
def test_the_go_log_accepts_exactly_its_range(tmp_path: Path) -> None:
    assert run(["new", "--go", str(tmp_path / "mine")]) == 0
    calls, expected = [], []
    for method, lowest, highest in RANGES:
        for index, reason in ((lowest - 1, REPLACED), (lowest, ""), (highest, ""), (highest + 1, BEYOND)):
            calls.append(f"try(func(l *Log) {{ l.{GO_CALLS[method] % index} }})")
            error = f"log index {index} is not in the range {lowest} to {highest}: {reason}"
            expected.append(error if reason else "<nil>")
    package = tmp_path / "mine/src/raft1"
    (package / "log_test.go").write_text(GO_TEST % "\n".join(calls))
    done = subprocess.run(
        [find_toolchain().go, "test"], cwd=package, capture_output=True, text=True, check=True
    )
    assert done.stdout.splitlines()[: len(expected)] == expected


@pytest.mark.slow
@pytest.mark.parametrize("call", ["self._log.term_at(7)", "self._log.cut_from(7)"])
def test_the_report_shows_the_line_that_passed_the_index(call: str, tmp_path: Path) -> None:
    source = (impls_dir() / "skeleton/raft.py").read_text()
    (tmp_path / "raft.py").write_text(source.replace("is_leader = False\n", f"is_leader = {call}\n"))
    done = run_raftkit("test", "TestInitialElection2A", "--seed", "1", "--json", "report.json", cwd=tmp_path)
    failure = json.loads((tmp_path / "report.json").read_text())["tests"][0]["failure"]
    assert call in failure["code"]["caller"]["text"]
    assert any(call in row for row in done.stdout.splitlines()[-23:])
