"""Ends a run as soon as its threads are deadlocked, and not at its time limit."""

from collections.abc import Iterator
from contextlib import contextmanager

from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.simulated_run import SimulatedRun


class DeadlockWatch(Instrument):
    """Its task starts before the servers, because a constructor can deadlock, too."""

    @contextmanager
    def around_boot(self, run: SimulatedRun) -> Iterator[None]:
        run.cluster.spawn(run.diagnosis.watch_for_deadlock, name="deadlock watch")
        yield
