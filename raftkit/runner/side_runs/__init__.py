"""Short runs beside a test, each in a world of its own. They leave no trace.

They answer questions that the test's trace cannot: what the fields of messages mean, whether a server keeps its
promises after a restart, which statements ran, and whether the failure stays if one thing is different.
"""
