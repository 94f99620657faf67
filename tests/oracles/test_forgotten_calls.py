"""The record forgets a call that is over. A later event of that call proves nothing, and breaks no oracle."""

import pytest
from history import History, judge
from msgspec.structs import replace

from raftkit.oracles.compaction_frees import SnapshotsFreeMemory
from raftkit.oracles.futile_requests import FutileRequests
from raftkit.oracles.promises_kept import AcknowledgedEntriesKept
from raftkit.trace import RpcFailed


@pytest.mark.parametrize("make", [SnapshotsFreeMemory, FutileRequests, AcknowledgedEntriesKept])
def test_the_events_of_a_forgotten_call_are_ignored(make):
    history, oracle = History().vote(0, 1, 1), make()
    history.events[0] = replace(history.events[0], service="snapshots")
    old = history.send_append(0, 1, 1, (0, 0), [(1, "a")])
    history.add(RpcFailed(history.now, old, 0, 1, "append_entries", "lost"))
    history.append(0, 2, 1, entries=[(1, "a")])
    history.answer(history.reply(history.deliver(old), term=1, success=True))
    judge(oracle, history)
    assert [list(oracle.record.arrivals[server].entries) for server in (1, 2)] == [[], [(1, 1)]]
