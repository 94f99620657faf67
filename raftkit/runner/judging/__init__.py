"""Decides the verdict of a run: the oracles, the checks after its last step, and the words of a failure."""
