"""Why a run failed. ``failure.py`` is the entry, and has the finders in their order. ``analysis.py`` decides which of
their results is the cause and which a hint, and keeps them from changing the failure's own facts.

- ``story.py`` needs only the trace, which ``raftkit.trace.history`` indexes. ``from_trace/`` proposes causes,
  ``by_kind.py`` says which of these are asked, and ``cause.py`` checks each proposal. ``moments/`` tells what led to
  the failure, and ``service/`` explains the failures of a key/value service.
- ``unwritten.py`` knows what every Raft does, and so finds a function that is not written yet.
- ``files/`` and ``slow_timers.py`` prove a cause by repeating the run with one difference.
- ``go_source.py`` finds three mistakes in the text of a Go lab.
- ``instrumented/`` finds the violation and its line in a run that has recorded the servers' statements and fields.
- ``wording/`` puts a single event into words, here and in all views of a trace.

Programs and long runs cannot be recorded, and few invariants hold while members change. A new cause for a Raft with
fixed members is an invariant. Add one to ``from_trace/`` only if the fields do not show the bug.

One bug has one name in ``from_trace/`` and ``instrumented/``. If a kind of failure is exactly that bug, use its name:
``voted_twice`` for ``VotedTwice``. To rename a cause, add its old name to ``RENAMED_CAUSES`` in
``raftkit/stored/failure.py``, so that stored results get the new one.
"""
