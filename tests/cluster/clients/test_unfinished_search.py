"""A search for a linearization that runs out of steps is neither a pass nor a failure."""

import pytest

from raftkit.cluster.clients import _workload
from raftkit.errors import RunFailed
from raftkit.linearizability import CheckResult, HistoryVerdict
from raftkit.model import Verdict


def test_it_is_an_error_that_names_the_open_keys(monkeypatch):
    unfinished = CheckResult(finding=HistoryVerdict.UNKNOWN, operations=40, steps=9, unknown=("x", "y"))
    monkeypatch.setattr(_workload, "check", lambda operations, model: unfinished)
    with pytest.raises(RunFailed) as ended:
        _workload.search_history([], None)
    assert (ended.value.verdict, ended.value.failure.kind) == (Verdict.ERROR, "LinearizabilityUnknown")
    assert "x, y" in ended.value.failure.observed
