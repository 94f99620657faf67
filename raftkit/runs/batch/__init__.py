"""What the commands with many runs share: the pool, seeds, journals, statistics and signatures of failures.

A command gives tasks to a pool, and a task is one run. The pool yields each outcome as it ends, and the command appends
it to a journal. ``--resume`` reads that journal and makes the missing runs.

The local pool has one thread for each job, and each thread has a runner child. The Dask pool sends tasks to other
machines, with the files that they need. In both, the command's own worker makes the run: that of ``grade`` tries again
if the machine may be to blame, and that of ``gotest`` starts the package's test program.
"""
