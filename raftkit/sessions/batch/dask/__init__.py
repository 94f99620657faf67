"""Runs work on other machines, through a Dask cluster.

A *bundle* is sent once: the files that the runs depend on, under their paths on the client. A worker
unpacks it into a folder of its own, and the results name the client's paths.

Results are a function of seed, texts, raftkit and Python. So workers must have the same raftkit and
Python as the client: then it does not matter where a run was made.

``dask.distributed`` is an extra, imported only when a cluster is opened. By Dask's design, any client
of a scheduler can run code on all machines connected to it. So use only a cluster of your own.
"""

from raftkit.sessions.batch.dask.version_check import ClusterError

__all__ = ["ClusterError"]
