"""Leads back from a failure to the wrong step that has caused it.

A student's Raft has several bugs, and most wrong steps do no harm. So a step counts only if what it has spoiled was
still wrong when the failure, or the next step on the way there, depended on it::

    S2 and S0 apply different commands at index 7      depends on the commit of index 7
    S0 commits index 7 without a majority              spoils that, and depends on its match indexes
    S0 sets matchIndex[1] too high                     spoils one, and depends on nothing that is wrong

``_damage.py`` says what a step spoils, and for how long. ``_reads.py`` says what a failure or a step depends on.
``_waits.py`` does both for a standstill, where a step is missing and no value is wrong.
"""

from raftkit.explain.instrumented.chain._search import Chains
from raftkit.explain.instrumented.chain._waits import lately_ns

__all__ = ["Chains", "lately_ns"]
