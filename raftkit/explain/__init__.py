"""Why a run failed. ``failure.py`` is the entry."""
