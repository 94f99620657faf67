"""``raftkit debug``: opens Delve or pdb on a stored failure, stopped where its report points.

A line runs many times, and a report knows only when its statement ended. So the seed runs twice. A dry run finds the
right execution, and shows whether the failure still repeats. The second run is the debugger's, and stops there.

``searches.py`` says where it stops. The commands at the prompt are in ``delve.star`` for Go, and in
``raftkit/runner/instruments/debugger.py`` for Python. What a Go program checks before each statement is in
``raftkit/worlds/go/source/probes/``.
"""
