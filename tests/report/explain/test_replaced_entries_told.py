"""An exception where the next entry to apply is one that a snapshot has replaced, and one that has another reason."""

import pytest

from raftkit.evidence import Evidence, RaisedException
from raftkit.model import MS, Failure, FailureLocation
from raftkit.report.explain import explain
from raftkit.trace import Applied, Event, Raised, Restored, ServerCrashed, SnapshotApplied, TestBegan

BEGAN = TestBegan(0, 1, "T", "2D", 1, 3, "reliable", "plain")
APPLIED = Applied(10 * MS, 0, 1, 1, "x")
INSTALLED = SnapshotApplied(20 * MS, 0, 1, 9, 1, 85)
RESTARTED = [Applied(10 * MS, 0, 1, 12, "x"), ServerCrashed(15 * MS, 0, 1), Restored(20 * MS, 0, 2, 9)]
PYTHON = "raft.py:9 in {function}\n    self.log[{name} - self.base]\n    where 3 items in self.log, {name} = {value}\n"
GO = "raft.(*Raft).{function}(0xc000)\n    /lab/raft.go:9"


def told(events: list[Event], details: str, kind: str = "IndexError", summary: str = "") -> str:
    """What is told of an exception of S0."""
    raised = Raised(30 * MS, 0, kind, summary)
    numbers = tuple(map(int, details.split(" = ")[1:]))  # the value that `python` was given
    failure = Failure(
        evidence=Evidence(exception=RaisedException(numbers=numbers)),
        kind=kind,
        servers=(0,),
        summary=f"server 0 raised it: {summary}",
        where=FailureLocation(suite="", line=1, test="T", step="", at_ns=30 * MS),
        details=details,
    )
    explanation = explain(failure, [BEGAN, *events, raised]).explanation
    assert explanation is not None
    return explanation.broken_by


def python(function: str, name: str, value: int) -> str:
    return PYTHON.format(function=function, name=name, value=value)


AFTER_INSTALLING = "S0 at t=0.030s: it installed a snapshot up to index 9, but then wants to apply index 2"
AFTER_A_RESTART = "S0 at t=0.030s: after its restart, it tries to apply index 1. But its log begins after index 9, where its snapshot ends"


@pytest.mark.parametrize(
    ("events", "details", "cause"),
    [
        pytest.param([APPLIED, INSTALLED], python("work", "self.lastApplied", 2), AFTER_INSTALLING, id="its-name"),
        pytest.param([APPLIED, INSTALLED], python("apply_loop", "i", 1), AFTER_INSTALLING, id="its-function"),
        pytest.param(RESTARTED, python("_applier", "i", 1), AFTER_A_RESTART, id="restart"),
    ],
)  # fmt: skip
def test_who_applies_what_its_snapshot_has_is_told_so(events: list[Event], details: str, cause: str) -> None:
    assert told(events, details) == cause


@pytest.mark.parametrize(
    ("events", "details"),
    [
        pytest.param([APPLIED, INSTALLED], python("_send", "i", 2), id="another-function"),
        pytest.param([APPLIED, INSTALLED], python("_applier", "i", 10), id="the-entry-behind-the-snapshot"),
        pytest.param(
            [APPLIED, INSTALLED, Applied(25 * MS, 0, 1, 10, "x")], python("_applier", "i", 2), id="it-has-gone-on"
        ),
        pytest.param([APPLIED], python("_applier", "i", 2), id="no-snapshot"),
        pytest.param([*RESTARTED[:2]], python("_applier", "i", 1), id="restart-without-a-snapshot"),
    ],
)  # fmt: skip
def test_another_exception_is_another_matter(events: list[Event], details: str) -> None:
    assert told(events, details) == "S0 at t=0.030s"


@pytest.mark.parametrize(
    ("place", "function", "is_told"), [(-7, "applier", True), (-3, "applier", False), (-7, "sender", False)]
)
def test_go_says_how_far_in_front_of_the_log_it_was(place: int, function: str, is_told: bool) -> None:
    summary = f"runtime error: index out of range [{place}]"
    text = told([APPLIED, INSTALLED], GO.format(function=function), "Panic", summary)
    assert text == (AFTER_INSTALLING if is_told else "S0 at t=0.030s")
