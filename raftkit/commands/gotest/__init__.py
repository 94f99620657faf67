"""``raftkit gotest``: turns its options into a batch, and prints what only this command prints.

``raftkit/runner/gotest`` builds, runs and traces one test, and ``raftkit/sessions/gotest`` makes stored runs of that.
"""
