"""What was saved is tried with a copy. Without one, only a plain fact makes a finding."""

from unittest.mock import Mock

import pytest
from field_runs import raft_of, run_with_fields

from raftkit.invariants.check import check_fields
from raftkit.model import OracleSet
from raftkit.runner.side_runs import saved_disks
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

STORES = "self.log.append(entries[index - prev - 1 :])"
SAVES_TOO_EARLY = {f"{STORES}\n                self._save()": f"self._save(); {STORES}"}
NEVER_SAVES = {f"{STORES}\n                self._save()": STORES}
RESTORES_IN_A_THREAD = {
    "        self._restore()\n": "        threading.Timer(0.001, self._restore).start()\n"
}


@pytest.mark.parametrize(
    ("edits", "room", "mistakes"),
    [
        pytest.param(SAVES_TOO_EARLY, 10_000, ["not_saved"], id="tried"),
        pytest.param(SAVES_TOO_EARLY | RESTORES_IN_A_THREAD, 10_000, ["not_saved"], id="restored late"),
        pytest.param(SAVES_TOO_EARLY, 0, [], id="a save that cannot be tried"),
        pytest.param(NEVER_SAVES, 0, ["not_saved"], id="no save since the request"),
    ],
)
def test_a_finding_needs_a_copy_or_a_plain_fact(edits, room, mistakes, tmp_path, monkeypatch):
    monkeypatch.setattr(saved_disks, "MOST_BYTES", room)
    run = run_with_fields(raft_of(edits, tmp_path), "TestBasicAgree2B", oracles=OracleSet.LAB)
    assert run.mistakes() == mistakes


@pytest.mark.parametrize(
    ("design", "copies"),
    [("reference", 0), ("sound/keeps_unstable_entries.py", 1)],
)
def test_one_copy_clears_all_steps_of_the_same_code(design, copies):
    run, started = run_with_fields(impls_dir() / design, "TestBasicAgree2B"), []

    def ask(*question):
        started.append(run.clones.ask(*question))
        return started[-1]

    assert check_fields(run.recording, run.events, Mock(ask=ask)).steps == ()
    assert (len(started), all(started)) == (copies, True)


@pytest.mark.parametrize(
    ("unset", "restored", "mistakes"),
    [(None, 99, []), (None, "self._me", []), (99, 99, ["not_saved"]), (None, 0, ["not_saved"])],
)
def test_an_unsaved_vote_is_lost_only_if_the_copy_could_vote_for_another(unset, restored, mistakes, tmp_path):
    edits = {
        "args.candidate_id\n                self._save()": "args.candidate_id",
        "entries = saved": f"entries = saved; self.voted_for = {restored}",
        "voted_for: int | None = None": "voted_for = None",
        "voted_for = None": f"voted_for = {unset}",
        "(None, args.candidate_id)": f"({unset}, args.candidate_id)",
    }
    run = run_with_fields(raft_of(edits, tmp_path), "TestManyElections2A", seed=2, oracles=OracleSet.LAB)
    assert run.mistakes() == mistakes
