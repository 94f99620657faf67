"""The controller's results of a run. Begin with ``run_results.py``, which calls the others.

A worker sends a ``message``. The ``ledger`` puts the results in suite order. ``records`` add how to repeat each one.
The ``outcome`` says how the whole run stands, and ``reports`` and ``files`` write it down.
"""
