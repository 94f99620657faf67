"""A situation that a sound design rules out: the test is not applicable, and the run passes."""

import pytest

from raftkit.model import Verdict
from raftkit.report.ending import CommandEnding, RunVerdict

OPENS = """
    import threading, time

    class Raft:
        def __init__(self, peers, me, persister, apply_ch):
            self.peers, self.me, self.log = peers, me, {log}
            if me == 0:
                threading.Thread(target=self.lead).start()
        def lead(self):
            while True:
                time.sleep(0.2)
                args = {{"term": 1, "leader_id": 0, "prev_log_index": 0, "prev_log_term": 0, "leader_commit": 0}}
                entries = [{{"term": 1, "command": command}} for command in self.log]
                self.peers[1].call("append_entries", {{**args, "entries": entries}})
        def append_entries(self, args):
            return {{"term": 1, "success": False}}
        def start(self, command):
            self.log.append(command)
            return len(self.log), 1, True
        def get_state(self):
            return 1, self.me == 0
        def kill(self):
            pass
"""
"""Server 0 leads, and its log begins with what is put there."""
STEPS = """
    - start: {server: 0, command: 7}
    - sleep: 3s
    - check: {that: current_leader == 1, text: there is no such situation, unless: term_opened}
"""


@pytest.mark.parametrize(
    ("log", "steps", "verdict"),
    [
        pytest.param("[None]", STEPS, Verdict.NOT_APPLICABLE, id="the-trace-shows-why"),
        pytest.param("[]", STEPS, Verdict.FAILED, id="it-shows-nothing-of-the-kind"),
        pytest.param("[None]", STEPS.replace(", unless: term_opened", ""), Verdict.FAILED, id="no-excuse"),
    ],
)
def test_only_the_trace_excuses_a_check(run, log, steps, verdict):
    """And only where the suite says by what."""
    result = run(steps, OPENS.format(log=log), not_judged_by="elected, nothing_runs_after_kill")
    assert result.verdict is verdict
    assert (result.failure.kind == "NotApplicable") is (verdict is Verdict.NOT_APPLICABLE)
    assert CommandEnding.of([result]).verdict is (RunVerdict.EMPTY if verdict.is_fine else RunVerdict.FAILED)


@pytest.mark.parametrize(
    ("log", "verdict"),
    [("[None]", Verdict.NOT_APPLICABLE), ("[]", Verdict.VACUOUS)],
    ids=["shown", "not-shown"],
)
def test_only_the_trace_excuses_a_test_that_showed_nothing(run, log, verdict):
    """What must happen has not, and a fact says why."""
    steps = STEPS.partition("    - check")[0]
    demands = {"must_happen": "leader_crashed", "ruled_out_by": "term_opened"}
    result = run(steps, OPENS.format(log=log), not_judged_by="elected, nothing_runs_after_kill", **demands)
    assert result.verdict is verdict


@pytest.mark.parametrize(
    ("needs", "verdict", "reason"),
    [
        ("reads", Verdict.PASSED, ""),
        (
            "reads, lease",
            Verdict.NOT_APPLICABLE,
            "NotOffered: this test is only for a Raft with a lease for reads",
        ),
    ],
)
def test_a_test_runs_only_on_a_raft_with_the_parts_that_it_needs(run, needs, verdict, reason):
    source = OPENS.format(log="[]") + "        def read_index(self): pass\n"
    result = run("- sleep: 1ms", source, needs=needs, not_judged_by="nothing_runs_after_kill")
    assert (result.verdict, result.reason) == (verdict, reason)
