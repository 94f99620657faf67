"""``raftkit replay --when-decided``: the moment at which a failure became almost certain.

A failed run is made again many times, the same up to a line of its trace, and with other random numbers after it.
``search`` chooses the lines and makes the runs, and ``session`` says when that is possible and keeps the result.
What the result is, and how it reads, is in :mod:`raftkit.report.failure.decided`.
"""
