"""A Go lab's messages are understood whatever its author calls their fields, learned or told."""

import json
from pathlib import Path

import pytest
from go_runs import Run
from raftkit_command import run_raftkit
from variants import copy_lab, needs_go

from raftkit.contract import go_rpc_names
from raftkit.errors import ContractError

EPOCH = {
    "log.go": [
        ("\tTerm    int\n", "\tEpoch   int\n"),
        ("[index-l.Base].Term", "[index-l.Base].Epoch"),
        ("{{Term: term}}", "{{Epoch: term}}"),
    ],
    "raft.go": [("Entry{Term:", "Entry{Epoch:")],
    "replication.go": [
        ("== entry.Term", "== entry.Epoch"),
        ("rf.log.append(args.Entries[offset:]...)\n\t\trf.persist()\n", "rf.log.append(args.Entries[offset:]...)\n"),
    ],
    "snapshot.go": [("{{Term: args", "{{Epoch: args")],
}  # fmt: skip
"""An entry's term has another name, and a follower does not save its entries."""


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    lab = copy_lab(tmp_path)
    for name, changes in EPOCH.items():
        file = lab / "src/raft" / name
        text = file.read_text()
        for old, new in changes:
            assert old in text, (name, old)
            text = text.replace(old, new)
        file.write_text(text)
    return lab


@pytest.mark.slow
@needs_go
def test_a_field_is_learned_or_told(lab: Path, run: Run) -> None:
    """Where nothing is learned, the author's own word is needed."""
    assert "without saving its log" in run(lab, "TestPersist12C").reason
    assert run(lab, "TestPersist12C", has_no_lessons=True).not_judged[0].missing == ("term",)
    with (lab / "src/raft/raft.go").open("a") as file:
        file.write("\n//raftkit:names Epoch=Term\n")
    assert "without saving its log" in run(lab, "TestPersist12C", has_no_lessons=True).reason


@pytest.mark.nightly
@needs_go
def test_a_process_that_only_watches_learns_the_same(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(lab)
    assert run_raftkit("test", "TestPersist12C", "--seed", "1", timeout=600).returncode == 1
    failure = json.loads(Path(".raftkit/runs/last/run.json").read_text())["tests"][0]["failure"]
    assert (failure["code"]["file"], failure["watch_note"]) == ("raft/replication.go", "")


def test_a_name_that_is_none_of_the_papers_is_refused(tmp_path: Path) -> None:
    """With its line, and what may be meant."""
    file = tmp_path / "raft.go"
    file.write_text("package raft\n\n//raftkit:names Epoch=Term Yes=VoteGrant\ntype Raft struct{}\n")
    with pytest.raises(ContractError, match="VoteGrant") as raised:
        go_rpc_names(file)
    assert raised.value.where == f"{file}:3"
    assert raised.value.advice == "did you mean VoteGranted?"
