"""What could have influenced what: Lamport's *happened before*, read off a trace.

It knows events alone, and neither why one looks for causes nor how they are shown.
"""

from raftkit.trace.causality.past import TESTER, VectorClocks, host_of, past, server_of

__all__ = ["TESTER", "VectorClocks", "host_of", "past", "server_of"]
