"""A watched run: a failed run again, with a record of the servers' own statements and fields.

It finds the first step that the paper forbids, and the line that took it. It never changes a verdict.

A seed repeats a failure, so this costs nothing in tests that pass.

1. A recorder reports statements and small fields, and knows nothing of Raft (``records.py``). It is rewritten Python,
   or a rewritten copy of the Go package. If the trace differs from the first, the record is dropped.
2. ``fields.py`` finds Figure 2's variables by name and shape, and keeps those that agree with the trace. ``history.py``
   then knows the true state: which server has had which entry, and who has voted for whom.
3. Each rule yields its findings: steps that were ``Taken`` or ``Omitted``. A step that only delays is blamed only for a
   standstill, and only if such delays add up: sound designs refuse and wait, too.
4. ``conclusion.py`` chooses the cause, and ``lines/`` follows its value or decision back to a statement.

The rules use a few words of their own:

- A *life* is one incarnation of a server, from a start to a crash.
- A *place* is a point in the recording, and its *position* orders it. A *mark* is a place at which a server gets or
  causes an event of the trace, and a *write* is one at which it changes a variable of Figure 2.
- A *change* is a run of writes that no other thread and no event interrupts.
- A *site* is a statement in the source, and a *statement* is one execution of a site.
- The *base* of a log is the last index of its snapshot.

While members change, only the rules about locks and swallowed errors apply. The line is then that of the election,
commit or change that an oracle has convicted.

The fields for the term, vote, role, log and indexes are recognised by their names and types, and checked against the
messages. If one cannot be identified, the explanations that need it are left out. A statement can be right and get a
wrong value, so values are followed back through variables and arguments: to the statement that wrote a field, to the
time before a restart, or to the server that sent a reply.

Correct Rafts use old values, too, so a check counts as stale only if the step after it broke a rule or crashed.
"""
