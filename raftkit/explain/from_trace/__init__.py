"""Finders that propose causes from the trace alone. Each file holds a run against one part of the paper.

A finder is a generator: it gets a failure in its run, and yields the causes that may fit, the best first.
``by_kind.py`` says which finders are asked for which failure, and takes the first cause that ``Cause.is_proved``
confirms. So a finder need not check itself that something did *not* happen: it adds that claim as an ``Absence``.

In each file, the functions that decide come first. Those below the line "wording" only put a decision into words.
A cause that is exactly the bug of a kind of failure has that kind's name, such as ``voted_twice`` for ``VotedTwice``,
and an invariant for the same bug has the same name.
"""
