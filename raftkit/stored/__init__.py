"""Upgrades the data of earlier releases while it is read, so that the rest of raftkit knows only today's formats.

Each module has one format. Its function takes JSON as any release has written it, and returns it as today's release
would have, before msgspec decodes it. No file is rewritten. Damaged data is passed on as it is, so that its reader can
say what is wrong. Only those readers import this package.

=================  ===================================================  ==========================================
module             files                                                the format's number
=================  ===================================================  ==========================================
``failure``        the failure in a ``result.json`` or a ``run.json``   ``schema_version`` of that file
``recipe``         the recipe and the repeat command in the same files  the same
``trace``          ``trace.jsonl``, and the states beside it            ``schema_version`` in the first event
``session``        ``run.json``, and ``untraced.json`` beside it        ``schema_version``
``batch``          ``stress.json``, and the journals beside it          ``format``
``open_failures``  ``last-failed-*.json``                               ``format``
``grading``        ``asked.json``, and the journal beside it            ``format``
                   ``grades.json``                                      ``schema_version``
``decisions``      ``decided.json``                                     ``format``
``suites``         the tests of a suite                                 none, since people write these
=================  ===================================================  ==========================================

A new field with a default needs no upgrade. A renamed one does, because old data would silently read as its default.
``tests/stored/stored_keys.txt`` therefore pins the keys of every stored class.

Users' programs read ``schema_version``, so it grows only if they would break. ``format`` grows with each upgrade.
Neither is the simulator version, which says whether a stored seed still gives the same run.
"""
