"""The runner child: a process that runs tests one after another, and its parent's side.

``main`` is the child. ``client`` is the parent's side: it sends one request at a time, and returns a result even if the
child hangs or dies. ``messages`` is what the two exchange.

Imports take longer than most tests. So the commands in ``FORKING_COMMANDS`` import the harness once, and fork their
workers and runner children before any thread starts. A fork keeps its parent's hash seed, so these commands first start
themselves again with ``PYTHONHASHSEED=0``.

On Linux, later children and those of other commands are forks of the ``template``. That is a fork of the command in
``FORKING_COMMANDS``, and otherwise a new Python: the process of ``grade``, for one, holds secrets. Other systems have
no template, and start a new Python for each of these children. All kinds write the same traces.
"""
