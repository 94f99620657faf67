"""Counts the recorded runs, and groups their failures and findings. ``progress.py`` holds all of it."""
