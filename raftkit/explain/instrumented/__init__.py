"""An instrumented run: a failed run again, with a record of the servers' own statements and fields.

It finds the first violation, a step that the paper forbids, and the line that took it. It never changes a verdict.

1. The recorder is rewritten Python, or a rewritten copy of the Go package. If the trace differs from the first, the
   record is dropped.
2. The rules of ``raftkit.invariants`` yield the forbidden steps, and those of ``delays/`` the steps that only delay.
   Such a step is blamed only for a standstill, and only if the delays add up: sound designs refuse and wait, too.
3. ``conclusion.py`` chooses the cause, and ``lines/`` follows its value or decision back to a statement.

While members change, only the rules about locks and swallowed errors apply. The line is then that of the election,
commit or change that an oracle has convicted.

A statement can be right and get a wrong value, so values are followed back through variables and arguments: to the
statement that wrote a field, to the time before a restart, or to the server that sent a reply.

Correct Rafts use old values, too, so a check counts as stale only if the step after it broke a rule or crashed.
"""
