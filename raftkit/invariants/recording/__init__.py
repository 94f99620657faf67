"""Reads the true state of each server from a recording.

1. A recorder reports small fields, and perhaps statements. It knows nothing of Raft (``records.py``).
2. ``fields.py`` finds Figure 2's variables by name and shape, and keeps those that agree with the trace.
3. ``history.py`` then knows which server has had which entry, and who has voted for whom.
4. ``field_validation.py`` says how far the run bears these readings out. Beyond that, they only show values.

The rules use a few words of their own:

- A *life* is one incarnation of a server, from a start to a crash.
- A *place* is a point in the recording, and its *position* orders it. A *mark* is a place at which a server gets or
  causes an event of the trace, and a *write* is one at which it changes a variable of Figure 2.
- A *change* is a run of writes that no other thread and no event interrupts.
- A *site* is a statement in the source, and a *statement* is one execution of a site.
- The *base* of a log is the last index of its snapshot.
"""
