"""The steps for reads, on servers that only pretend, and on Rafts with a lease."""

import pytest

from raftkit.model import Verdict
from raftkit.paths import impls_dir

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
        (0, "None", "ReadNotServed: server 0 leads, but refuses every read"),
        (0, "self.me", "ReadNotServed: read_index() of server 1 returns an index that is never applied"),
        (0, NEVER, "ReadNeverEnds: read_index() of server 0 does not return"),
        (
            0,
            f"{NEVER} if (self.me, self.calls) == (2, 1) else 0",
            "ReadNeverEnds: read_index() of server 2 does not return",
        ),
        (3, "0", "NoLeader: expected one leader, got none"),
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
    assert kind or "lease_drift" in result.warnings[0]
