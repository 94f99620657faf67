"""Gives the trace of one Raft group to the oracles of safety. Their findings change no verdict."""

from collections.abc import Callable, Container
from dataclasses import dataclass

from raftkit.errors import RunFailed
from raftkit.model import USUAL_MODE, Failure, NotJudged, Quorum
from raftkit.oracles.shared.applied_in_order import AppliedInOrder
from raftkit.runner.oracle_runner import OracleRunner
from raftkit.suite import Test
from raftkit.trace import Applied, Event, Restored, Trace


@dataclass(frozen=True, slots=True)
class Objection:
    """A broken rule, and the line and the time of the event that shows it."""

    failure: Failure
    line: int
    at_ns: int


class Judge:
    """Listens to a trace. The oracles of messages stop at their first objection, since they rest on each other.

    Args:
        commands: Below a service, the ``repr`` of all that Start was given. Anything else on applyCh is a matter
            between Raft and its service, such as a snapshot of 2020, or a command whose map the service has changed.

    Attributes:
        wrong_apply: The first command or snapshot that a service must not get.
        wrong_indexes: All indexes that a service has missed, got again, or got with another command.
    """

    def __init__(
        self, trace: Trace, servers: int, *, checks_order: bool, commands: Container[str] | None = None
    ) -> None:
        self._trace = trace
        self._judged = Trace()  # remarks of the oracles stay out of the run's trace
        # With a clerk in the test, the oracles get only the messages of Raft.
        test = Test(
            id="",
            part="",
            title="",
            suite="",
            line=0,
            servers=servers,
            clerks=1,
            judged_by="safety",
            steps=(),
        )
        self._oracles = OracleRunner(test, self._judged, USUAL_MODE, Quorum.of_size(servers))
        self._applies = AppliedInOrder(checks_order=checks_order)
        self._wrong_message: Objection | None = None
        self.wrong_apply: Objection | None = None
        self.wrong_indexes: dict[int, Objection] = {}
        self._commands = commands
        self._at_unknown_index: set[int] = set()
        trace.subscribe(self._take_message)
        trace.subscribe(self._take_apply, *self._applies.reads)

    @property
    def not_judged(self) -> tuple[NotJudged, ...]:
        """What the oracles could not judge."""
        return self._oracles.not_judged

    @property
    def wrong_message(self) -> Objection | None:
        """The objection of the oracles of messages. If some messages cannot be read, those may justify what it saw."""
        return None if self._oracles.has_unreadable_messages else self._wrong_message

    def _take_message(self, event: Event) -> None:
        if not self._is_private(event):
            self._wrong_message = self._wrong_message or self._ask(self._judged.announce, event)

    def _take_apply(self, event: Event) -> None:
        if type(event) is Applied and self._is_private(event):
            self._at_unknown_index.add(event.server)
            return
        if type(event) is Applied and event.server in self._at_unknown_index:
            self._at_unknown_index.remove(event.server)
            self._applies(Restored(event.at_ns, event.server, event.incarnation, event.index - 1))
        if objection := self._ask(self._applies, event):
            self.wrong_apply = self.wrong_apply or objection
            self.wrong_indexes.setdefault(objection.failure.index or 0, objection)
            if type(event) is Applied and objection.failure.variant != "again":  # go on from there
                self._at_unknown_index.add(event.server)

    def _is_private(self, event: Event) -> bool:
        return (
            type(event) is Applied
            and self._commands is not None
            and repr(event.command) not in self._commands
        )

    def _ask(self, check: Callable[[Event], None], event: Event) -> Objection | None:
        try:
            check(event)
        except RunFailed as error:
            return Objection(error.failure, self._trace.lines, event.at_ns)
        return None
