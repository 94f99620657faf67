"""Chooses the facts for the row ``fields``: what the recording knows of the fields that bear on a failure.

::

    fields  S1 lastApplied  0, unchanged since Make on every server
            S1 commitIndex  2 → 3 at t=1.045s, raft.go:838 in commit

A fact blames nothing. It helps where the bug is an omission, or lies in another thread than the marked line.

``_choice.py`` chooses and orders the fields, and ``_last_change.py`` words the fact about each. The row is laid out in
``raftkit/report/failure/rows.py``.
"""

from raftkit.explain.instrumented.facts._choice import connected_lives, field_facts
from raftkit.explain.instrumented.facts._last_change import change_at

__all__ = ["change_at", "connected_lives", "field_facts"]
