"""The service: a state machine above each server, which does what the commands in the server's log ask for."""

from collections.abc import Mapping
from typing import Any

import msgspec

from raftkit.linearizability import Action, Model, Result


class ClientRequest(msgspec.Struct, frozen=True):
    """What a client wants done, once; all its attempts bear the same number."""

    client: int
    number: int
    action: Action

    @property
    def command(self) -> str:
        """What goes into the log: a text, that any implementation can carry and people can read."""
        return f"client {self.client} #{self.number}: {self.action}"


class Replica:
    """The service above one server.

    Args:
        requests: Every request by its command. Other commands are passed over: steps of a suite write to the log, too.
    """

    def __init__(self, model: Model[Any], requests: Mapping[str, ClientRequest]) -> None:
        self._model = model
        self._requests = requests
        self._states: dict[str, Any] = {}
        self._answers: dict[int, tuple[int, Result]] = {}

    def apply(self, command: Any) -> None:
        """Take the next command of the log."""
        request = self._requests.get(command) if isinstance(command, str) else None
        if request is None or self._is_old(request):
            return
        key = request.action.key
        state, result = self._model.step(self._states.get(key, self._model.initial), request.action)
        self._states[key] = state
        self._answers[request.client] = (request.number, result)

    def answer(self, request: ClientRequest) -> tuple[Result] | None:
        """Give the result of a request, in a tuple of its own, once it has been carried out here."""
        number, result = self._answers.get(request.client, (0, None))
        return (result,) if number == request.number else None

    def look(self, action: Action) -> Result:
        """Carry out an action on the state of now, and forget it: what a get sees that goes past the log."""
        state = self._states.get(action.key, self._model.initial)
        return self._model.step(state, action)[1]

    def _is_old(self, request: ClientRequest) -> bool:
        """Whether a request comes a second time. Then it is not carried out again."""
        return request.number <= self._answers.get(request.client, (0, None))[0]
