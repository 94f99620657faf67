"""Gives the trace of one Raft group to the oracles of safety. Their findings change no verdict."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from raftkit.errors import RunFailed
from raftkit.model import SCHEDULE, Failure, NotJudged, Quorum
from raftkit.oracles import (
    OF_MEMBERS,
    ORACLES,
    ReadsEvents,
    ReadsTheRecord,
    Record,
    TakesByKind,
    UnreadableMessages,
    offers,
)
from raftkit.oracles.applied_in_order import AppliedInOrder
from raftkit.trace import Event, Trace
from raftkit.trace.messages import SERVICE_PREFIX


@dataclass(frozen=True, slots=True)
class Objection:
    """A broken rule, and the line and the time of the event that shows it."""

    failure: Failure
    line: int
    at_ns: int


class Judge:
    """Listens to a trace. The oracles of messages stop at their first objection, since they rest on each other.

    Attributes:
        wrong_message: What they have found.
        wrong_apply: The first command or snapshot that a service must not get.
    """

    def __init__(self, trace: Trace, servers: int, *, checks_order: bool) -> None:
        self._trace = trace
        record = Record(SCHEDULE, Quorum.of_size(servers))
        oracles = {
            name: make() for name, make in ORACLES.items() if make.judges_safety and name not in OF_MEMBERS
        }
        for oracle in oracles.values():
            if offers(oracle, ReadsTheRecord):  # type: ignore[type-abstract]
                oracle.record = record
        self._unreadable = UnreadableMessages({name: oracle.needs for name, oracle in oracles.items()})
        listeners: list[ReadsEvents] = [record, self._unreadable, *oracles.values()]
        self._takers: dict[type[Event], list[Callable[[Any], None]]] = {}
        for each in listeners:
            takers = each.takers if isinstance(each, TakesByKind) else dict.fromkeys(each.reads, each)
            for kind, taker in takers.items():
                self._takers.setdefault(kind, []).append(taker)
        self._applies = AppliedInOrder(checks_order=checks_order)
        self.wrong_message: Objection | None = None
        self.wrong_apply: Objection | None = None
        trace.subscribe(self._take_message, *self._takers)
        trace.subscribe(self._take_apply, *self._applies.reads)

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """The messages that the oracles could not read."""
        return self._unreadable.not_judged

    def _take_message(self, event: Event) -> None:
        if not (self.wrong_message or getattr(event, "method", "").startswith(SERVICE_PREFIX)):
            self.wrong_message = self._ask(self._takers[type(event)], event)

    def _take_apply(self, event: Event) -> None:
        self.wrong_apply = self.wrong_apply or self._ask([self._applies], event)

    def _ask(self, takers: Sequence[Callable[[Any], None]], event: Event) -> Objection | None:
        try:
            for taker in takers:
                taker(event)
        except RunFailed as error:
            return Objection(error.failure, self._trace.lines, event.at_ns)
        return None
