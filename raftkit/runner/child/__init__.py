"""The runner child: a process that runs tests one after another, and its parent's side.

``main`` is the child. ``client`` is the parent's side: it sends one request at a time, and returns a result even if the
child hangs or dies. ``messages`` is what the two exchange.
"""
