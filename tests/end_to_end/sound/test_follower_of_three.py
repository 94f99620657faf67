"""The manual names one safe design that an oracle fails, and says why, and how to test it all the same."""

import pytest

from raftkit.model import Limits, OracleSet, RunMode, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.support.paths import impls_dir, suites_dir

RULE_5 = "min(args.leader_commit, prev + len(entries))"
IGNORES_LEADER = "prev + len(entries)"
SAFE = (
    f"{IGNORES_LEADER} if len(self._peers) == 3 and entries and entries[-1].term == args.term else {RULE_5}"
)


def run(file, commit, **mode):
    file.write_text((impls_dir() / "reference/raft.py").read_text().replace(RULE_5, commit))
    request = RunRequest(
        suite=str(suites_dir() / "2B.yaml"),
        test="TestBasicAgree2B",
        implementation=str(file),
        seed=1,
        limits=Limits(),
        mode=RunMode(**mode),
    )
    return run_and_explain(request)


@pytest.mark.slow
def test_it_has_the_trace_of_a_bug_and_passes_the_checks_of_the_lab(tmp_path):
    safe, wrong = run(tmp_path / "safe.py", SAFE), run(tmp_path / "wrong.py", IGNORES_LEADER)
    assert (safe.failure.kind, safe.trace_digest) == ("AppliedUncommitted", wrong.trace_digest)
    assert run(tmp_path / "safe.py", SAFE, oracles=OracleSet.LAB).verdict is Verdict.PASSED
