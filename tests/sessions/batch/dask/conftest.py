"""The fixtures of these tests; what they are made of has a file name of its own."""

from dask_cluster import cluster

__all__ = ["cluster"]
