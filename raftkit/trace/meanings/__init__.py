"""Learns what messages mean whose names do not tell, from a run whose truth raftkit knows.

It reads the events of that run and knows nothing of who made them. A place in a message means something only when it
says the truth in every message there, and no other place does.
"""

from raftkit.trace.meanings._learn import learn

__all__ = ["learn"]
