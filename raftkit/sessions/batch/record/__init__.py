"""Stores the outcome of each run: a line in the journal, and a folder if it has failed."""
