"""Background faults with ``at`` begin at rare events."""

import pytest

from raftkit.errors import SuiteError
from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import load_suite
from raftkit.support.paths import impls_dir
from raftkit.trace import FaultBegan, Persisted, RpcSent, ServerCrashed, read_trace

SELDOM = "{repeat: 25, steps: [{start: {server: each_alive, command: random}}, sleep: 1s]}, heal, sleep: 2s"


def suite(tmp_path, fault):
    file = tmp_path / "my.yaml"
    file.write_text(
        f"{{part: x, tests: {{TestMine: {{servers: 3, background: [{fault}], steps: [{SELDOM}]}}}}}}"
    )
    return file


def run(tmp_path, fault):
    trace = tmp_path / "trace.jsonl"
    request = RunRequest(
        suite=str(suite(tmp_path, fault)),
        test="TestMine",
        implementation=str(impls_dir() / "reference"),
        seed=1,
        limits=Limits(),
        mode=USUAL_MODE,
        trace_file=str(trace),
    )
    assert run_and_explain(request).verdict is Verdict.PASSED
    return list(read_trace(trace))


def of(events, kind):
    return [each for each in events if type(each) is kind]


@pytest.mark.slow
def test_most_faults_fall_at_the_few_saves_among_many_heartbeats(tmp_path):
    """The times near a save are a hundredth of the run, and have a tenth of its messages."""
    events = run(tmp_path, "{clock: {servers: target, ahead: 1s, for: 1ms}, at: rare_event}")
    faults, saves = of(events, FaultBegan), of(events, Persisted)
    near = [each for each in faults if any(abs(each.at_ns - save.at_ns) < 5e6 for save in saves)]
    assert len(near) > len(faults) / 2 > 4
    assert faults[-1].at_ns < events[-1].at_ns - 2e9  # none after `heal`


@pytest.mark.slow
def test_faults_at_followers_spare_the_leader_and_repeat(tmp_path):
    fault = "{down: {servers: target, for: 1ms}, at: rare_follower_event}"
    events = run(tmp_path, fault)
    (leader,) = {each.source for each in of(events, RpcSent) if each.method == "append_entries"}
    assert {each.server for each in of(events, ServerCrashed)} == {0, 1, 2} - {leader}
    assert run(tmp_path, fault) == events


@pytest.mark.slow
def test_a_crash_before_a_save_discards_it_and_one_after_keeps_it(tmp_path):
    events = run(tmp_path, "{down: {servers: target, for: 1ms}, at: rare_follower_event}")
    saves, seen = of(events, Persisted), set()
    for fault in (each for each in of(events, FaultBegan) if each.text.endswith("saves")):
        own = [save.at_ns for save in saves if [save.server] == fault.servers]
        seen.add(("just after" in fault.text, any(0 <= fault.at_ns - at_ns <= 3e6 for at_ns in own)))
    assert seen == {(True, True), (False, False)}


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("{down: target, at: rare_event}", "needs `for`"),
        ("{down: {servers: target, for: 1s}}", "`target` is unknown"),
        ("{down: {servers: 0, for: 1s}, at: 3s}", "expected `rare_event`"),
    ],
)
def test_a_wrong_aim_is_refused(tmp_path, fault, words):
    with pytest.raises(SuiteError, match=words):
        load_suite(suite(tmp_path, fault))
