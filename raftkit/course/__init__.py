"""What raftkit knows about MIT's course: its editions, their names for parts and tests, and how to read a Go lab.

A fork with other names is a row in ``forks.py``. To learn what a Python file imports, ask ``import_statements.py``,
which also reads a file with syntax errors.

To learn what a statement does, read its tree, ``Site.syntax``; ``raftkit/invariants/recording/program.py`` has the
usual questions. A new form of tree goes into ``syntax_tree.py``, ``python_tree.py`` and
``raftkit/worlds/go/source/reader/outline.go``. Then run ``tests/explain/instrumented/test_renamed_variables.py`` with
``RAFTKIT_RENAMINGS=2``: it renames the variables of each wrong lab twice, and expects the same report.
"""
