"""Thesis §6.4: which step of a read that bypasses the log was left out."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from raftkit.explain.cause import (
    Absence,
    Cause,
    FailureContext,
    Suspect,
    at,
    listed_servers,
    no_request,
    who,
)
from raftkit.explain.history import RunHistory
from raftkit.model import MS, PPM, Configuration, seconds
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
    RpcReplied,
    ServerCreated,
    TransferAsked,
)
from raftkit.trace.calls import Call
from raftkit.trace.messages import key_of

SOON_NS = 200 * MS
"""More than a heartbeat takes, and less than an election timeout."""

_ADVICE = {
    "read_at_follower": "let a follower refuse a read, or ask its leader for the index",
    "no_commit_in_term": "let a new leader give out a read's index only after it has committed an entry of its term",
    "read_before_term": "refuse a read unless the server has led the same term since the read began",
    "read_below_commit": "give a read at least the commit_index that the leader had when the read began",
    "refusal_counted": "when a reply has a term above current_term, step down and refuse the waiting reads",
    "old_answers": "count for a read only the replies to requests that were sent after it began",
    "too_few_answers": "allow a read only after a majority of the voters has answered a heartbeat",
    "no_round": "for each read, send heartbeats and wait until a majority has answered them",
}
"""By the cause's name. A lease has none: the trace does not show which of several events has made it wrong."""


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
        return _members(self.history, self.ended.server)

    def is_majority(self, answered: set[int]) -> bool:
        return self.members.is_majority({self.ended.server, *answered})

    def is_before(self, event: Event | None) -> bool:
        return event is not None and self.history.line(event) < self.history.line(self.began)

    def lacks_own_commit(self, sent: list[Call], moment: Event) -> bool:
        """Whether no majority had acknowledged an entry of the term in which a leader has sent these requests."""
        line, inherited, leader = self.history.line, sent[0].prev_index, sent[0].source
        having = (call for call in sent if call.is_accepted and (call.last_index or 0) > (inherited or 0))
        answered = {call.target for call in having if call.answer and line(call.answer) < line(moment)}
        return inherited is not None and not _members(self.history, leader).is_majority({leader, *answered})

    def cause(self, name: str, text: str, *proofs: Event, absent: Absence | None = None) -> Cause:
        return Cause(
            name,
            (self.ended.server,),
            f"{who(self.ended)}: it allowed a read at index {self.ended.index} {text}. The read needed "
            f"at least index {self.missed.index}",
            _ADVICE.get(name, ""),
            self.ended,
            [self.began, self.missed, *proofs],
            [absent] if absent else [],
            LEASE if name.startswith("lease") else None,
        )


def _members(history: RunHistory, server: int) -> Configuration:
    """The configuration that a server has reported last."""
    said = history.latest(MembersRead, server)
    return said.members if said else Configuration(history.quorum.members)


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
    """The follower is named if it asked nobody, and the server that it asked if that gave the index. Else none is."""
    history, server = read.history, read.ended.server
    leader = next((call for call in leading if call.term == read.term), None)
    if leader is None:
        return
    text = f"as a follower of S{leader.source} in term {read.term}"
    yield read.cause(
        "read_at_follower",
        f"{text}, and had sent no request since the read began at {at(read.began)}",
        leader.request,
        absent=no_request(history, server, lambda _: True, read.began, read.ended),
    )
    for call in history.calls:
        is_question = call.source == server and call.kind is None and not read.is_before(call.request)
        reply = call.original.reply if is_question and call.answer and call.original else None
        if reply is None or not _has_index(reply, read.ended.index):
            continue
        name, told = "forwarded_read", f"{text}. S{call.target} had given it this index at {at(reply)}"
        own = [each for each in leading if each.source == call.target and each.request.at_ns <= reply.at_ns]
        if own and read.lacks_own_commit([each for each in own if each.term == own[-1].term], reply):
            name = "no_commit_in_term"
            told += f", when no majority had acknowledged an entry of its term {own[-1].term}"
        cause = read.cause(name, told, read.ended)
        yield replace(cause, servers=(call.target, server), step=reply)
    yield replace(read.cause("forwarded_read", text, leader.request, read.ended), servers=(), step=None)


def _has_index(reply: RpcReplied, index: int | None) -> bool:
    """Whether a reply is this number, or has it in a field other than its term: ``{"term": 3, "index": 7}``."""
    fields = reply.reply if type(reply.reply) is dict else {"": reply.reply}
    term = key_of(fields, "term")
    return any(type(value) is int and value == index for key, value in fields.items() if key != term)


def _at_leader(read: _StaleRead) -> Iterator[Cause]:
    first = read.sent[0]
    if read.history.line(first.request) > read.history.line(read.began):
        text = f"as leader of term {read.term}, which it did not lead yet when the read began at {at(read.began)}"
        yield read.cause("read_before_term", text, first.request)
    if read.lacks_own_commit(read.sent, read.began):
        text = (
            f"as the new leader of term {read.term}. When the read began at {at(read.began)}, no majority had "
            "acknowledged an entry of that term, so it could not know what was committed"
        )
        yield read.cause("no_commit_in_term", text, first.request)
    yield read.cause("read_below_commit", f"as leader of term {read.term}; no later leader had sent anything")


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
        yield read.cause("refusal_counted", text, successor.request, *_answers([refusal]))
    if old and read.is_majority({*fresh, *old}):
        latest = max(old.values(), key=lambda call: call.request.at_ns)
        text = (
            f"{deposed}. The answers from {listed_servers(old)} arrived during the read, but their requests were "
            f"sent before it, at {at(latest.request)} or earlier"
        )
        yield read.cause("old_answers", text, successor.request, *_answers(old.values()))
    if answers and not read.is_majority({*fresh, *old}):
        text = (
            f"{deposed}. Only {listed_servers({*fresh, *old})} had answered {since}; with S{read.ended.server} "
            f"itself, that is no majority of {read.members}"
        )
        proofs = _answers((old | fresh).values())
        yield read.cause("too_few_answers", text, successor.request, *proofs)
    yield read.cause(
        "no_round",
        f"{deposed}. No answer or request had reached S{read.ended.server} {since}",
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
        return read.cause("lease", f"{deposed}. No majority had answered S{server} in that term")
    assert last.answer is not None
    suspects: dict[str, Suspect] = {}
    if transfer := history.latest(TransferAsked, server, after=read.sent[0].request):
        suspects["transfer"] = Suspect(transfer, f"At {at(transfer)}, it was asked for a transfer")
    for voter in sorted(answered):
        restart = history.restart(voter, last.request, successor.request)
        if restart and successor.request.at_ns - restart.at_ns < SOON_NS:
            fact = f"S{voter} had answered, and restarted at {at(restart)}"
            suspects["restart"] = Suspect(restart, fact)
    answer, request = max(
        ((call.answer, call.request) for call in read.sent if call.answer), key=lambda each: each[0].at_ns
    )
    if answer.at_ns - request.at_ns > SOON_NS:
        fact = f"The latest answer arrived at {at(answer)}, for a request of {at(request)}"
        suspects["late_answer"] = Suspect(answer, fact)
    over = {event.fault for event in history.all(FaultEnded) if event.at_ns < last.request.at_ns}
    for fault in (event for event in history.all(FaultBegan) if event.fault not in over):
        if fault.kind == "freeze" and server in fault.servers:
            fact = f"S{server} was paused at {at(fault)}"
            suspects["pause"] = Suspect(fault, fact)
        elif fault.kind == "clock":
            fact = f"Clocks were wrong, but their drift was within the declared {drift_ppm / PPM * 100:g}%"
            suspects["drift"] = Suspect(fault, fact)
    facts = [f"The last request that a majority answered was sent at {at(last.request)}"]
    return read.cause(
        "_".join(["lease", *suspects]),
        ". ".join([deposed, *facts, *(each.text for each in suspects.values())]),
        successor.request,
        last.answer,
        *(each.event for each in suspects.values()),
    )


def index_of_entry(context: FailureContext) -> Iterator[Cause]:
    """The index of a read is beyond all commands, and is the commit index in messages."""
    history, index = context.history, context.failure.index
    highest = max((event.index for event in history.starts), default=0)
    calls = (call for call in reversed(history.calls) if call.is_append and call.leader_commit == index)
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
        first_new = (sent[0].prev_index or 0) + 1
        yield Cause(
            "no_entry_in_term",
            (server,),
            f"S{server} has led term {term} since {at(sent[0].request)}, and has sent no new entry in that term",
            "let a new leader append an empty entry at once, since a read needs a commit in its term",
            _open_read(history, server),
            proofs=[sent[0].request],
            absences=[no_request(history, server, lambda call: call.carries(first_new), sent[0].request)],
        )


def open_read(context: FailureContext) -> Iterator[Cause]:
    """What was seen: a read has not returned, and which servers have answered since it began."""
    history, server = context.history, context.failure.servers[0]
    if (began := _open_read(history, server)) is None:
        return
    later = [call for call in history.calls if call.source == server and call.request.at_ns >= began.at_ns]
    answers = {call.target: call.answer for call in reversed(later) if call.is_append and call.answer}
    text = f"{who(began)}: a read began, and has not returned after {seconds(history.end_ns - began.at_ns)}. "
    text += f"{listed_servers(answers) if answers else 'No server'} answered AppendEntries that it sent since"
    before = max((shown.term for shown in history.terms[server] if shown.by.at_ns <= began.at_ns), default=0)
    if newer := next((shown for shown in history.terms[server] if shown.term > before), None):
        text += f". At {at(newer.by)}, it was in the later term {newer.term}"
    yield Cause(
        "read_never_ends", (server,), text, "", began, [*answers.values(), *([newer.by] if newer else [])]
    )


def _open_read(history: RunHistory, server: int) -> ReadBegan | None:
    """The last read that a server has begun since its start, and has not ended."""
    ended = {event.read for event in history.all(ReadEnded)}
    own = reversed(history.of(server, history.latest(ServerCreated, server)))
    return next((each for each in own if type(each) is ReadBegan and each.read not in ended), None)


def _answers(calls: Iterable[Call]) -> list[Event]:
    return [call.answer for call in calls if call.answer]
