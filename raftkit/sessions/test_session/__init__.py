"""A session of ``raftkit test``, or of plain pytest on suites. Nothing here imports pytest.

``plan.py`` says which runs to make, and with which settings. A *run* is one test with one seed.

``results.py`` takes the result of each run, and writes it to the disk while tests run. It also makes the JSON report,
and gathers the facts that decide the session's verdict. It calls the other modules:

- ``ledger.py`` puts the results in the order of the plan, and applies the total limit.
- ``records.py`` adds the command that repeats a result, and the place of its trace.
"""
