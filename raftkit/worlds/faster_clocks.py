"""A world in which time passes faster than in the test, for a Raft whose timers are too slow for the tests.

The world itself does not know: every moment is converted at its boundary, so this works for every language. For the
Raft, this is a run with a slower network and a more patient tester. No rule of Raft's safety depends on either.

The times in the servers' own log lines come from their fast clocks.
"""

from msgspec import structs

from raftkit.simulator import NEVER
from raftkit.worlds.messages import (
    AfterKillState,
    CreateServer,
    GrownList,
    HeldAtPlace,
    Idle,
    LockHeld,
    LogLine,
    ServerRaised,
    SetClock,
    SetInjectedPauses,
    StuckThread,
    ToHarness,
    ToWorld,
    World,
)


class FasterClocks:
    """A world in which ``factor`` seconds pass during each second of the test."""

    def __init__(self, inner: World, factor: int) -> None:
        self.inner = inner
        self.factor = factor

    def send(self, message: ToWorld) -> None:
        """Take a message; it takes effect when the world next runs."""
        if isinstance(message, CreateServer | SetClock):
            message = structs.replace(message, ahead_ns=message.ahead_ns * self.factor)
        elif isinstance(message, SetInjectedPauses) and (last := message.last):
            last = last._replace(
                at_ns=last.at_ns * self.factor, others_until_ns=last.others_until_ns * self.factor
            )
            message = structs.replace(message, last=last)
        self.inner.send(message)

    def run_until(self, at_ns: int) -> Idle:
        """Run up to a moment of the test, or to the first output."""
        idle = self.inner.run_until(min(at_ns * self.factor, NEVER - 1))
        return Idle(self._outside(idle.now_ns), [self._output(each) for each in idle.outputs])

    def next_ns(self) -> int:
        """The moment of the test before which the world does nothing without a message."""
        return self._outside(self.inner.next_ns())

    def threads(self) -> list[StuckThread]:
        """Every thread of every live server."""
        return self._threads(self.inner.threads())

    def deadlock(self, *, certain: bool) -> list[StuckThread]:
        """Threads that wait for each other and can never go on."""
        return self._threads(self.inner.deadlock(certain=certain))

    def grown_lists(self) -> list[GrownList]:
        """Lists in the last requests that have grown since."""
        return self.inner.grown_lists()

    def kill_and_inspect(self, now_ns: int, *, holdings: bool) -> list[AfterKillState]:
        """Kill every live server, and say what is left of it."""
        remains = self.inner.kill_and_inspect(now_ns * self.factor, holdings=holdings)
        return [structs.replace(each, threads=self._threads(each.threads)) for each in remains]

    def close(self) -> None:
        """End everything."""
        self.inner.close()

    def progress(self) -> int:
        """A number that changes while the world moves."""
        return self.inner.progress()

    @property
    def cpu_seconds(self) -> float:
        """Processor time beyond this process's own."""
        return self.inner.cpu_seconds

    def _outside(self, ns: int) -> int:
        """Convert to the test's time. Rounding up keeps the test from being behind the world; -1 means unknown."""
        return ns if ns in (-1, NEVER) else -(-ns // self.factor)

    def _output(self, output: ToHarness) -> ToHarness:
        if isinstance(output, LogLine) and output.at_ns is not None:
            return structs.replace(output, at_ns=self._outside(output.at_ns))
        if isinstance(output, LockHeld):
            return structs.replace(output, waited_ns=self._outside(output.waited_ns))
        if isinstance(output, HeldAtPlace):
            return structs.replace(output, pause_ns=self._outside(output.pause_ns))
        if isinstance(output, ServerRaised):
            accesses = (structs.replace(each, at_ns=self._outside(each.at_ns)) for each in output.accesses)
            return structs.replace(output, accesses=tuple(accesses))
        return output

    def _threads(self, threads: list[StuckThread]) -> list[StuckThread]:
        return [
            structs.replace(
                thread,
                asked_ns=self._outside(thread.asked_ns),
                ended_ns=self._outside(thread.ended_ns),
                began_ns=self._outside(thread.began_ns),
                wakes_ns=self._outside(thread.wakes_ns),
            )
            for thread in threads
        ]
