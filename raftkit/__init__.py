"""raftkit: a test runner and chaos harness for Raft implementations, in virtual time."""

__version__ = "2.0.0"
