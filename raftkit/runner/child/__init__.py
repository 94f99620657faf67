"""The runner child: a process that runs tests one after another, and its parent's side.

``main`` is the child. ``client`` is the parent's side: it sends one request at a time, and returns a result even if the
child hangs or dies. ``messages`` is what the two exchange.

Imports take longer than most tests. So ``test``, ``stress``, ``chaos`` and ``bisect`` import the harness once, and fork
their workers and runner children before any thread starts. A fork keeps its parent's hash seed, so these commands first
start themselves again with ``PYTHONHASHSEED=0``. A child that replaces a dead one is a new Python, and so is every
child of ``grade``, whose process holds secrets. Both kinds write the same traces.
"""
