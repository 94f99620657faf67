"""``raftkit perf``: the latency, failover and traffic of a Raft, in virtual time. Begin with ``session.py``.

::

    a batch for each version ──▶ a trace ──▶ its samples ──▶ figures ──▶ comparison ──▶ table, page, JSON
    batch.py                                 samples.py      compare.py  compare.py
"""
