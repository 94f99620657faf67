"""``raftkit perf``: the latency, failover and traffic of a Raft, in virtual time. Begin with ``session.py``.

::

    a batch for each version ──▶ a trace ──▶ its samples ──▶ figures, compared ──▶ table, JSON, page
    batch.py                                 samples.py      compare.py            table.py     page.py
"""
