"""The one account of the servers: their terms and roles, as their own messages show them.

The implementation is never asked, and never assumed to follow a rule that it has not been seen to follow.

* ``term_shown`` says what one event proves about a server's term. Oracles and explanations may convict on it.
* ``ProvenProgress`` keeps the highest term and applied index that each server has proved, for the oracles.
* ``Servers`` keeps each server's role, term, vote and progress, for the views.

What the messages prove about a log takes the whole run, and is in ``trace/known_log.py``.
"""

from raftkit.trace.servers._states import (
    ProvenProgress,
    ReachedTerm,
    Servers,
    ShownRole,
    ShownState,
    TermEvidence,
    term_shown,
)

__all__ = [
    "ProvenProgress",
    "ReachedTerm",
    "Servers",
    "ShownRole",
    "ShownState",
    "TermEvidence",
    "term_shown",
]
