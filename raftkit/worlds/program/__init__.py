"""The world of a program in any language: each server is a process that reads events and writes what it does.

`raftkit docs protocol` is the whole boundary. A program has no clock and no chance but what the events bring, so that a
seed repeats its run as it does for others; it is watched like any world in a process.
"""

from raftkit.worlds.program._process import LockedProgram, ProgramProcess
from raftkit.worlds.program._world import ProgramWorld

__all__ = ["LockedProgram", "ProgramProcess", "ProgramWorld"]
