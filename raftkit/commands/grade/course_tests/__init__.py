"""Grading by the course's own Go tests, as ``raftkit gotest --calm --isolate`` runs them.

``handout.py`` reads the teacher's copy of the course's repository. ``graded_copy.py`` joins its tests and tester with
a submission's code in one module, and ``reaches.py`` searches that code for ways into the tester. ``runs.py`` builds
the module, and runs its tests.
"""
