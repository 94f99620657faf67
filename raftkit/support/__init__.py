"""Helpers that know nothing of a run: texts, paths, files, values of options, and child processes."""
