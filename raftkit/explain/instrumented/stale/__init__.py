"""A check that went stale: a thread read a field, let others run, and acted after one of them had changed the field.

::

    askForVote                       RequestVote
    if rf.currentTerm != args.Term
    rf.mu.Unlock()
                                     rf.currentTerm = 9
    rf.mu.Lock()
    rf.lead()

Correct Rafts work with old values all the time, so this is no rule. It is asked only about a step that is known to be
wrong, and gives only a hint: the step might have been wrong without the other thread's change, too.

A crash counts as a stale check only if it depends on the very field that went stale.
"""

from raftkit.explain.instrumented.stale._cause import with_stale_read
from raftkit.explain.instrumented.stale._search import find_stale_read

__all__ = ["find_stale_read", "with_stale_read"]
