"""Explains a failure of a lab's own test, by a second run of its seed with taps.

``worlds/go/source/taps`` records that run, and ``taps.py`` reads its records. ``layout.py`` finds the servers, groups
and links in them, and ``events.py`` turns them into a trace. ``judging.py`` gives that trace to the oracles, and
``causes.py`` to the explainer. ``tracer.py`` builds the program, makes the run, and checks that it equals the first.

Checks and explanations of Raft share one build with taps: an environment variable says whether a run records only
messages, also fields, or also statements. Reading these is work in Python, so with several jobs it runs in forks of
the command (``raftkit/sessions/batch/workers/pool.py``).

Where the trace is *blind*, correct servers can seem to break a rule, as after a killed Raft has won an election
(``judging.py``). The oracles of messages, the invariants and the explainer all stop at that line.

An instrumented rerun records one layer. Above Raft that is the service, unless Raft is to blame. Of a service, it
records reads and changes of its data instead of statements.
"""
