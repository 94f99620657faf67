"""A recording of fields alone tells the rules what one with statements does, in every world."""

from dataclasses import replace

import pytest
from packages import needs_go

from raftkit.contract import locate
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.records import Ran
from raftkit.model import USUAL_MODE, Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import ForCheck, ForExplanation
from raftkit.runner.side_runs.collector import record_passed
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.trace import Logged, read_trace
from raftkit.trace.history import RunHistory

EVENTS = 1_200
IN_GO = [pytest.mark.slow, needs_go]


def as_rules_see(recording, events):
    def write(each):
        return each.server, each.thread, each.at_ns, each.stack, each.variable, each.new

    history = History(recording, RunHistory(events))
    return {
        "fields": history.layout.paths,
        "changes": [(each.before, each.after, [*map(write, each.writes)]) for each in history.changes],
        "marks": [(each.line, each.thread, each.state) for each in (*history.received, *history.emitted)],
        "threads": [{child: parent for child, (parent, _) in life.parents.items()} for life in history.lives],
    }


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("implementation", "test", "isolate"),
    [
        ("reference", "TestSnapshotBasic2D", False),
        ("reference", "TestBasicAgree2B", True),
        ("reference_asyncio", "TestPersist12C", False),
        ("sound/has_several_locks.py", "TestPersist12C", False),
        ("apps/with_grpc", "TestBasicAgree2B", False),
        pytest.param("go/2022", "TestSnapshotBasic2D", False, marks=IN_GO),
        pytest.param("go/2022", "TestBasicAgree2B", True, marks=IN_GO),
    ],
)
@pytest.mark.sandbox
def test_the_rules_see_the_same_beginning_of_the_same_run(tmp_path, implementation, test, isolate):
    request = RunRequest(
        suite=str(suites_dir() / f"{test[-2:]}.yaml"),
        test=test,
        implementation=locate(str(impls_dir() / implementation)).spec,
        seed=1,
        limits=Limits(),
        mode=replace(USUAL_MODE, isolate=isolate),
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    passed = run_and_explain(request)
    request = request.under(most_events=EVENTS)
    recording, events = record_passed(request, passed, ForCheck())

    whole = list(read_trace(passed.trace_file))[:-1]
    counted = [position for position, event in enumerate(whole) if type(event) is not Logged]
    end = counted[EVENTS] + 1 if len(counted) > EVENTS else len(whole)
    assert events[:-1] == whole[:end]
    assert Ran not in map(type, recording.records)
    seen = as_rules_see(recording, events)
    assert all(seen.values())
    assert seen == as_rules_see(*record_passed(request, passed, ForExplanation()))
