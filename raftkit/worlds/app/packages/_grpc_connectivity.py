"""Whether a channel of grpcio is ready: its states, as in gRPC's "Connectivity Semantics and API"."""

from collections.abc import Callable
from typing import Any

from grpc import ChannelConnectivity as State

from raftkit.simulator import Wait
from raftkit.worlds.app._server import AppServer
from raftkit.worlds.messages import Reach
from raftkit.worlds.python._waits import loop_future


class Connectivity:
    """The state of one channel. It connects at once when it can, without gRPC's pauses between attempts."""

    def __init__(self, server: AppServer, target: str) -> None:
        self._server, self._target = server, target
        self._state = State.IDLE
        self._waiters: list[Callable[[], object]] = []

    def state(self, try_to_connect: bool = False) -> Any:
        """Return the state. As in grpcio, an idle channel that is told to connect still answers that it is idle."""
        self._update()
        state = self._state
        if try_to_connect and state not in (State.READY, State.SHUTDOWN):
            self._server.network.try_to_connect(self._target)
        if try_to_connect and state is State.IDLE:
            self._enter(State.CONNECTING)
            self._update()
        return state

    def shut_down(self) -> None:
        """The channel is closed."""
        self._enter(State.SHUTDOWN)

    def wait_for_change(self, last: Any) -> None:
        """Block the running thread until the state is another one."""
        kernel = self._server.world.kernel
        task = kernel.current
        assert task is not None
        if self.state() is last:
            self._on_change(lambda: kernel.wake(task))
            kernel.park(Wait(f"a change of its channel to {self._target}, which is {last.name}"))

    async def wait_for_change_async(self, last_observed_state: Any) -> None:
        """Like ``wait_for_change``, while other coroutines run."""
        if self.state() is last_observed_state:
            changed, wake = loop_future()
            self._on_change(wake)
            await changed

    def wake_waiters(self) -> None:
        """End all waits for a change."""
        waiters, self._waiters = self._waiters, []
        for wake in waiters:
            wake()

    def _on_change(self, wake: Callable[[], object]) -> None:
        self._waiters.append(wake)
        self._update()

    def _update(self) -> None:
        if self._state in (State.IDLE, State.SHUTDOWN):
            return
        # A cut link changes nothing: a connection does not notice it, and an attempt to connect gets no answer.
        match self._server.network.reach(self._target):
            case Reach.OPEN:
                self._enter(State.READY)
            case Reach.REFUSED:
                self._enter(State.IDLE if self._state is State.READY else State.TRANSIENT_FAILURE)
        if self._waiters:
            self._server.links.on_next_change(self._update)

    def _enter(self, state: Any) -> None:
        if state is not self._state:
            self._state = state
            self.wake_waiters()
