"""Thesis §6.4: which step of a read that bypasses the log was left out."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from raftkit.explain.cause import (
    Absence,
    Cause,
    FailureContext,
    Suspect,
    at,
    each_of,
    listed_servers,
    no_request,
    who,
)
from raftkit.explain.history import Call, RunHistory
from raftkit.model import MS, PPM, Configuration
from raftkit.model.paper_rules import LEASE
from raftkit.trace import (
    Applied,
    Event,
    FaultBegan,
    FaultEnded,
    MembersRead,
    PartsDeclared,
    ReadBegan,
    ReadEnded,
    RpcAnswered,
    RpcDelivered,
    TransferAsked,
)

OWN_COMMIT = (
    "let a read wait until the leader has committed an entry of its own term, and note the index after that"
)
NEW_ROUND = "count only answers to requests that were sent after the read arrived"
FROM_REQUEST = "begin a lease when the request is sent, not when its answer arrives"
WITHIN_TIMEOUT = (
    "end a lease before the shortest election timeout, and let followers ignore candidates that long"
)
SOON_NS = 200 * MS
"""More than a heartbeat takes, and less than an election timeout."""


@dataclass(frozen=True, slots=True)
class _StaleRead:
    """A read, and the command that it misses.

    Attributes:
        term: The latest term that the server had shown when it answered.
        sent: Its requests as leader of that term; none if it does not lead.
    """

    history: RunHistory
    began: ReadBegan
    ended: ReadEnded
    missed: Applied
    term: int
    sent: list[Call]

    @property
    def members(self) -> Configuration:
        """The configuration that the server has reported last."""
        said = self.history.latest(MembersRead, self.ended.server)
        return said.members if said else Configuration(self.history.quorum.members)

    def is_majority(self, answered: set[int]) -> bool:
        return self.members.is_majority({self.ended.server, *answered})

    def is_before(self, event: Event | None) -> bool:
        return event is not None and self.history.line(event) < self.history.line(self.began)

    def cause(
        self, name: str, text: str, advice: str, *proofs: Event, absent: Absence | None = None
    ) -> Cause:
        return Cause(
            name,
            (self.ended.server,),
            f"{who(self.ended)}: it allowed a read at index {self.ended.index} {text}",
            advice,
            self.ended,
            [self.began, self.missed, *proofs],
            [absent] if absent else [],
            LEASE if name.startswith("lease") else None,
        )


def stale_read(context: FailureContext) -> Iterator[Cause]:
    """A server allowed a read as a follower, as a deposed leader, or as a leader with an old commit index."""
    history, ended = context.history, context.last
    missed = next((event for event in history.all(Applied) if event.index == context.failure.index), None)
    if type(ended) is not ReadEnded or missed is None:
        return
    began = next(event for event in history.all(ReadBegan) if event.read == ended.read)
    term = max((shown.term for shown in history.terms[ended.server]), default=0)
    leading = [call for call in history.calls if call.is_append and call.term is not None]
    sent = [call for call in leading if (call.source, call.term) == (ended.server, term)]
    read = _StaleRead(history, began, ended, missed, term, sent)
    successor = next((call for call in leading if (call.term or 0) > term), None)
    if not sent:
        yield from _at_follower(read, leading)
    elif successor is not None and read.is_before(successor.request):
        yield from _at_old_leader(read, successor)
    else:
        yield from _at_leader(read)


def _at_follower(read: _StaleRead, leading: list[Call]) -> Iterator[Cause]:
    server = read.ended.server
    if leader := next((call for call in leading if call.term == read.term), None):
        text = f"as a follower of S{leader.source} in term {read.term}"
        yield read.cause(
            "read_at_follower",
            f"{text}, and had sent no request since the read began at {at(read.began)}",
            "a server that does not lead must refuse a read, or ask the leader for the index",
            leader.request,
            absent=no_request(read.history, server, lambda _: True, read.began, read.ended),
        )
        advice = "use only an index that the leader has confirmed after this read arrived"
        yield read.cause("forwarded_read", text, advice, leader.request)


def _at_leader(read: _StaleRead) -> Iterator[Cause]:
    first = read.sent[0]
    if read.history.line(first.request) > read.history.line(read.began):
        text = f"as leader of term {read.term}, which it did not lead yet when the read began at {at(read.began)}"
        advice = each_of("refuse the waiting reads when a leader steps down", OWN_COMMIT)
        yield read.cause("read_before_term", text, advice, first.request)
    inherited = first.prev
    acknowledged = {
        call.target
        for call in read.sent
        if call.accepted and read.is_before(call.answer) and (call.last or 0) > (inherited or 0)
    }
    if inherited is not None and not read.is_majority(acknowledged):
        text = (
            f"as the new leader of term {read.term}. When the read began at {at(read.began)}, no majority had "
            "acknowledged an entry of that term, so it could not know what was committed"
        )
        yield read.cause("no_commit_in_term", text, OWN_COMMIT, first.request)
    text = f"as leader of term {read.term}; no later leader had sent anything"
    advice = "return the commit index of a moment after the read arrived; last_applied may be lower"
    yield read.cause("read_below_commit", text, advice)


def _at_old_leader(read: _StaleRead, successor: Call) -> Iterator[Cause]:
    deposed = (
        f"although its term {read.term} was over: S{successor.source} had led term {successor.term} since "
        f"{at(successor.request)}"
    )
    answers = [call for call in read.sent if call.answer and not read.is_before(call.answer)]
    fresh = {call.target: call for call in answers if not read.is_before(call.request)}
    old = {call.target: call for call in answers if call.target not in fresh}
    since = f"since the read began at {at(read.began)}"
    drift_ppm = next((event.parts.lease_drift_ppm for event in read.history.all(PartsDeclared)), None)
    if drift_ppm is not None and not answers:
        yield _by_lease(read, successor, deposed, drift_ppm)
    if refusal := next((call for call in answers if call.original and call.original.is_outdated), None):
        text = f"{deposed}. At {at(refusal.answer or read.ended)}, S{refusal.target} had answered with a later term"
        advice = "step down at an answer with a later term, and refuse the reads that wait"
        yield read.cause("refusal_counted", text, advice, successor.request, *_answers([refusal]))
    if old and read.is_majority({*fresh, *old}):
        latest = max(old.values(), key=lambda call: call.request.at_ns)
        text = (
            f"{deposed}. The answers from {listed_servers(old)} arrived during the read, but their requests were "
            f"sent before it, at {at(latest.request)} or earlier"
        )
        advice = NEW_ROUND if drift_ppm is None else each_of(NEW_ROUND, FROM_REQUEST)
        yield read.cause("old_answers", text, advice, successor.request, *_answers(old.values()))
    if answers and not read.is_majority({*fresh, *old}):
        text = (
            f"{deposed}. Only {listed_servers({*fresh, *old})} had answered {since}; with S{read.ended.server} "
            f"itself, that is no majority of {read.members}"
        )
        advice = each_of("count each voter once, and no learner", "wait for more than half of the voters")
        proofs = _answers((old | fresh).values())
        yield read.cause("too_few_answers", text, advice, successor.request, *proofs)
    yield read.cause(
        "no_round",
        f"{deposed}. No answer or request had reached S{read.ended.server} {since}",
        "for each read, wait until a majority has answered new heartbeats; a periodic check is not enough",
        successor.request,
        absent=Absence(
            read.ended.server,
            lambda event: type(event) in (RpcAnswered, RpcDelivered),
            read.began,
            read.ended,
        ),
    )


def _by_lease(read: _StaleRead, successor: Call, deposed: str, drift_ppm: int) -> Cause:
    """Say on which heartbeat a lease could rest, and name each event of the run that may have cut it short."""
    history, server = read.history, read.ended.server
    answered: set[int] = set()
    for last in reversed(read.sent):
        if last.answer and last.original and not last.original.is_outdated:
            answered.add(last.target)
            if read.is_majority(answered):
                break
    else:
        return read.cause("lease", f"{deposed}. No majority had answered S{server} in that term", NEW_ROUND)
    assert last.answer is not None
    suspects: dict[str, Suspect] = {}
    if transfer := history.latest(TransferAsked, server, after=read.sent[0].request):
        advice = (
            "after a TimeoutNow, use no lease for the rest of the term: the message may arrive at any time"
        )
        suspects["transfer"] = Suspect(transfer, f"At {at(transfer)}, it was asked for a transfer", advice)
    for voter in sorted(answered):
        restart = history.restart(voter, last.request, successor.request)
        if restart and successor.request.at_ns - restart.at_ns < SOON_NS:
            fact = f"S{voter} had answered, and restarted at {at(restart)}"
            advice = "after a restart, ignore candidates for the shortest election timeout"
            suspects["restart"] = Suspect(restart, fact, advice)
    answer, request = max(
        ((call.answer, call.request) for call in read.sent if call.answer), key=lambda each: each[0].at_ns
    )
    if answer.at_ns - request.at_ns > SOON_NS:
        fact = f"The latest answer arrived at {at(answer)}, for a request of {at(request)}"
        suspects["late_answer"] = Suspect(answer, fact, FROM_REQUEST)
    over = {event.fault for event in history.all(FaultEnded) if event.at_ns < last.request.at_ns}
    for fault in (event for event in history.all(FaultBegan) if event.fault not in over):
        if fault.kind == "freeze" and server in fault.servers:
            fact = f"S{server} was paused at {at(fault)}"
            suspects["pause"] = Suspect(
                fault, fact, "compare the lease with a clock at each read; count no ticks"
            )
        elif fault.kind == "clock":
            fact = f"Clocks were wrong, but their drift was within the declared {drift_ppm / PPM * 100:g}%"
            advice = (
                "use the monotonic clock, and shorten the lease for a slow leader and for a fast follower"
            )
            suspects["drift"] = Suspect(fault, fact, advice)
    facts = [f"The last request that a majority answered was sent at {at(last.request)}"]
    return read.cause(
        "_".join(["lease", *suspects]),
        ". ".join([deposed, *facts, *(each.text for each in suspects.values())]),
        each_of(*(each.advice for each in suspects.values()), "" if transfer else WITHIN_TIMEOUT),
        successor.request,
        last.answer,
        *(each.event for each in suspects.values()),
    )


def index_of_entry(context: FailureContext) -> Iterator[Cause]:
    """The index of a read is beyond all commands, and is the commit index in messages."""
    history, index = context.history, context.failure.index
    highest = max((event.index for event in history.starts), default=0)
    calls = (call for call in reversed(history.calls) if call.is_append and call.number("commit") == index)
    if index is not None and index > highest and (call := next(calls, None)):
        yield Cause(
            "index_of_entry",
            context.failure.servers,
            f"S{context.failure.servers[0]} returned {index}, which is the leader_commit of its group at "
            f"{at(call.request)}; but start() has given no command a higher index than {highest}",
            proofs=[call.request],
        )


def no_entry_in_term(context: FailureContext) -> Iterator[Cause]:
    """A leader that serves no read has not begun its term with an entry."""
    history, server = context.history, context.failure.servers[0]
    term = max((shown.term for shown in history.terms[server]), default=0)
    sent = [call for call in history.calls if call.is_append and (call.source, call.term) == (server, term)]
    if context.failure.index is None and sent and sent[0].is_heartbeat:
        first_new = (sent[0].prev or 0) + 1
        yield Cause(
            "no_entry_in_term",
            (server,),
            f"S{server} has led term {term} since {at(sent[0].request)}, and has sent no new entry in that term",
            "let each leader begin its term with a no-op: reads wait for a commit in the leader's own term",
            proofs=[sent[0].request],
            absences=[no_request(history, server, lambda call: call.carries(first_new), sent[0].request)],
        )


def _answers(calls: Iterable[Call]) -> list[Event]:
    return [call.answer for call in calls if call.answer]
