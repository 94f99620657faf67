"""Among three servers, a follower may commit what it and its leader have saved. Each unsafe twin of that fails."""

import pytest

from raftkit.model import Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.checked_fields import check_passed
from raftkit.support.paths import impls_dir, suites_dir

pytestmark = pytest.mark.slow

RULE_5 = "min(args.leader_commit, prev + len(entries))"
IGNORES_LEADER = "prev + len(entries)"
SAFE = {
    RULE_5: f"{IGNORES_LEADER} if len(self._peers) == 3 and entries and entries[-1].term == args.term else {RULE_5}"
}
SAVE_IN_START = "self.log.append([Entry(self.current_term, command)])\n            self._save()"


def request_for(tmp_path, edits, test):
    text = (impls_dir() / "reference/raft.py").read_text()
    for old, new in edits.items():
        assert old in text
        text = text.replace(old, new)
    (tmp_path / "raft.py").write_text(text)
    suite = str(suites_dir() / f"{test[-2:]}.yaml")
    return RunRequest(
        suite=suite, test=test, implementation=str(tmp_path / "raft.py"), seed=1, limits=Limits()
    )


@pytest.mark.parametrize("test", ["TestBasicAgree2B", "TestRejoin2B", "TestFailNoAgree2B", "TestPersist32C"])
def test_it_passes_with_every_check(tmp_path, test):
    request = request_for(tmp_path, SAFE, test)
    result = run_and_explain(request)
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())
    check = check_passed(request, result)
    assert (check.violations, check.has_skipped) == ((), False)


def test_a_follower_that_ignores_its_leader_fails_among_five(tmp_path):
    result = run_and_explain(request_for(tmp_path, {RULE_5: IGNORES_LEADER}, "TestFailNoAgree2B"))
    assert result.failure.kind == "AppliedUncommitted"


def test_it_fails_if_the_leader_has_not_saved_the_entry(tmp_path):
    edits = SAFE | {
        SAVE_IN_START: SAVE_IN_START.replace("self._save()", "threading.Timer(0.05, self._save).start()")
    }
    failure = run_and_explain(request_for(tmp_path, edits, "TestBasicAgree2B")).failure
    assert (failure.kind, failure.index) == ("AppliedUncommitted", 1)
    assert failure.witness
