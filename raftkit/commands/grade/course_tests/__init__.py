"""Grading by the course's own Go tests, as ``raftkit gotest --calm --isolate`` runs them.

``handout.py`` reads the teacher's copy of the course's repository. ``graded_copy.py`` joins its tests and tester with
a submission's code in one module. ``own_code.py`` chooses that code, and ``persister_additions.py`` finds what it adds
to the teacher's files. ``runs.py`` builds the module, and runs its tests.

The tests share a process with the submission, so a pass is checked in two ways. Neither changes points.

* By its code: ``reaches.py`` searches each file for ways into the tester, and ``inspection.py`` asks Go's type checker
  what the submission does to the course's code, and what its servers share.
* By its messages: ``message_check.py`` repeats a few passed tests with taps, and ``message_check.py`` reads them.

``pass_checks.py`` adds what both have found to a grade.

To name another way to cheat, extend ``reaches.py`` if one file shows it, or else
``raftkit/worlds/go/source/inspector/``. Add the cheat and an honest twin to
``tests/commands/grade/test_suspect_code.py``.
"""
