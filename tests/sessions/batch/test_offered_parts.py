"""Which optional parts a Raft has is known before its tests are chosen, at no cost for a Raft without them."""

import pytest

from raftkit.model import USUAL_MODE, OptionalParts
from raftkit.sessions.batch.plan import batch_tests as module
from raftkit.sessions.batch.plan.batch_tests import offered_parts, tests_of_parts
from raftkit.support.paths import impls_dir

tests_of_parts.__test__ = False  # type: ignore[attr-defined]


@pytest.mark.parametrize("name", ["reference", "mutants/votes_twice.py", "javascript/raft.js", "missing.py"])
def test_a_raft_that_names_no_optional_method_is_not_started(name, monkeypatch):
    """Even if its folder has other Rafts that do."""
    monkeypatch.delattr(module, "RunnerClient")
    assert offered_parts(str(impls_dir() / name), USUAL_MODE) == OptionalParts()


@pytest.mark.slow
def test_a_server_tells_what_its_class_inherits(tmp_path):
    parts = offered_parts(str(impls_dir() / "sound" / "reads_with_a_lease.py"), USUAL_MODE)
    assert (parts.lease_drift_ppm, parts.has_learners) == (100_000, True)
    (tmp_path / "raft.py").write_text("class Raft:\n    def read_index(self): oh no")
    assert offered_parts(str(tmp_path / "raft.py"), USUAL_MODE) is None


def test_only_the_tests_that_fit_are_added():
    assert tests_of_parts(OptionalParts(transfers=True)) == []
    assert {test.needs for test in tests_of_parts(OptionalParts(reads=True))} == {("reads",)}
