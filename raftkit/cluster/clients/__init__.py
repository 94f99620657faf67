"""Clients of a service above Raft, and the service: what they saw is judged at the end.

A replica of the service runs above each server and takes the commands of its log, as in the lab that follows. Clients
ask one server after another, retry, and give up; all that they do is in the trace. The package knows no suites.
"""

from raftkit.cluster.clients._workload import Workload, history_failure, search_history

__all__ = ["Workload", "history_failure", "search_history"]
