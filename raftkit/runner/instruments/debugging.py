"""Connects a debugger with a run. ``debugger.py`` has the debugger itself, which is slow to import."""

from raftkit.cluster.raft_group import RaftGroup
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.purpose import ForDebugger


class DebuggerInstrument(Instrument):
    """Gives the debugger the servers, so that its commands can show them."""

    def __init__(self, purpose: ForDebugger) -> None:
        self._debugger = purpose.debugger

    def listen(self, group: RaftGroup, record: Record) -> None:
        self._debugger.attach(group)
