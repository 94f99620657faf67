"""Holds threads at pause sites, to find the bug that hides between releasing a lock and taking it again.

``_holding`` finds where a thread is, decides whether it pauses there, and ties both to a kernel.

A pause site is a lock, an unlock, an operation on a queue, condition or event, or the start of a thread, also within a
call of the tester. With asyncio, it is an ``await`` that suspends. In some runs, a thread's call of a peer is one, too.

Its choice of pauses has a twin for Go in ``raftkit/worlds/go/source/slow/``.
``raftkit/runner/setup/slow_runs.py`` and ``raftkit/runner/gotest/deciding_run.py`` say which failures slowness excuses.
"""

from raftkit.simulator.injected_pauses._holding import PauseInjector, site_of_call

__all__ = ["PauseInjector", "site_of_call"]
