"""A watched run: a failed run again, with a record of the servers' own statements and fields.

It finds the first step that the paper forbids, and the line that took it. It never changes a verdict.
"""
