"""Which descriptors an isolated process keeps."""

import os
import resource

from raftkit.support.processes.fork import highest_descriptor
from raftkit.worlds.sandbox import _supervisor


def test_all_others_are_closed_without_trying_each_possible_number(monkeypatch):
    with open(os.devnull) as file:
        high = os.dup2(file.fileno(), highest_descriptor() + 50)
    closed = []
    try:
        with monkeypatch.context() as patch:
            patch.setattr(os, "dup2", lambda source, target: None)
            patch.setattr(os, "closerange", lambda first, end: closed.extend(range(first, end)))
            _supervisor._hold({1: 7, 2: 7, 3: 8, 5: 9})
    finally:
        os.close(high)
    assert {4, *range(6, high + 1)} <= set(closed)
    assert not {0, 1, 2, 3, 5} & set(closed)
    assert max(closed) < resource.getrlimit(resource.RLIMIT_NOFILE)[0] - 1
