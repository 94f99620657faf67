"""Why a run failed. ``failure.py`` is the entry, and ``history.py`` pairs the calls for all that follows.

- ``from_trace/`` proposes causes from the trace alone, and ``cause.py`` checks each proposal against the trace.
  ``by_kind.py`` says which finders are asked. ``moments/`` tells what led to the failure.
- ``watched/`` finds the wrong step and its line in a run that has recorded the servers' statements and fields.
- ``service/`` explains the failures of a key/value service.

Both ways are needed: programs and long runs cannot be watched, and few watched rules hold while members change. A new
cause for a Raft with fixed members is a watched rule. Add a finder only if watching cannot see the bug.
"""
