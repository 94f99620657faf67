"""Dissertation §6.4: which step of a read that bypasses the log was left out.

A leader must have committed an entry of its term. It then notes its commit index as the read's index, and confirms by
a round of heartbeats that it still leads. With a lease it may skip the round for a while after the last one.
"""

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
from raftkit.explain.from_trace._calls import acknowledges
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
    RpcReplied,
    ServerCreated,
    TransferAsked,
)
from raftkit.trace.calls import Call
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import key_of

SOON_NS = 200 * MS
"""More than a heartbeat takes, and less than an election timeout."""

_ADVICE = {
    "read_at_follower": "on a follower, refuse the read, or ask the leader for the read index",
    "no_commit_in_term": (
        "on a new leader, return a read index only after committing an entry from the leader's own term"
    ),
    "read_before_term": "refuse a read unless the server has been the leader of the same term since the read began",
    "read_below_commit": "return a read index no lower than the commit_index that the leader had when the read began",
    "refusal_counted": "when a reply has a term above current_term, step down and refuse the waiting reads",
    "old_answers": "for a read, count only replies to requests that were sent after the read began",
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
    def server(self) -> int:
        return self.ended.server

    @property
    def members(self) -> Configuration:
        return _members(self.history, self.server)

    def is_majority(self, answered: Iterable[int]) -> bool:
        """Whether the reading server and these others are a majority of its voters."""
        return self.members.is_majority({self.server, *answered})

    def began_after(self, event: Event) -> bool:
        """Whether the read began after an event."""
        return self.history.is_before(event, self.began)

    def cause(self, name: str, text: str, *proofs: Event, absent: Absence | None = None) -> Cause:
        """Say that the server allowed this read. ``text`` goes on with the circumstances: ``as leader of term 2``."""
        return Cause(
            name,
            (self.server,),
            f"{who(self.ended)}: it allowed a read at index {self.ended.index} {text}. The read needed "
            f"at least index {self.missed.index}",
            _ADVICE.get(name, ""),
            step=self.ended,
            proofs=[self.began, self.missed, *proofs],
            absences=[absent] if absent else [],
            rule=LEASE if name.startswith("lease") else None,
        )


def _members(history: RunHistory, server: int) -> Configuration:
    """Return the configuration that a server has reported last; all servers if the test does not change members."""
    report = history.latest(MembersRead, server)
    return report.members if report else Configuration(history.quorum.members)


# -- stale reads -------------------------------------------------------------------


def stale_read(context: FailureContext) -> Iterator[Cause]:
    """A read has missed a committed entry. Tell apart whether a follower, a deposed leader or the leader allowed it."""
    history = context.history
    read = _find_stale_read(context)
    if read is None:
        return
    successor = next((call for call in history.appends if (call.term or 0) > read.term), None)
    if not read.sent:
        yield from _at_follower(read)
    elif successor is not None and read.began_after(successor.request):
        yield from _at_old_leader(read, successor)
    else:
        yield from _at_leader(read)


def _find_stale_read(context: FailureContext) -> _StaleRead | None:
    """Collect the read at which the failure showed, the entry that it misses, and its server's term and requests."""
    history, ended, index = context.history, context.last, context.failure.index
    if type(ended) is not ReadEnded or index is None or index not in history.first_applied:
        return None
    began = next(event for event in history.all(ReadBegan) if event.read == ended.read)
    term = history.highest_term(ended.server)
    sent = history.appends_of(ended.server, term)
    return _StaleRead(history, began, ended, history.first_applied[index], term, sent)


def _lacks_own_commit(history: RunHistory, appends: list[Call], moment: Event) -> bool:
    """Whether, at a moment, no majority had acknowledged an entry of the term in which a leader sent these requests.

    Its first request begins at the end of the log that it has inherited, so later indexes are of its own term.
    """
    leader, inherited_index = appends[0].source, appends[0].prev_index
    if inherited_index is None:
        return False
    with_own_entry = (call for call in appends if acknowledges(call, inherited_index + 1))
    holders = {
        call.target for call in with_own_entry if call.answer and history.is_before(call.answer, moment)
    }
    return not _members(history, leader).is_majority({leader, *holders})


def _at_follower(read: _StaleRead) -> Iterator[Cause]:
    """Blame a follower if it asked nobody, and the server that it asked if that gave the index. Else blame none."""
    history = read.history
    leader = next((call for call in history.appends if call.term == read.term), None)
    if leader is None:
        return
    as_follower = f"as a follower of S{leader.source} in term {read.term}"
    yield read.cause(
        "read_at_follower",
        f"{as_follower}, and had sent no request since the read began at {at(read.began)}",
        leader.request,
        absent=no_request(history, read.server, lambda _: True, read.began, read.ended),
    )
    # A follower asks for the index by a method of its own, which is none of the paper's three.
    questions = (call for call in history.sent_by(read.server, after=read.began) if call.kind is None)
    for call in questions:
        if call.answer and call.reply and _has_index(call.reply, read.ended.index):
            yield _forwarded_read(read, as_follower, call.reply)
    yield replace(
        read.cause("forwarded_read", as_follower, leader.request, read.ended), servers=(), step=None
    )


def _has_index(reply: RpcReplied, index: int | None) -> bool:
    """Whether a reply is this number, or has it in a field other than its term: ``{"term": 3, "index": 7}``."""
    fields = reply.reply if type(reply.reply) is dict else {"": reply.reply}
    term_key = key_of(fields, "term")
    return any(type(value) is int and value == index for key, value in fields.items() if key != term_key)


def _forwarded_read(read: _StaleRead, as_follower: str, reply: RpcReplied) -> Cause:
    """Blame the server that gave a follower the read's index. Say so if it had not committed in its own term yet."""
    history, giver = read.history, reply.target
    name, text = "forwarded_read", f"{as_follower}. S{giver} had given it this index at {at(reply)}"
    appends = [call for call in history.sent_by(giver) if call.is_append and call.sent_ns <= reply.at_ns]
    if appends and (term := appends[-1].term) is not None:
        in_last_term = [call for call in appends if call.term == term]
        if _lacks_own_commit(history, in_last_term, reply):
            name = "no_commit_in_term"
            text += f", when no majority had acknowledged an entry of its term {term}"
    return replace(read.cause(name, text, read.ended), servers=(giver, read.server), step=reply)


def _at_leader(read: _StaleRead) -> Iterator[Cause]:
    """The rightful leader gave too low an index: before it led, before its first commit, or for no visible reason."""
    first_request = read.sent[0].request
    if not read.began_after(first_request):
        text = (
            f"as leader of term {read.term}, though it was not yet the leader when the read began at "
            f"{at(read.began)}"
        )
        yield read.cause("read_before_term", text, first_request)
    if _lacks_own_commit(read.history, read.sent, read.began):
        text = (
            f"as the new leader of term {read.term}. When the read began at {at(read.began)}, no majority had "
            "acknowledged an entry of that term, so it could not know what was committed"
        )
        yield read.cause("no_commit_in_term", text, first_request)
    yield read.cause("read_below_commit", f"as leader of term {read.term}; no later leader had sent anything")


def _at_old_leader(read: _StaleRead, successor: Call) -> Iterator[Cause]:
    """Yield how a deposed leader may have convinced itself that it still led, by the answers that it got meanwhile."""
    answered = [call for call in read.sent if call.answer and not read.began_after(call.answer)]
    drift_ppm = next((event.parts.lease_drift_ppm for event in read.history.all(PartsDeclared)), None)
    if answered:
        yield from _miscounted_round(read, successor, answered)
    elif drift_ppm is not None:  # a Raft declares this bound only if it uses a lease
        yield _by_lease(read, successor, drift_ppm)
    yield _no_round_cause(read, successor)


def _miscounted_round(read: _StaleRead, successor: Call, answered: list[Call]) -> Iterator[Cause]:
    """A deposed leader got answers during a read. It counted a refusal, counted old answers, or had too few."""
    refusals = [call for call in answered if call.original and call.original.is_outdated]
    if refusals:
        yield _refusal_counted_cause(read, successor, refusals[0])
    # Only the answer to a request that was sent after the read began shows that it still led then.
    fresh = {call.target: call for call in answered if not read.began_after(call.request)}
    old = {call.target: call for call in answered if call.target not in fresh}
    if not read.is_majority({*fresh, *old}):
        yield _too_few_answers_cause(read, successor, old | fresh)
    elif old:
        yield _old_answers_cause(read, successor, old)


# -- leases (dissertation §6.4.1) --------------------------------------------------


def _by_lease(read: _StaleRead, successor: Call, drift_ppm: int) -> Cause:
    """Say on which heartbeat a lease could rest, and name each event of the run that may have cut it short."""
    deposed = _deposed_text(read, successor)
    basis = _basis_of_lease(read)
    if basis is None:
        return read.cause("lease", f"{deposed}. No majority had answered S{read.server} in that term")
    heartbeat, voters = basis
    assert heartbeat.answer is not None
    suspects = {
        **_early_successor(read, heartbeat, voters, successor),
        **_late_answer(read),
        **_wrong_time(read, heartbeat, drift_ppm),
    }
    basis_text = f"The last request that a majority answered was sent at {at(heartbeat.request)}"
    return read.cause(
        "_".join(["lease", *suspects]),
        ". ".join([deposed, basis_text, *(each.text for each in suspects.values())]),
        successor.request,
        heartbeat.answer,
        *(each.event for each in suspects.values()),
    )


def _basis_of_lease(read: _StaleRead) -> tuple[Call, set[int]] | None:
    """Return the last request from which on a majority has confirmed the leader, with the peers of that majority."""
    voters: set[int] = set()
    for call in reversed(read.sent):
        if call.answer and call.original and not call.original.is_outdated:
            voters.add(call.target)
            if read.is_majority(voters):
                return call, voters
    return None


def _early_successor(
    read: _StaleRead, heartbeat: Call, voters: set[int], successor: Call
) -> dict[str, Suspect]:
    """Return by name what lets another server be elected before a lease is over.

    A lease relies on its voters to ignore candidates for an election timeout. They do not for the target of a
    transfer, and one that restarts may have forgotten that it just heard a leader.
    """
    history, suspects = read.history, {}
    if transfer := history.latest(TransferAsked, read.server, after=read.sent[0].request):
        suspects["transfer"] = Suspect(
            transfer, f"At {at(transfer)}, it was asked to transfer its leadership"
        )
    for voter in sorted(voters):
        restart = history.restart(voter, heartbeat.request, successor.request)
        if restart and successor.sent_ns - restart.at_ns < SOON_NS:
            suspects["restart"] = Suspect(restart, f"S{voter} had answered, and restarted at {at(restart)}")
    return suspects


def _late_answer(read: _StaleRead) -> dict[str, Suspect]:
    """Return the leader's latest answer if it was long under way. A lease runs from the request, not the answer."""
    answers = ((call.answer, call.request) for call in read.sent if call.answer)
    answer, request = max(answers, key=lambda each: each[0].at_ns)
    if answer.at_ns - request.at_ns <= SOON_NS:
        return {}
    text = f"The latest answer arrived at {at(answer)}, for a request sent at {at(request)}"
    return {"late_answer": Suspect(answer, text)}


def _wrong_time(read: _StaleRead, heartbeat: Call, drift_ppm: int) -> dict[str, Suspect]:
    """Return by name the faults since a lease began that make a leader misjudge its age: a pause, and wrong clocks."""
    history, suspects = read.history, {}
    over_before = {event.fault for event in history.all(FaultEnded) if event.at_ns < heartbeat.sent_ns}
    for fault in history.all(FaultBegan):
        if fault.fault in over_before:
            continue
        if fault.kind == "freeze" and read.server in fault.servers:
            suspects["pause"] = Suspect(fault, f"S{read.server} was paused at {at(fault)}")
        elif fault.kind == "clock":
            text = f"Clocks were wrong, but their drift was within the declared {drift_ppm / PPM * 100:g}%"
            suspects["drift"] = Suspect(fault, text)
    return suspects


# -- reads that are not served -----------------------------------------------------


def index_of_entry(context: FailureContext) -> Iterator[Cause]:
    """A read returned an index that the service can never reach: it counts log entries, and not commands.

    That shows if the index is above that of every command, and is the leader_commit of some AppendEntries.
    """
    history, index = context.history, context.failure.index
    highest = max((event.index for event in history.starts), default=0)
    if index is None or index <= highest:
        return
    if call := next((call for call in reversed(history.appends) if call.leader_commit == index), None):
        text = (
            f"S{context.failure.servers[0]} returned {index}, which is the leader_commit of its group at "
            f"{at(call.request)}; but start() has never returned an index above {highest}"
        )
        yield Cause("index_of_entry", context.failure.servers, text, proofs=[call.request])


def no_entry_in_term(context: FailureContext) -> Iterator[Cause]:
    """A leader gave no index for a read, and began its term with a heartbeat. Propose that it never sent an entry.

    It may serve reads only after a commit in its own term, so without a command it needs an empty entry (Raft §8).
    """
    history, server = context.history, context.failure.servers[0]
    appends = history.appends_of(server, history.highest_term(server))
    if context.failure.index is None and appends and appends[0].is_heartbeat:
        yield _no_entry_in_term_cause(history, appends[0])


def _open_read(history: RunHistory, server: int) -> ReadBegan | None:
    """Return the last read that a server has begun since its start, and has not ended."""
    ended = {event.read for event in history.all(ReadEnded)}
    own = reversed(history.of(server, after=history.latest(ServerCreated, server)))
    return next((each for each in own if type(each) is ReadBegan and each.read not in ended), None)


# -- wording -----------------------------------------------------------------------


def _deposed_text(read: _StaleRead, successor: Call) -> str:
    return (
        f"although its term {read.term} was over: S{successor.source} had led term {successor.term} since "
        f"{at(successor.request)}"
    )


def _answers(calls: Iterable[Call]) -> list[Event]:
    return [call.answer for call in calls if call.answer]


def _refusal_counted_cause(read: _StaleRead, successor: Call, refusal: Call) -> Cause:
    """Say that a deposed leader allowed a read, though a reply had told it of a later term."""
    fact = f"At {at(refusal.answer or read.ended)}, S{refusal.target} had answered with a later term"
    text = f"{_deposed_text(read, successor)}. {fact}"
    return read.cause("refusal_counted", text, successor.request, *_answers([refusal]))


def _old_answers_cause(read: _StaleRead, successor: Call, old: dict[int, Call]) -> Cause:
    """Say that a deposed leader had a majority only with answers to requests from before the read."""
    latest = max(old.values(), key=lambda call: call.sent_ns)
    text = (
        f"{_deposed_text(read, successor)}. The answers from {listed_servers(old)} arrived during the read, but "
        f"their requests were sent before it, at {at(latest.request)} or earlier"
    )
    return read.cause("old_answers", text, successor.request, *_answers(old.values()))


def _too_few_answers_cause(read: _StaleRead, successor: Call, answered: dict[int, Call]) -> Cause:
    """Say that the servers that answered a deposed leader during a read were no majority."""
    text = (
        f"{_deposed_text(read, successor)}. Only {listed_servers(answered)} had answered since the read began at "
        f"{at(read.began)}; with S{read.server} itself, that is not a majority of {read.members}"
    )
    return read.cause("too_few_answers", text, successor.request, *_answers(answered.values()))


def _no_round_cause(read: _StaleRead, successor: Call) -> Cause:
    """Claim that no message at all reached a deposed leader during a read, so that it has asked nobody."""
    text = (
        f"{_deposed_text(read, successor)}. No answer or request had reached S{read.server} since the read began "
        f"at {at(read.began)}"
    )
    nothing_arrived = Absence(
        read.server, lambda event: type(event) in (RpcAnswered, RpcDelivered), read.began, read.ended
    )
    return read.cause("no_round", text, successor.request, absent=nothing_arrived)


def _no_entry_in_term_cause(history: RunHistory, first: Call) -> Cause:
    """Claim that a leader has sent no entry beyond the place of its ``first`` heartbeat."""
    leader, first_new_index = first.source, (first.prev_index or 0) + 1
    return Cause(
        "no_entry_in_term",
        (leader,),
        f"S{leader} has led term {first.term} since {at(first.request)}, and has sent no new entry in that term",
        "make a new leader append an empty entry immediately, because a read needs a committed entry from the "
        "leader's term",
        step=_open_read(history, leader),
        proofs=[first.request],
        absences=[no_request(history, leader, lambda call: call.carries(first_new_index), first.request)],
    )
