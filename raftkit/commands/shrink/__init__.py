"""Shrinks a failing test: fewer faults, steps and servers, shorter times and less randomness.

The package reads the test as data, cuts something out of it, runs the rest with the ordinary loader and
runner child, and continues with any candidate that still fails in the same way. It treats suites as
text: only a run shows what a step or an implementation does.
"""
