"""Turns the options of a batch into its spec, and the spec into runs. ``planner.py`` chooses them."""
