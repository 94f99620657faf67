"""Makes a whole run, harness and servers, in one isolated process, for ``raftkit grade --audit``.

That is several times cheaper than a process for each server. But the implementation can change the harness there, so
the result is only a *claim*. Each run has a new process, which knows only this test and this seed.
"""
