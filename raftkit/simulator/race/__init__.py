"""Data races: what threads of one server share, and whether anything orders them.

:mod:`_clocks` tracks happens-before, :mod:`_monitor` reports hand-overs to it, and :mod:`_shadow` records
the accesses to each object and finds two that nothing orders. Instrumented code calls the shadow.
"""

from raftkit.simulator.race._clocks import SyncPoint
from raftkit.simulator.race._monitor import ThreadMonitor
from raftkit.simulator.race._shadow import Access, Race, Shadow, Variables

__all__ = ["Access", "Race", "Shadow", "SyncPoint", "ThreadMonitor", "Variables"]
