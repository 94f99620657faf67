"""Scenarios from a seed: a cluster, clients and faults, drawn at random and written as a suite of one test.

A scenario is data, and its text is an ordinary suite. The code that runs, judges, repeats or reports
suites treats it like any other. The package knows how suites are written, and nothing of how they run.
The same options and the same seed give the same text, byte for byte.

An option such as ``--servers`` fixes one choice, and leaves the seed's other choices as they were.

A new kind of fault is drawn here, and implemented in ``raftkit/cluster/faults/``. Its words for the row ``needs`` go
into ``raftkit/commands/triggers/ingredients.py``.
"""

from raftkit.sessions.chaos._generate import TEST, draw_suite
from raftkit.sessions.chaos._scenario import (
    LEAST_SERVERS,
    MOST_SERVERS,
    NEED_A_PERSISTER,
    NEMESES,
    NO_PARTS,
    OPTIONAL_PARTS,
    SERVICES,
    WORKLOADS,
    ChaosOptions,
    HarshSeeds,
)

__all__ = [
    "LEAST_SERVERS",
    "MOST_SERVERS",
    "NEED_A_PERSISTER",
    "NEMESES",
    "NO_PARTS",
    "OPTIONAL_PARTS",
    "SERVICES",
    "TEST",
    "WORKLOADS",
    "ChaosOptions",
    "HarshSeeds",
    "draw_suite",
]
