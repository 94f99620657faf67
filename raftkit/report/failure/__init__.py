"""One failure for people. ``short_failure.py`` and ``failure_layout.py`` lay it out; the other files word its rows."""
