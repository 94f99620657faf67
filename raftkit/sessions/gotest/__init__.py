"""A Go lab's own tests as stored runs: the worker of a batch, its second runs, and replays.

``gotest``, ``grade``, ``replay`` and ``debug`` share these. ``raftkit/runner/gotest`` makes each single run.
"""
