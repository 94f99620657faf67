"""Tries every run of a small cluster within bounds: each order of timeouts, and a few faults, fewest first.

Each run is an ordinary suite that names its faults one by one: the third request from server 0 to
server 1 is lost. Such a run follows from its text alone, so each run starts from the beginning, and a
failing run is a suite that the user can keep. The trace of a run shows where one more fault could
strike. The package treats suites as text, and knows Raft only by its traces.

It works only for Python, because only there can raftkit choose which server times out first. In a named test, server
0 always times out first, and each of the others is tried as the second. Only the rules of Raft are checked then,
because even a correct Raft could fail the test's own checks after an extra fault.
"""
