"""A file changes while a cluster runs copies of it."""

import json
import shutil

import pytest
from packages import ROOT
from raftkit_command import run_raftkit
from waiting import is_alive, wait_for

from raftkit.support.exit_codes import Exit


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["raft.py", "mine.yaml"])
def test_a_change_stops_the_session(cluster, tmp_path, name):
    shutil.copy(ROOT / "impls/reference/raft.py", tmp_path)
    (tmp_path / "mine.yaml").write_text(
        "part: mine\ntests: {TestOne: {servers: 3, steps: [check_one_leader]}}\n"
    )
    journal = tmp_path / "out/journal.jsonl"

    def break_file(pid):
        wait_for(lambda: (journal.exists() and journal.stat().st_size) or not is_alive(pid))
        (tmp_path / name).write_text("(")

    words = ["stress", "mine.yaml", "--loop", "--dask", cluster.address, "-o", "out", "--json", "report.json"]
    done = run_raftkit(*words, cwd=tmp_path, meanwhile=break_file)
    report = json.loads((tmp_path / "report.json").read_text())
    assert (done.returncode, report["counts"]["failed"], report["changed_files"]) == (Exit.FAULT, 0, [name])
