"""A lab runs with its own Persister, as under the course's tester. A grading run uses raftkit's."""

from pathlib import Path

import pytest
from go_runs import Run
from variants import NEWER_LAB, copy_lab, edited, needs_go

from raftkit.model import OracleSet, RunMode, Verdict
from raftkit.trace import Persisted, read_trace

pytestmark = [needs_go, pytest.mark.slow]

OWN = RunMode(oracles=OracleSet.LAB)
GRADED = RunMode(oracles=OracleSet.LAB, replace_persister=True)
SAVE = "rf.persister.SaveRaftState(rf.encoded())"
SAVE_BOTH = "rf.persister.SaveStateAndSnapshot(rf.encoded(), rf.snapshot)"
COPIES_BOTH = "\tp.state = append([]byte{}, state...)\n\tp.snapshot = append([]byte{}, snapshot...)\n"
TESTER_2020 = "package raft\ntype config struct{}\nfunc make_config() {}\nfunc (*config) start1() {}\nfunc (*config) bytesTotal() {}\n"


def passes(run: Run, lab: Path, test: str) -> dict[str, bool]:
    modes = {"own": OWN, "graded": GRADED}
    return {name: run(lab, test, mode=mode).verdict is Verdict.PASSED for name, mode in modes.items()}


def test_nothing_saved_is_nil_if_the_persister_or_its_edition_says_so(run: Run, tmp_path: Path) -> None:
    lab = edited(
        tmp_path,
        ("persister.go", "return append([]byte{}, p.state...)", "return p.state"),
        ("persistence.go", "len(data) == 0", "data == nil"),
    )
    assert passes(run, lab, "TestPersist12C") == {"own": True, "graded": False}

    (lab / "src/raft/config.go").write_text(TESTER_2020)
    assert run(lab, "TestPersist12C", mode=GRADED).verdict is Verdict.PASSED


def test_bytes_that_the_persister_shares_change_after_the_save(run: Run, tmp_path: Path) -> None:
    lab = edited(
        tmp_path,
        ("persister.go", "\tp.state = append([]byte{}, state...)\n}", "\tp.state = state\n}"),
        ("persistence.go", SAVE, "data := rf.encoded(); rf.persister.SaveRaftState(data); clear(data)"),
    )
    assert passes(run, lab, "TestPersist12C") == {"own": False, "graded": True}


def test_the_labs_own_save_may_keep_the_snapshot(run: Run, tmp_path: Path) -> None:
    """From 2025 on, the Persister is in the tester's package."""
    lab = copy_lab(tmp_path, NEWER_LAB)
    persister, persistence = lab / "src/tester1/persister.go", lab / "src/raft1/persistence.go"
    saves = "p.snapshot = append([]byte{}, snapshot...)"
    persister.write_text(persister.read_text().replace(saves, f"if snapshot != nil {{ {saves} }}"))
    text = persistence.read_text().replace("rf.persister.Save(", "rf.save(")
    persistence.write_text(
        f"{text}\nfunc (rf *Raft) save(state, snapshot []byte) {{\n"
        "\trf.persister.Save(state, snapshot)\n\trf.persister.Save(state, nil)\n}\n"
    )
    assert passes(run, lab, "TestSnapshotAllCrash2D") == {"own": True, "graded": False}


def test_an_assignment_to_the_fields_survives_a_crash(run: Run, tmp_path: Path) -> None:
    lab = edited(
        tmp_path,
        ("persistence.go", SAVE, "rf.persister.state = rf.encoded()"),
        ("persistence.go", SAVE_BOTH, "rf.persister.snapshot = rf.snapshot; rf.persist()"),
    )
    result = run(lab, "TestSnapshotAllCrash2D")
    assert result.verdict is Verdict.PASSED, result.reason


def test_a_save_by_two_helpers_is_one_save_and_the_run_is_that_of_a_grading(run: Run, tmp_path: Path) -> None:
    helpers = (
        "\tp.setState(state)\n\tp.setSnapshot(snapshot)\n}\n"
        "func (p *Persister) setState(data []byte) { p.state = append([]byte{}, data...) }\n"
        "func (p *Persister) setSnapshot(data []byte) { p.snapshot = append([]byte{}, data...)\n"
    )
    lab = edited(tmp_path, ("persister.go", COPIES_BOTH, helpers))

    def saves(mode: RunMode) -> list[Persisted]:
        assert run(lab, "TestSnapshotAllCrash2D", mode=mode).verdict is Verdict.PASSED
        return [event for event in read_trace(tmp_path / "trace.jsonl") if type(event) is Persisted]

    own = saves(OWN)
    assert any(save.snapshot_bytes for save in own)
    assert own == saves(GRADED)


def test_a_persister_that_encodes_its_bytes_is_replaced(run: Run, tmp_path: Path) -> None:
    """raftkit's service could not read the saved snapshot."""
    lab = copy_lab(tmp_path)
    file = lab / "src/raft/persister.go"
    text = file.read_text().replace("append([]byte{}, snapshot...)", "append([]byte{1}, snapshot...)")
    assert "p.snapshot..." in text
    file.write_text(text.replace("p.snapshot...", "p.snapshot[min(1, len(p.snapshot)):]..."))
    assert run(lab, "TestSnapshotAllCrash2D", mode=OWN).verdict is Verdict.PASSED
