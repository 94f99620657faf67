"""Short runs beside a test, each in a world of its own. They leave no trace, and no oracle judges them.

They answer questions that the test's trace cannot: what the fields of messages mean, whether a server keeps its
promises after a restart, and whether slow election timers caused a failure.
"""
