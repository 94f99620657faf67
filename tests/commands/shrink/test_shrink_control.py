"""A smaller test must pass with a correct Raft, so that Raft must have the parts that the test needs."""

import pytest

from raftkit.commands.shrink.session import sound_for
from raftkit.model import Limits
from raftkit.runner import RunRequest
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir


@pytest.mark.parametrize(
    ("suite", "test", "file"),
    [
        ("2A", "TestInitialElection2A", "reference/raft.py"),
        ("reads", "TestReadWithLearners", "complete/raft.py"),
        ("reads", "TestLeaseAfterRestart", "sound/reads_with_a_lease.py"),
    ],
)
def test_the_correct_raft_fits_the_test(suite, test, file):
    path = str(suites_dir() / f"{suite}.yaml")
    assert sound_for(
        RunRequest(
            suite=path, test=test, implementation=str(impls_dir() / "complete"), seed=1, limits=Limits()
        )
    ).endswith(file)
