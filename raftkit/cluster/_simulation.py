"""The loop that brings harness and world together, and the pauses that it lets the world inject.

The harness's kernel holds the clock. Whatever the harness can do now it does; then the world runs up to
the next moment that the harness knows of, or stops earlier because it has something to say; what it says
is taken at that moment.
"""

from collections.abc import Callable
from typing import Any

from raftkit.cluster._server_state import ServerRecord
from raftkit.errors import KernelBug, RunFailed
from raftkit.model import SECOND, Verdict, seconds
from raftkit.model.injected_pauses import SLOWNESS, LastPause
from raftkit.simulator import NEVER, Kernel, Task
from raftkit.trace import FaultBegan, FaultEnded, Held, Trace
from raftkit.worlds import World
from raftkit.worlds.messages import HeldAtPlace, SetInjectedPauses


class Simulation:
    """One run: a harness kernel and a world in lockstep.

    Args:
        deviations: How many choices of who runs next are the seed's; None for all.
    """

    def __init__(self, world: World, seed: str, *, deviations: int | None = None) -> None:
        self.world = world
        self.kernel = Kernel(f"{seed}/harness", on_error=self._on_error)
        if deviations is not None:
            self.kernel.bound_deviations(deviations)
        self._takers: dict[type, Callable[[Any], None]] = {}
        self._error: BaseException | None = None

    def on_output(self, kind: type, taker: Callable[[Any], None]) -> None:
        """Say who takes the world's outputs of one type."""
        self._takers[kind] = taker

    def run(
        self, main: Callable[[], None], *, limit_ns: int, excused_ns: Callable[[], int] = lambda: 0
    ) -> None:
        """Run ``main`` as a task of the harness until it returns. The time ``excused_ns`` is added to the limit.

        Raises:
            RunFailed: A check broke, or the limit was crossed.
            Exception: Whatever else ended a task of the harness.
        """
        kernel, world = self.kernel, self.world
        test = kernel.spawn(main, name="test")
        end_ns = limit_ns
        while True:
            next_timer_ns = kernel.run_due()  # the harness goes first
            if self._error is not None:
                raise self._error
            if test.done:
                return
            if kernel.now_ns >= end_ns:
                end_ns = limit_ns + excused_ns()
                if kernel.now_ns >= end_ns:
                    raise _out_of_time(limit_ns)
            until_ns = next_timer_ns if next_timer_ns < end_ns else end_ns
            progress = world.run_until(until_ns)
            if progress.outputs:
                if progress.now_ns < kernel.now_ns:
                    raise KernelBug(
                        f"an event came for {progress.now_ns} ns, but the time was already {kernel.now_ns} ns"
                    )
                kernel.now_ns = progress.now_ns
                for output in progress.outputs:
                    self._takers[type(output)](output)
            elif next_timer_ns == NEVER and world.next_ns() == NEVER:
                raise KernelBug("the test has not ended, but nothing more can happen")
            else:
                kernel.now_ns = until_ns

    def close(self) -> None:
        """End everything."""
        self.kernel.close()
        self.world.close()

    def _on_error(self, task: Task, error: BaseException) -> None:
        if self._error is None:
            self._error = error
        self.kernel.stop = True


def _out_of_time(limit_ns: int) -> RunFailed:
    return RunFailed.of(
        "TestLimitExceeded",
        f"the test reached its limit of {seconds(limit_ns)} of virtual time",
        expected=f"the test ends within {seconds(limit_ns)} of virtual time (--test-limit)",
        observed="the test was still running",
        verdict=Verdict.TIMED_OUT,
    )


# The fault ``slow_places``: tells the world when threads may be held, and writes each pause into the trace.
#
# Injected pauses end at ``heal``, or after 10 s, and their time counts for no limit.

FAULT = 0
"""Other faults count from 1. Their numbers name their random streams, which slowness must not change."""
LONGEST_NS = 10 * SECOND
"""Slowness ends by itself after this. The faults of a storm mostly end sooner."""


class Slowness:
    """The injected pauses of one run.

    Attributes:
        is_on: Whether the fault has begun, and has not ended.
        pauses: How many there have been.
        last_site: Where the ``LastPause`` was. The trace has no lines of source: a new comment must not change it.
    """

    def __init__(self, simulation: Simulation, trace: Trace, machines: list[ServerRecord]) -> None:
        self._simulation, self._kernel = simulation, simulation.kernel
        self._trace, self._machines = trace, machines
        self._seed: int | None = None
        self._last: LastPause | None = None
        self._began_ns = self._ended_ns = self._held_until_ns = 0
        self._holds_calls = False
        self.is_on = False
        self.pauses = 0
        self.last_site = ""
        simulation.on_output(HeldAtPlace, self._on_held)

    @property
    def until_ns(self) -> int:
        """The last moment so far at which the fault was on; 0 in a run without it."""
        return self._kernel.now_ns if self.is_on else self._ended_ns

    @property
    def lasted_ns(self) -> int:
        """For how long it has been on."""
        return self.until_ns - self._began_ns

    def begin(
        self, seed: int, last: LastPause | None, *, servers: int, line: int, holds_calls: bool = False
    ) -> None:
        """Let the places be slow that follow from a seed."""
        self._seed, self._last, self.is_on, self._began_ns = seed, last, True, self._kernel.now_ns
        self._holds_calls = holds_calls
        text = "threads are paused at some points in the code"
        if holds_calls:
            text += ", and some RPCs are delayed before they are sent"
        self._trace.emit(FaultBegan(self._began_ns, FAULT, SLOWNESS, text, line, list(range(servers))))
        self._tell_all()
        self._kernel.spawn(self._end_in_time, name="the end of slowness")

    def include(self, machine: int) -> None:
        """Let a restarted server be slow, too. Its constructor was not: a fault's end waits for that."""
        if self._seed is not None:
            self._simulation.world.send(SetInjectedPauses(machine, self._seed, self._last, self._holds_calls))

    def end(self) -> None:
        """Begin no further pause, and wait until all have ended."""
        if self._seed is not None:
            self._seed = None
            self._tell_all()
        if self.is_on:
            self._kernel.sleep(max(self._held_until_ns - self._kernel.now_ns, 0))
        if self.is_on:  # another task may have ended it meanwhile
            self.is_on, self._ended_ns = False, self._kernel.now_ns
            self._trace.emit(FaultEnded(self._ended_ns, FAULT, self.pauses))

    def _end_in_time(self) -> None:
        self._kernel.sleep(LONGEST_NS)
        self.end()

    def _tell_all(self) -> None:
        for number, machine in enumerate(self._machines):
            if machine.alive:
                self._simulation.world.send(
                    SetInjectedPauses(number, self._seed, self._last, self._holds_calls)
                )

    def _on_held(self, output: HeldAtPlace) -> None:
        if not self.is_on or not self._machines[output.server].is_current(output.incarnation):
            return
        now_ns, until_ns = self._kernel.now_ns, self._kernel.now_ns + output.pause_ns
        self._held_until_ns = max(self._held_until_ns, until_ns)
        self.pauses += 1
        if self._last is not None and output.place == self._last.place:
            self.last_site = output.site
        self._trace.emit(
            Held(now_ns, output.server, output.place, output.operation.value, until_ns, output.is_in_gap)
        )
