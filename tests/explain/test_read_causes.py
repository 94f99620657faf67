"""Each wrong read is explained by the step of thesis §6.4 that it leaves out."""

import pytest

from raftkit.model import USUAL_MODE, Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir

CAUSES = [
    ("reads_without_a_round", "TestReadAtOldLeader", "no_round"),
    ("reads_before_its_first_commit", "TestReadAtNewLeader", "no_commit_in_term"),
    ("reads_on_old_answers", "TestReadAfterOldAnswers", "old_answers"),
    ("reads_in_an_open_round", "TestReadAfterOldAnswers", "old_answers"),
    ("reads_with_half_a_majority", "TestReadInMinority", "too_few_answers"),
    ("reads_with_learners", "TestReadWithLearners", "too_few_answers"),
    ("reads_at_a_follower", "TestReadAtFollower", "read_at_follower"),
    ("reads_by_the_logs_index", "TestReadWithoutWrites", "index_of_entry"),
    ("begins_its_term_without_an_entry", "TestReadWithoutWrites", "no_entry_in_term"),
    ("lease_survives_a_transfer", "TestReadAfterTransfer", "lease_transfer"),
    ("lease_returns_after_a_transfer", "TestLeaseAfterLateTransfer", "lease_transfer"),
    ("lease_is_the_quorum_check", "TestReadAtOldLeader", "lease"),
    ("lease_counts_ticks", "TestReadAfterPause", "lease_pause"),
    ("lease_begins_at_the_answer", "TestReadAfterLateAnswers", "lease_late_answer"),
    ("lease_ignores_drift", "TestLeaseWithWrongClocks", "lease_drift"),
    ("lease_is_forgotten_in_a_restart", "TestLeaseAfterRestart", "lease_restart"),
]


@pytest.mark.slow
@pytest.mark.parametrize(("mutant", "test", "cause"), CAUSES, ids=[row[0] for row in CAUSES])
def test_a_wrong_read_gets_its_cause(mutant, test, cause, tmp_path):
    request = RunRequest(
        suite=str(suites_dir() / "reads.yaml"),
        test=test,
        implementation=str(impls_dir() / "mutants" / f"{mutant}.py"),
        seed=1,
        limits=Limits(),
        mode=USUAL_MODE,
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    assert run_and_explain(request).failure.explanation.cause == cause
