"""``raftkit test``. Begin with ``session.py``, which calls the other modules in this order:

1. ``selection.py`` finds the implementation and the tests, and makes the plan: each test with each of its seeds.
2. ``options.py`` turns the command's options into the ``Settings`` with which every run is made.
3. ``pytest_run.py`` starts pytest, and hands it the settings and the plan. The way goes on in
   ``raftkit/pytest_plugin/__init__.py``. Meanwhile, ``reporter.py`` prints each result.
4. After pytest has ended, ``follow_up.py`` makes extra runs, which explain failures and check passes.
5. ``last_failed.py`` remembers the failures, and ``junit.py`` makes the JUnit report.
6. ``reporter.py`` prints the last screen. After a pass, ``session.py`` suggests a harder test there.

``watch.py`` starts a session after each save. ``reporter.py`` has the output of ``--collect-only`` and ``--durations``.
"""
