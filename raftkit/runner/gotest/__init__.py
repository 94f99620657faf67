"""A Go package's own tests, each in a process of its own: in virtual time, or in real time.

The package is built with its own ``_test.go`` files, harness and network; only the processes and sockets of the 2026
tester are replaced (``one_process.py``). In virtual time, Go's own library gets its clock and its random numbers from
outside, as in the world of a Go lab. The verdict is that of Go's ``testing``. A failure gets its trace and its cause
from a second run (``tracing/``).

``single_run.py`` makes one run, and ``deciding_run.py`` says which runs a seed needs for its verdict.
``course/complaints.py`` says what a tester's error message proves. What a run's folder keeps, and its replay, are in
``raftkit/sessions/gotest/``.
"""
