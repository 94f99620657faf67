"""The words of a history: what a client asked for, when, and what became of it; and how a trace tells that."""

from dataclasses import dataclass
from enum import StrEnum
from typing import TypeAlias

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
