"""A batch runs tests with many seeds. Begin with ``session.py``, which ``stress``, ``chaos`` and ``gotest`` share.

A task is one run. A pool yields the outcome of each task as it ends, and the outcome is appended to a journal.
``--resume`` reads that journal and makes the missing runs. Other commands, such as ``grade``, use only these parts.

The local pool has one thread for each job, and each thread has a runner child. The Dask pool sends tasks to other
machines, with the files that they need. In both, the command's own worker makes the run: that of ``grade`` tries again
if the machine may be to blame, and that of ``gotest`` starts the package's test program.

A new option is a field in ``options.py``, and one of ``ManyRuns`` in ``raftkit/cli/many_runs.py``. ``--resume``
refuses it until ``resume.py`` says otherwise. Test it in ``tests/runs/batch/test_batch_commands.py``.
"""
