"""Finds which server broke a rule, and when; a cause is given only if the trace proves it."""
