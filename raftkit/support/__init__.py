"""Helpers that know nothing of a run: texts, paths, files, values of options, exit codes, and child processes."""
