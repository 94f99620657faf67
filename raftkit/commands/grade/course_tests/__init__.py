"""Grading by the course's own Go tests, as ``raftkit gotest --calm --isolate`` runs them.

``handout.py`` reads the teacher's copy of the course's repository. ``graded_copy.py`` joins its tests and tester with
a submission's code in one module. ``own_code.py`` chooses that code, ``additions.py`` finds what it adds to the
teacher's files, and ``reaches.py`` searches it for ways into the tester. ``runs.py`` builds the module, and runs its
tests.
"""
