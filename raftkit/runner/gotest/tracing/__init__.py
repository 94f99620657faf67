"""Explains a failure of a lab's own test, by a second run of its seed with taps.

``worlds/go/source/taps`` records that run, and ``taps.py`` reads its records. ``layout.py`` finds the servers, groups
and links in them, and ``events.py`` turns them into a trace. ``judging.py`` gives that trace to the oracles, and
``causes.py`` to the explainer. ``tracer.py`` builds the program, makes the run, and checks that it equals the first.
"""
