"""Labs keep, save and install snapshots in ways of their own. The cause is still the step that leads to the failure."""

from pathlib import Path

import pytest
from watching import edited, watch

from raftkit.invariants.rules.logs import wrong_entries
from raftkit.invariants.rules.snapshots import wrong_compactions
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import CodeBasis, remedies

pytestmark = pytest.mark.slow

COMPACT = "self.log = self.log.compacted(index)\n                self._save(snapshot)"
SEND_SNAPSHOT = "if prev < base:  # Raft §7: the next entry is gone, the snapshot has it"


def in_two_steps(save: str) -> tuple[str, str]:
    """Note the snapshot's index, save, and only then cut the log and save again."""
    steps = (
        "rest = self.log.compacted(index)",
        "self.log.base_term = rest.base_term",
        "self.log.base_index = index",
        save,
        "self.log = rest",
        "self._save()",
    )
    return COMPACT, "\n                ".join(steps)


@pytest.mark.parametrize(
    ("save", "is_judged"),
    [
        ("self._persister.save_state_and_snapshot(self._persister.read_raft_state(), snapshot)", False),
        ("self._save(snapshot)", True),
    ],
    ids=["snapshot-alone", "with-the-log"],
)
def test_a_half_compacted_log_is_judged_only_if_it_is_saved(
    save: str, is_judged: bool, tmp_path: Path
) -> None:
    history = watch(edited(tmp_path, in_two_steps(save)), "TestRestartAtSnapshot", tmp_path).history()
    assert any(change.after.log and change.after.log.base == 9 for change in history.changes)
    assert bool([*wrong_compactions(history), *wrong_entries(history)]) is is_judged


def test_a_cut_for_a_snapshot_in_another_thread_gets_the_advice_for_snapshots(tmp_path: Path) -> None:
    install = "self._install(args.last_included_index, args.last_included_term, args.data)"
    in_thread = (
        "thread = threading.Thread(target=self._install, args=(args.last_included_index, "
        "args.last_included_term, args.data)); thread.start(); thread.join()"
    )
    drops_tail = ("if index <= self.log.last_index and self.log.term_at(index) == term:", "if False:")
    sends_again = ("self.next_index[peer] = last + 1", "pass")
    run = watch(edited(tmp_path, (install, in_thread), drops_tail, sends_again), "TestTwoSnapshots", tmp_path)
    cut = next(each for each in wrong_entries(run.history()) if each.kind is ViolationKind.ENTRY_DELETED)
    assert cut.step.place.message_at_hand() is None
    assert "keep the later entries" in cut.advice


def without_install_snapshot(*edits: tuple[str, str]) -> list[tuple[str, str]]:
    return [
        (
            "snapshot = InstallSnapshotArgs(self.current_term, self._me, base, self.log.base_term, data)",
            "pass",
        ),
        ('self._call(peer, "install_snapshot", snapshot, self._on_installed)', "pass"),
        *edits,
    ]


@pytest.mark.parametrize(("index", "is_cause"), [("prev", True), ("self.commit_index", False)])
def test_an_unwritten_install_snapshot_explains_only_a_crash_at_a_next_index(
    index: str, is_cause: bool, tmp_path: Path
) -> None:
    crash = (SEND_SNAPSHOT, f"if base:\n            self.log.entries[{index} + 100]\n        {SEND_SNAPSHOT}")
    failure = watch(edited(tmp_path, *without_install_snapshot(crash)), "TestSnapshot", tmp_path).blamed()
    assert failure.kind == "IndexError"
    assert (failure.explanation.cause == "no_install") is is_cause
    assert failure.explanation.is_hint is is_cause
    assert failure.code.basis is CodeBasis.CRASH


def test_a_gap_at_a_skipped_no_op_is_explained_by_that_entry(tmp_path: Path) -> None:
    appends = "self.role = LEADER\n            self.log.append([Entry(self.current_term, None)])"
    skips = "enumerate(entries, first) if entry.command is not None]"
    raft = edited(tmp_path, ("self.role = LEADER", appends), ("enumerate(entries, first)]", skips))
    failure = watch(raft, "TestAgree", tmp_path).blamed()
    assert failure.kind == "AppliedOutOfOrder"
    assert "Index 1 looks like a no-op" in failure.explanation.broken_by
    assert failure.advice == remedies.NO_NO_OP
