"""A stack dump shows the implementation's threads, and not the one that sends the runner child's heartbeats."""

import inspect

from raftkit.runner.child.heartbeat import HeartbeatThread
from raftkit.support.processes.crash_output import _is_pulse


def test_only_the_heartbeats_thread_is_taken_for_it():
    watch = HeartbeatThread._watch

    assert _is_pulse([(inspect.getfile(watch), 1, watch.__name__)])
    assert not _is_pulse([("/lab/raft.py", 1, watch.__name__)])
