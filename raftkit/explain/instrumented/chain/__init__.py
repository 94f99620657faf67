"""Leads back from a failure to the violation that has caused it.

A student's Raft has several bugs, and most violations do no harm. So a step counts only if what it has spoiled was
still wrong when the failure, or the next step on the way there, depended on it::

    S2 and S0 apply different commands at index 7      depends on the commit of index 7
    S0 commits index 7 without a majority              spoils that, and depends on its match indexes
    S0 sets matchIndex[1] too high                     spoils one, and depends on nothing that is wrong

``_damage.py`` says what a step spoils, and for how long. ``_reads.py`` says what a failure or a step depends on.
``_search.py`` does both for a standstill, where a step is missing and no value is wrong.

The links follow the flow of data in Figure 2; the run is not repeated without the step. A chain proves a cause only
if each link is about the same entry, term or value. Any other chain gives a hint.

A timeout is at most about the entry that it waited for. Its chain begins with what was still missing at the end, so a
refused vote does not explain a missing commit under a steady leader. A delay, such as a leader that sends nothing,
counts only if it fills more than half of the wait that failed. A lock that is still held counts however late it was
taken.
"""

from raftkit.explain.instrumented.chain._search import Chains, lately_ns

__all__ = ["Chains", "lately_ns"]
