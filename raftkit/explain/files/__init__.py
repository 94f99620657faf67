"""Failures from a server's own files. ``search.py`` proves which change it was, and ``causes.py`` tells it."""
