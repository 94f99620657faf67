"""A session of ``raftkit test``, or of plain pytest on suites. Nothing here imports pytest.

``plan.py`` says how to run, and ``plan.py`` says which runs to make. A *run* is one test with one seed.

``results.py`` takes the result of each run, and calls the other modules:

- ``ledger.py`` puts the results in the order of the plan, and applies the total limit.
- ``records.py`` adds the command that repeats a result, and the place of its trace.
- ``results.py`` gathers the facts that decide the session's verdict.
- ``results.py`` makes the JSON report, and ``results.py`` writes to the disk while tests run.
"""
