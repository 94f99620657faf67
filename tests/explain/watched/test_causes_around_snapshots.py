"""Labs keep, save and install snapshots in ways of their own. The cause is still the step that leads to the failure."""

from pathlib import Path

import pytest
from watching import edited, watch

from raftkit.explain.watched.rules.logs import wrong_compactions, wrong_entries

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
