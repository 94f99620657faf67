"""The loop that brings harness and world together.

The harness's kernel holds the clock. Whatever the harness can do now it does; then the world runs up to
the next moment that the harness knows of, or stops earlier because it has something to say; what it says
is taken at that moment.
"""

from collections.abc import Callable
from typing import Any

from raftkit.errors import KernelBug, RunFailed
from raftkit.model import Verdict, seconds
from raftkit.simulator import NEVER, Kernel, Task
from raftkit.worlds import World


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
