"""The calls of clerks, each with its requests and with what Raft did with its command.

Commands are the user's own structures. A write is found in them by its value, which no other call has. A read has no
such value, so only its requests and their answers are known. In a lab's own test, values repeat; there each
``started`` names its call.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

from raftkit.explain.cause import at
from raftkit.explain.value_text import format_value
from raftkit.linearizability import excerpt
from raftkit.model import SECOND, ExplanationStep
from raftkit.support.text import listed, pluralize, shorten
from raftkit.trace import (
    Applied,
    Event,
    OperationCalled,
    OperationReturned,
    Restored,
    RpcAnswered,
    RpcDelivered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotApplied,
    Started,
)
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import SERVICE_PREFIX

KEY_CALLS = ("get", "put", "append")
CONTROLLER_CALLS = ("InitConfig", "InitController", "ChangeConfigTo")
LONG_NS = SECOND
"""What has not changed for so long before the end is stuck. The second run of a hang goes on for twice as long."""
LONGEST_VALUE = 60
VALUE_IN_REPLY = 30
"""Characters of a wrong value in a reply, whose other fields need room, too."""
MOST_LISTED = 4
"""Indexes in a sentence, and attempts in a story."""


@dataclass(slots=True, eq=False)
class ClerkRequest:
    """An RPC of a clerk."""

    sent: RpcSent
    delivery: RpcDelivered | None = None
    reply: RpcReplied | None = None
    end: RpcAnswered | RpcFailed | None = None

    @property
    def server(self) -> int:
        return self.sent.target

    @property
    def method(self) -> str:
        return self.sent.method.removeprefix(SERVICE_PREFIX)

    @property
    def answer(self) -> RpcReplied | None:
        """The reply, if the clerk got it."""
        return self.reply if type(self.end) is RpcAnswered else None


@dataclass(eq=False)
class ClerkOperation:
    """A call of a clerk, and the requests that the clerk sent during it.

    Attributes:
        lookups: In a sharded service, the requests without the call's key: they ask which group has that key.
        wrong_at: Where the value that it has read is wrong, once that is known. A long value is shown there.
    """

    history: RunHistory
    called: OperationCalled
    returned: OperationReturned | None = None
    requests: list[ClerkRequest] = field(default_factory=list)
    lookups: list[ClerkRequest] = field(default_factory=list)
    wrong_at: int | None = None

    def __str__(self) -> str:
        return f"{self.clerk}'s {self.call}"

    @property
    def clerk(self) -> str:
        return f"C{self.called.client}"

    @property
    def call(self) -> str:
        """``append(k, 'x')``; with the version, if the data model has one."""
        called = self.called
        arguments = (
            called.key,
            value_text(called.value) if called.kind in ("put", "append") else "",
            called.expected and f"version {called.expected}",
        )
        return f"{called.kind}({', '.join(filter(None, arguments))})"

    @property
    def value_read(self) -> str:
        """What a Get has returned; empty for any other call."""
        result = self.returned.result if self.returned and self.called.kind == "get" else ""
        return str(result[0] if isinstance(result, list) else result)

    @property
    def last_answer(self) -> RpcReplied | None:
        """The last reply that reached the clerk during the call."""
        end = self.history.line(self.returned) if self.returned else len(self.history.events)
        got = [
            each for each in self.requests if each.answer and each.end and self.history.line(each.end) < end
        ]
        return max(got, key=lambda each: self.history.line(each.end or each.sent)).answer if got else None

    @cached_property
    def current_tries(self) -> list[ClerkRequest]:
        """What the clerk of an open call was sending at the end. Lookups count only if it sent nothing else."""
        if self.returned:
            return []
        for requests in (self.requests, self.lookups):
            if recent := [
                each for each in requests if not each.end or self.history.is_recent(each.end, LONG_NS)
            ]:
                return recent
        return sorted([*self.requests, *self.lookups], key=lambda each: each.sent.call)[-1:]

    @cached_property
    def waiting_request(self) -> ClerkRequest | None:
        """The first request whose handler has run for long, on a server that has not crashed since."""
        for request in self.current_tries:
            delivery = request.delivery
            if not delivery or request.reply or request.end or self.history.is_recent(delivery, LONG_NS):
                continue
            if not self.history.latest(ServerCrashed, request.server, after=delivery):
                return request
        return None

    def is_own(self, request: ClerkRequest) -> bool:
        """Whether a request is the call itself, and not a lookup or one step of a controller's work."""
        return self.called.kind not in CONTROLLER_CALLS and request not in self.lookups

    def add(self, request: ClerkRequest) -> None:
        """Note a request of its clerk. In a sharded service, one without the call's key is a lookup."""
        is_sharded = self.called.kind in KEY_CALLS and bool(self.history.group_of(0))
        is_lookup = is_sharded and repr(self.called.key) not in str(request.sent.args)
        (self.lookups if is_lookup else self.requests).append(request)

    def count_in(self, text: str) -> int:
        """Return how often a text has the value of this write."""
        value = self.called.value.rstrip("-")  # the trace may have cut the padding
        return text.count(value) if value else 0

    @cached_property
    def starts(self) -> list[Started]:
        """Where leaders accepted its command."""
        history, controllers = self.history, {each.server for each in self.lookups}
        if history.names_operations:
            own = [each for each in history.starts if each.operation == self.called.operation]
        else:
            own = [each for each in history.starts if self._is_in(each)]
        return [each for each in own if each.server not in controllers]

    @cached_property
    def deliveries(self) -> list[Applied]:
        """For each index of a group that has its command: the first time that a service got it."""
        if self.history.names_operations or self.history.group_of(0):
            taken = ((start, self.history.applied_for(start)) for start in self.starts)
            same = {id(each): each for start, each in taken if each and each.command == start.command}
            return sorted(same.values(), key=self.history.line)
        return [each for _, each in sorted(self.history.first_applied.items()) if self._is_in(each)]

    @cached_property
    def commits(self) -> dict[int, Applied]:
        """The deliveries by their indexes."""
        return {each.index: each for each in self.deliveries}

    def _is_in(self, event: Started | Applied) -> bool:
        """Whether a command has this write's value, and is not older than the call."""
        return event.at_ns >= self.called.at_ns and bool(self.count_in(str(event.command)))

    @property
    def commits_text(self) -> str:
        """``indexes 4 and 7``; with several groups, ``index 4 of server-100 and index 2 of server-101``."""
        groups: dict[str, list[int]] = {}
        for each in self.deliveries:
            groups.setdefault(self.history.group_of(each.server), []).append(each.index)
        texts = [indexes_text(indexes) + f" of {name}" * bool(name) for name, indexes in groups.items()]
        return listed(texts or [indexes_text([])])

    def sent_text(self, requests: Sequence[ClerkRequest]) -> str:
        """What these requests are, and where they went. A controller's call consists of several kinds of them."""
        titles = dict.fromkeys(each.method for each in requests)
        return f"{self.call if self.is_own(requests[0]) else listed(titles)} {targets_text(requests)}"

    def ended_before(self, event: Event) -> bool:
        """Whether it had returned before an event."""
        return self.returned is not None and self.history.line(self.returned) < self.history.line(event)

    def summary(self) -> ExplanationStep:
        """Say in one sentence to whom it was sent, and where it was started and committed."""
        if not self.requests:  # the tests of rsm call the server itself
            text = f"{self} was called at {at(self.called)}"
        elif (sent := self.sent_text(self.requests)).startswith(self.call):
            text = f"{self} was sent {targets_text(self.requests)}"
        else:
            return ExplanationStep(text=f"{self} sent {sent}")
        if self.starts or self.commits:
            text += f"; started at {indexes_text([each.index for each in self.starts])}"
            text += f"; committed at {self.commits_text}"
        return ExplanationStep(text=text)

    def story(self) -> list[ExplanationStep]:
        """Tell its call, the attempts that reached a log, their commits, its last answer and its return."""
        moments: list[tuple[Event, str]] = [(self.called, f"{self.clerk} called {self.call}")]
        for start in first_and_last(self.starts):
            moments += self._attempt_moments(start)
        for applied in first_and_last(self.deliveries):
            text = f"index {applied.index} is committed: Raft gave it to S{applied.server}'s service"
            moments.append((applied, text))
        moments += self._last_moments()
        by_line = {self.history.line(event): (event, text) for event, text in moments}
        return [
            ExplanationStep(text=text, at_ns=event.at_ns, line=line, is_about_message=hasattr(event, "call"))
            for line, (event, text) in sorted(by_line.items())
        ]

    def _attempt_moments(self, start: Started) -> Iterator[tuple[Event, str]]:
        """Tell that a leader accepted its command, whether that lost its index, and what became of the request."""
        history = self.history
        group = f" of {name}" if (name := history.group_of(start.server)) else ""
        yield start, f"S{start.server}{group} started it at index {start.index}, term {start.term}"
        applied = history.applied_for(start)
        if applied and applied not in self.deliveries:
            yield applied, f"S{applied.server} got another command at index {start.index}"
        request = self._request_of(start)
        if request is None or request.delivery is None:
            return
        if self._came_too_late(request):
            yield request.delivery, self.arrival_text(request)
        elif request.reply:
            yield request.reply, self._moment_of_reply(request)

    def _last_moments(self) -> Iterator[tuple[Event, str]]:
        """Tell the last answer that the clerk got; then its return, or else the request that is still unanswered."""
        last_answer = self.last_answer
        for request in self.requests:
            if request.reply and request.reply is last_answer:
                yield request.reply, self._moment_of_reply(request)
        if self.returned:
            yield (
                self.returned,
                f"{self} returned {result_text(self.returned.result, self.wrong_at)}".rstrip(),
            )
        elif self.requests and (last := self.requests[-1]).delivery and not last.reply:
            yield last.delivery, f"{self.clerk} → S{last.server}  its last request arrived, and has no reply"

    def _came_too_late(self, request: ClerkRequest) -> bool:
        """Whether a request arrived after the clerk had given up on it."""
        return bool(
            request.end and request.delivery and self.history.is_before(request.end, request.delivery)
        )

    def arrival_text(self, request: ClerkRequest) -> str:
        """Say that one of its requests has arrived, and whether the clerk still waited for it."""
        text = f"{self.clerk} → S{request.server}  {self.call} arrived"
        if self._came_too_late(request):
            text += f" late: it was sent at {at(request.sent)}, and the clerk had given up on it"
        return text

    def _request_of(self, start: Started) -> ClerkRequest | None:
        """The last request that had arrived at the server."""
        line = self.history.line
        arrived = {
            line(each.delivery): each
            for each in self.requests
            if each.delivery and each.server == start.server
        }
        return arrived.get(max((each for each in arrived if each < line(start)), default=0))

    def reply_text(self, reply: object) -> str:
        """Word a reply. If it carries the wrong value that the call has read, that is cut where it is wrong."""
        if type(reply) is dict and self.wrong_at is not None:
            short = excerpt(self.value_read, VALUE_IN_REPLY, self.wrong_at)
            reply = {name: short if self._is_value_read(part) else part for name, part in reply.items()}
        return value_text(reply)

    def _is_value_read(self, part: object) -> bool:
        """Whether a field of a reply is that value. The trace has only the start of a long field."""
        return (
            type(part) is str and len(part) > VALUE_IN_REPLY and self.value_read.startswith(part.rstrip("…"))
        )

    def _moment_of_reply(self, request: ClerkRequest) -> str:
        assert request.reply is not None
        lost = "; the clerk never got this reply" if type(request.end) is RpcFailed else ""
        return f"S{request.server} → {self.clerk}  answered {self.reply_text(request.reply.reply)}{lost}"


def operations_of(history: RunHistory) -> dict[int, ClerkOperation]:
    """Return the calls of the clerks by their numbers. A clerk makes one call at a time."""
    operations: dict[int, ClerkOperation] = {}
    current: dict[int, ClerkOperation] = {}  # by the clerk's machine, which is numbered after the servers
    requests: dict[int, ClerkRequest] = {}
    for event in history.events:
        request = requests.get(getattr(event, "call", -1))
        match event:
            case OperationCalled():
                operations[event.operation] = current[history.size + event.client] = ClerkOperation(
                    history, event
                )
            case OperationReturned():
                operations[event.operation].returned = event
                current.pop(history.size + event.client, None)
            case RpcSent() if event.source in current:
                requests[event.call] = ClerkRequest(event)
                current[event.source].add(requests[event.call])
            case RpcDelivered() if request and not request.delivery:
                request.delivery = event
            case RpcReplied() if request and not request.reply:
                request.reply = event
            case RpcAnswered() | RpcFailed() if request:
                request.end = event
    return operations


def reached(history: RunHistory, server: int, before: Event | None = None) -> int | None:
    """Return the last index that a server's service had got; None if it began with a snapshot of an unknown index."""
    for event in reversed(history.of(server, before=before)):
        if isinstance(event, Applied | SnapshotApplied | Restored):
            return event.index
        if type(event) is ServerCreated:
            return None if event.snapshot_bytes else 0
    return 0


def first_and_last(events: Sequence[Any]) -> list[Any]:
    """Return at most ``MOST_LISTED`` of many."""
    return list(events) if len(events) <= MOST_LISTED else [*events[: MOST_LISTED - 1], events[-1]]


def targets_text(requests: Sequence[ClerkRequest]) -> str:
    """``to S1`` or ``3 times: 2 to S0 and 1 to S2``."""
    counts = Counter(each.server for each in requests)
    if len(counts) < 2:
        times = f"{pluralize(len(requests), 'time')} " if len(requests) > 1 else ""
        return f"{times}to S{requests[0].server}" if requests else "to no server"
    return f"{pluralize(len(requests), 'time')}: " + listed(
        f"{counts[each]} to S{each}" for each in sorted(counts)
    )


def indexes_text(indexes: Sequence[int]) -> str:
    """``index 4``, ``indexes 4 and 7``, or ``12 indexes from 4 to 40``."""
    indexes = sorted(set(indexes))
    if len(indexes) > MOST_LISTED:
        return f"{len(indexes)} indexes from {indexes[0]} to {indexes[-1]}"
    return f"index{'es' * (len(indexes) > 1)} {listed(map(str, indexes))}" if indexes else "no index"


def result_text(result: object, place: int | None = None) -> str:
    """What a call has returned."""
    match result:
        case [value, version, error]:
            return f"{value_text(value, place)}, version {version}" if error == "OK" else value_text(error)
    return "" if result is None else value_text(result, place)


def value_text(value: object, place: int | None = None) -> str:
    """A reply or a result. Of a long text a place is shown; or else the end, because appends make it grow there."""
    if type(value) is str:
        return repr(excerpt(value, LONGEST_VALUE, place))
    return shorten(format_value(value), LONGEST_VALUE)
