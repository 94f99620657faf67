"""Which pause is named, if the repeats of a run are made up."""

import pytest

from raftkit.explain import needed_pause
from raftkit.model import MS, Code, CodeBasis, CodeMoment, Failure, Result, Verdict
from raftkit.trace import Held
from tests.explain.stories import Story


def named(
    monkeypatch,
    *,
    server=1,
    at_ms=1000,
    operation="lock",
    basis=CodeBasis.RULE,
    kind="Deadlock",
    fails=lambda percent: percent > 50,
):
    """S1 goes wrong at t=1.2s, in a run with one pause of 200 ms."""
    story = Story().wait(at_ms)
    story.add(Held(story.now, server, 7, operation, story.now + 200 * MS, True))
    story.wait(10_000).in_term(0, 1)
    monkeypatch.setattr(needed_pause, "read_trace", lambda _: story.events)
    monkeypatch.setattr(needed_pause, "read_states", lambda _: [])
    code = Code(file="raft.go", line=3, function="ticker", basis=basis, moment=CodeMoment(1, 1200 * MS))
    failure = Failure(kind=kind, summary="", code=code)
    result = Result(id="T", part="storm", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    result = needed_pause.with_needed_pause(
        result, lambda last: failure if fails(last.percent) else None, 1000
    )
    return result.failure.pause is not None


@pytest.mark.parametrize(
    ("run", "is_named"),
    [
        pytest.param({}, True, id="before the wrong step"),
        pytest.param({"at_ms": 3000}, False, id="after the first violation"),
        pytest.param({"at_ms": 1016}, True, id="overtaken in the middle of its work"),
        pytest.param({"at_ms": 1016, "operation": "receive"}, False, id="idle during the wrong step"),
        pytest.param({"at_ms": 500, "operation": "receive"}, False, id="idle long before it"),
        pytest.param({"at_ms": 990, "operation": "receive"}, True, id="it receives late, and goes wrong"),
        pytest.param({"at_ms": 1200, "operation": "receive"}, True, id="in the wrong statement"),
        pytest.param({"server": 2}, False, id="on another server"),
        pytest.param({"server": 2, "basis": CodeBasis.PATH}, True, id="no step is proved"),
        pytest.param({"fails": lambda percent: True}, False, id="not needed"),
        pytest.param({"fails": lambda percent: percent == 100}, False, id="a coincidence"),
        pytest.param({"kind": "CallOutlivesKill"}, False, id="it may only have made the test longer"),
    ],
)
def test_only_a_pause_that_leads_to_the_bug_is_named(monkeypatch, run, is_named):
    assert named(monkeypatch, **run) is is_named
