"""A batch runs tests with many seeds. Begin with ``session.py``, which ``stress``, ``chaos`` and ``gotest`` share.

``loop.py`` moves each run through these folders:

1. ``plan`` chooses the runs, and makes a task for each test and seed.
2. ``workers`` makes the tasks on a pool, and yields each outcome as it ends. ``dask`` is the pool for other machines.
3. ``record`` appends the outcome to a journal. ``--resume`` reads that journal, and makes the missing runs.
4. ``tally`` counts the runs, and groups their failures and findings.
5. ``views`` shows all that.

Other commands, such as ``grade``, use only the pool and the journal. On either pool, the command's own worker makes the
run: that of ``grade`` tries again if the machine may be to blame, and that of ``gotest`` starts the test program.

A new option is a field in ``plan/options.py``, and one of ``ManyRuns`` in ``raftkit/cli/many_runs.py``. ``--resume``
refuses it until ``plan/resume.py`` says otherwise. Test it in ``tests/sessions/batch/test_batch_commands.py``.
"""
