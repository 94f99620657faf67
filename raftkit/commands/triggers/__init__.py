"""Finds out what a defect needs, and so whether it can cost points in the course's tests.

A storm has many *ingredients*, such as crashes, duplicate messages or an even number of servers. The search is that of
``raftkit shrink``, with cuts that each take one ingredient out of the whole test.
"""
