"""The operations of a history, how a trace tells them, and the model of one key against which they are checked."""

from dataclasses import dataclass
from enum import StrEnum
from typing import Any, Protocol, TypeAlias, TypeVar

from raftkit.trace import Event, OperationCalled, OperationReturned


class Kind(StrEnum):
    """What can be done to a key."""

    GET = "get"
    PUT = "put"
    APPEND = "append"
    COMPARE_AND_SET = "compare_and_set"


@dataclass(frozen=True, slots=True)
class VersionedResult:
    """The answer of a service whose keys have versions. Only a get has ``value`` and ``version``."""

    error: str
    value: str = ""
    version: int = 0


Result: TypeAlias = str | bool | tuple[str, ...] | VersionedResult | None
"""A value that was read, whether a comparison held, or None for what answers nothing."""


@dataclass(frozen=True, slots=True)
class Action:
    """What a client wants.

    Attributes:
        value: What to write; empty for a get.
        expected: What a compare-and-set replaces, or the version that a put names.
    """

    kind: Kind
    key: str
    value: str = ""
    expected: str = ""

    def __str__(self) -> str:
        match self.kind:
            case Kind.GET:
                return f"get {self.key}"
            case Kind.COMPARE_AND_SET:
                return f"compare_and_set {self.key} {self.expected or '(nothing)'} {self.value}"
            case _:
                return f"{self.kind} {self.key} {self.value}"


class Outcome(StrEnum):
    """What the client knows of it at the end."""

    OK = "ok"  # it happened, with this result
    FAIL = "fail"  # it did not happen, and never will
    INFO = "info"  # unknown: it may happen at any moment after its call, or never


@dataclass(frozen=True, slots=True, kw_only=True)
class Operation:
    """One call of one client.

    Attributes:
        client: The caller: a number, or a name if an imported history has names.
        called_ns: When, in virtual time; only the order matters to a verdict.
        returned_ns: When the answer came, or the client gave up; None when it still waits.
        result: What it answered; only an ``OK`` has one, and a put that has returned ErrMaybe.
    """

    client: int | str
    action: Action
    called_ns: int
    returned_ns: int | None
    outcome: Outcome = Outcome.OK
    result: Result = None

    def __post_init__(self) -> None:
        if self.outcome is Outcome.OK and self.returned_ns is None:
            raise ValueError(f"{self.action} of client {self.client} is ok, but has not returned")
        if self.returned_ns is not None and self.returned_ns < self.called_ns:
            raise ValueError(f"{self.action} of client {self.client} returned before it was called")


class HistoryRecorder:
    """Listens to the events of a run, and knows the operations of its clients."""

    reads = (OperationCalled, OperationReturned)

    def __init__(self) -> None:
        self._called: dict[int, OperationCalled] = {}
        self._returned: dict[int, OperationReturned] = {}

    def __call__(self, event: Event) -> None:
        """Take one event."""
        match event:
            case OperationCalled():
                self._called[event.operation] = event
            case OperationReturned():
                self._returned[event.operation] = event

    def operations(self) -> list[Operation]:
        """Every operation so far, by the moment of its call; those that wait for an answer are uncertain."""
        return [self._operation(called) for called in self._called.values()]

    def _operation(self, called: OperationCalled) -> Operation:
        returned = self._returned.get(called.operation)
        return Operation(
            client=called.client,
            action=Action(Kind(called.kind), called.key, called.value, called.expected),
            called_ns=called.at_ns,
            returned_ns=None if returned is None else returned.at_ns,
            outcome=Outcome.INFO if returned is None else Outcome(returned.outcome),
            result=None if returned is None else _result(returned.result),
        )


def _result(value: str | bool | list[str] | None) -> Result:
    return tuple(value) if isinstance(value, list) else value


# The sequential behaviour of one key: the specification that a history is checked against.
#
# A model is a pure function. The services that clients talk to run the very same one.

S = TypeVar("S", str, tuple[str, ...])


class Model(Protocol[S]):
    """The state of one key, and what each action does to it: it adds to its end, or replaces it, or leaves it."""

    @property
    def name(self) -> str:
        """What it is called in suites."""
        ...

    @property
    def kinds(self) -> tuple[Kind, ...]:
        """What may be asked of it."""
        ...

    @property
    def initial(self) -> S:
        """The state of a key that has never been written."""
        ...

    def step(self, state: S, action: Action) -> tuple[S, Result]:
        """Give the state afterwards, and the answer; an answer is given in every state."""
        ...

    def found(self, action: Action, result: Result) -> S | None:
        """Give the state that an action with this result must have found, if only one will do."""
        ...

    def avoided(self, action: Action, result: Result) -> S | None:
        """Give the state that an action with this result cannot have found, if that is all that it tells."""
        ...

    def fresh(self, action: Action) -> S | None:
        """Give the state that an action leaves behind when it replaces what was there; None when it only adds to it."""
        ...


class Register:
    """A text. It can be read, replaced, added to at its end, and replaced if it is as expected.

    Args:
        initial: What a key holds before anything is written to it.
    """

    name = "register"
    kinds = (Kind.GET, Kind.PUT, Kind.APPEND, Kind.COMPARE_AND_SET)
    initial = ""

    def __init__(self, initial: str = "") -> None:
        self.initial = initial

    def step(self, state: str, action: Action) -> tuple[str, Result]:
        """See :class:`Model`."""
        match action.kind:
            case Kind.GET:
                return state, state
            case Kind.PUT:
                return action.value, None
            case Kind.APPEND:
                return state + action.value, None
            case Kind.COMPARE_AND_SET:
                holds = state == action.expected
                return (action.value if holds else state), holds

    def found(self, action: Action, result: Result) -> str | None:
        """See :class:`Model`."""
        if action.kind is Kind.COMPARE_AND_SET:
            return action.expected if result is True else None
        return result if isinstance(result, str) else None

    def avoided(self, action: Action, result: Result) -> str | None:
        """See :class:`Model`."""
        return action.expected if result is False else None

    def fresh(self, action: Action) -> str | None:
        """See :class:`Model`."""
        return action.value if action.kind in (Kind.PUT, Kind.COMPARE_AND_SET) else None


class ListAppend:
    """A list. It can be read as a whole, and grows at its end: a read shows the order of all that was before it."""

    name = "list_append"
    kinds = (Kind.GET, Kind.APPEND)
    initial: tuple[str, ...] = ()

    def step(self, state: tuple[str, ...], action: Action) -> tuple[tuple[str, ...], Result]:
        """See :class:`Model`."""
        match action.kind:
            case Kind.GET:
                return state, state
            case Kind.APPEND:
                return (*state, action.value), None
            case _:
                raise ValueError(f"a list does not have the operation {action.kind}")

    def found(self, action: Action, result: Result) -> tuple[str, ...] | None:
        """See :class:`Model`."""
        return result if action.kind is Kind.GET and isinstance(result, tuple) else None

    def avoided(self, action: Action, result: Result) -> None:
        """See :class:`Model`."""

    def fresh(self, action: Action) -> None:
        """See :class:`Model`."""


MODELS: dict[str, Model[Any]] = {Register.name: Register(), ListAppend.name: ListAppend()}
"""Every model by its name."""
