"""The steps for reads, on servers that only pretend, and on Rafts with a lease."""

import pytest

from raftkit.model import Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.support.paths import impls_dir

PRETENDS = """
import threading
class Raft:
    calls = 0
    def __init__(self, peers, me, persister, apply_ch): self.me = me
    def start(self, command): return -1, 1, False
    def get_state(self): return 1, self.me == {leader}
    def kill(self): pass
    def read_index(self):
        self.calls += 1
        return {answer}
"""
NEVER = "threading.Event().wait()"


@pytest.mark.parametrize(
    ("leader", "answer", "reason"),
    [
        (0, "0", ""),
        (0, "0 if self.me == 0 and self.calls > 3 else None", ""),
        (0, "None", "ReadNotServed: server 0 leads, but refuses every read for 1.000s"),
        (
            0,
            "self.me",
            "ReadNotServed: read_index() of server 1 returns an index that is not applied within 1.000s",
        ),
        (0, NEVER, "ReadNeverEnds: read_index() of server 0 does not return within 1.000s"),
        (
            0,
            f"{NEVER} if (self.me, self.calls) == (2, 1) else 0",
            "ReadNeverEnds: read_index() of server 2 does not return within 1.000s",
        ),
        (3, "0", "NoLeader: expected one leader, got none within 1.000s"),
    ],
)
def test_the_leader_must_serve_a_read_and_every_read_must_end(run, leader, answer, reason):
    result = run("- read: all\n- check_reads: 1s", PRETENDS.format(leader=leader, answer=answer))
    assert result.reason == reason


def test_a_step_saves_the_index_and_its_test_needs_reads(run):
    steps = "- read: {server: all, wait: 1ms, save_index: index}\n- check: index == 1"
    assert run(steps, PRETENDS.format(leader=0, answer="self.me if self.me < 2 else None")).reason == ""
    assert run(steps).verdict is Verdict.NOT_APPLICABLE


STALE = """
    - start_workload: {{gets: read_index, keys: 1, clients: 6}}
    - check_one_leader: {{save: old}}
    - clock: {{servers: old, slow: {slow}}}
    - partition: {{shape: isolate, around: old}}
    - sleep: 2s
    - heal
    - check_linearizable
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("slow", "oracles", "kind"),
    [("lease_drift", "", "StaleRead"), ("lease_drift", "fresh_reads", "NotLinearizable"), ("90%", "", None)],
)
def test_a_lease_is_judged_only_within_its_bound(run, tmp_path, slow, oracles, kind):
    """This lease lasts as long as the leader leads, so clients get old values from it."""
    for name in ("complete.py", "with_lease.py"):
        (tmp_path / name).write_text((impls_dir() / "mutants" / name).read_text())
    source = (impls_dir() / "mutants" / "lease_is_the_quorum_check.py").read_text()
    result = run(STALE.format(slow=slow), source, not_judged_by=oracles)
    assert (result.failure and result.failure.kind) == kind
    assert kind or "more than the lease allows" in result.warnings[0]


@pytest.mark.slow
def test_a_removed_server_need_not_serve_a_read(tmp_path):
    """This one gets an index from the leader, but no entries any more."""
    suite = tmp_path / "removed.yaml"
    suite.write_text(
        "{part: mine, tests: {TestRemoved: {servers: 3, voters: [0, 1, 2], steps: [check_liveness, "
        "{check_one_leader: {save: leader}}, {change_members: {voters: [leader, leader + 1]}}, "
        "{agree: {command: 1, servers: 2, retry: true}}, check_reads]}}}"
    )
    implementation = str(impls_dir() / "sound" / "reads_at_followers.py")
    request = RunRequest(
        suite=str(suite), test="TestRemoved", implementation=implementation, seed=1, limits=Limits()
    )
    assert run_and_explain(request).verdict is Verdict.PASSED
