"""Raft §5.2: a server becomes a candidate when it has not heard its leader for an election timeout, and only then."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import pairwise
from statistics import median
from typing import NamedTuple

from raftkit.explain.cause import MANY, Cause, FailureContext, at, in_ms, no_event, who
from raftkit.model import MS, SECOND
from raftkit.model.paper_rules import ELECTION
from raftkit.oracles.early_elections import TOO_SOON_NS
from raftkit.trace import Event, RpcSent, ServerCreated
from raftkit.trace.calls import Call, Handling
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import number

TIMER_WINDOW_NS = 10 * SECOND
"""How far back from the end early elections are counted."""
SHORT_NS = 400 * MS
"""A shorter timeout is too short for a quiet cluster: heartbeats are 100 ms apart, and may be late or lost."""
STEADY_NS = SECOND // 2
"""Requests that are closer to each other can keep an election timer from ever running out."""
WINDOW_NS = 6 * SECOND
"""How far before the failure elections count: a little more than the tester waits for a leader."""
TOO_LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""


class _Interruption(NamedTuple):
    """A follower has ended its leader's term by becoming the first candidate of a later one.

    Attributes:
        ballot: Its first request for a vote.
        heard: Its handling of the last request from that leader.
    """

    ballot: Call
    heard: Handling

    @property
    def waited_ns(self) -> int:
        """How long it had heard nothing: its election timeout, if it follows Figure 2."""
        return self.ballot.sent_ns - self.heard.last_event.at_ns


# -- what the trace shows of the timers --------------------------------------------


def _interruptions(history: RunHistory) -> Iterator[_Interruption]:
    """Yield each election that was begun by a follower of the newest leader, in their order."""
    if any(map(_has_rules_of_its_own, history.calls)):
        return
    newest_term = -1  # in which any server has asked for votes
    last_heard: dict[int, Handling] = {}
    for event in history.events:
        _note_timer_restart(history, event, last_heard)
        ballot = history.call_of(event) if type(event) is RpcSent else None
        if ballot is None or ballot.ballot is None or ballot.ballot.term <= newest_term:
            continue
        heard = last_heard.get(ballot.source)
        if heard and newest_term <= (heard.reply_term or 0) < ballot.ballot.term:
            yield _Interruption(ballot, heard)
        newest_term = ballot.ballot.term


def _has_rules_of_its_own(call: Call) -> bool:
    """Whether a request may be a PreVote, or a leader's wish that another server takes over.

    After either one, a sound server may become a candidate at any moment (dissertation §9.6 and §3.10).
    """
    return not call.is_probe and (call.kind is None or call.proves_nothing)


def _note_timer_restart(history: RunHistory, event: Event, last_heard: dict[int, Handling]) -> None:
    """Keep by server its last reply to a leader of its term, for as long as its election timer runs from there.

    The timer also begins anew when a server starts, and when it grants a vote (Figure 2).
    """
    if type(event) is ServerCreated:
        last_heard.pop(event.server, None)
    elif handling := history.ended_handling(event):
        call = handling.call
        if call.is_vote_request:
            if handling.is_accepted:
                last_heard.pop(call.target, None)
        elif handling.reply_term == call.term:
            last_heard[call.target] = handling


def _usual_pause_ns(history: RunHistory) -> float | None:
    """Return the median time between two heartbeats in a row from one leader to one follower; None without any."""
    last_sent: dict[tuple[int, int, int | None], Call] = {}
    pauses = []
    for call in history.appends:
        link = call.source, call.target, call.term
        previous, last_sent[link] = last_sent.get(link), call
        if previous and previous.is_heartbeat and call.is_heartbeat:
            pauses.append(call.sent_ns - previous.sent_ns)
    return median(pauses) if pauses else None


def _too_soon_ns(history: RunHistory) -> float:
    """Return the time within which no sound election timeout ends, because the next heartbeat is not even due.

    A Raft with faster heartbeats may have shorter timeouts, too.
    """
    return min(TOO_SOON_NS, _usual_pause_ns(history) or TOO_SOON_NS)


# -- the elections of a run: who asked for votes, and when nobody did --------------


@dataclass(slots=True)
class Candidacy:
    """The requests with which a server asked for votes in a term."""

    server: int
    term: int
    calls: list[Call] = field(default_factory=list)

    @property
    def request(self) -> RpcSent:
        """The first of them."""
        return self.calls[0].request


def candidacies(history: RunHistory) -> list[Candidacy]:
    """Return all candidacies, in the order in which they began."""
    found: dict[tuple[int, int], Candidacy] = {}
    for call in history.calls:
        if call.term is not None and _is_from_candidate(call):
            found.setdefault((call.source, call.term), Candidacy(call.source, call.term)).calls.append(call)
    return list(found.values())


def _is_from_candidate(call: Call) -> bool:
    """Whether a call is a RequestVote, and no PreVote.

    A beginner's request may lack the candidate's number, or have a wrong one. It is then not surely a ballot, but
    still an attempt at an election. If one names its sender and is no ballot all the same, it is marked as a PreVote.
    """
    names_its_sender = number(call.request.args, "candidate") == call.source
    return call.is_vote_request and (call.is_ballot or not names_its_sender)


def recent_since(history: RunHistory) -> int:
    """Return the time from which elections count."""
    return max(history.end_ns - WINDOW_NS, 0)


def recent_candidacies(history: RunHistory) -> list[Candidacy]:
    """Return the candidacies that began in the last seconds before the failure."""
    return [each for each in candidacies(history) if history.is_recent(each.request, WINDOW_NS)]


def find_long_pause(history: RunHistory) -> tuple[int, int] | None:
    """Return the start and the end of the longest recent time without a new candidate, if no timeout is that long."""
    beginnings = (each.request.at_ns for each in recent_candidacies(history))
    pauses = pairwise([recent_since(history), *beginnings, history.end_ns])
    start_ns, end_ns = max(pauses, key=lambda pause: pause[1] - pause[0])
    return (start_ns, end_ns) if end_ns - start_ns >= TOO_LONG_NS else None


# -- elections that come too early -------------------------------------------------


def _early_interruptions(history: RunHistory) -> list[_Interruption]:
    """Return the elections of followers that did not even wait until their leader's next heartbeat was due.

    Those after an accepted request come last, because the caller shows the last one, and they are the clearest.
    """
    limit_ns = _too_soon_ns(history)
    early = [each for each in _interruptions(history) if each.waited_ns < limit_ns]
    return sorted(early, key=lambda each: bool(each.heard.is_accepted))


def early_elections(context: FailureContext) -> Iterator[Cause]:
    """Servers became candidates just after they had heard their leader, so often lately that nothing could commit."""
    history = context.history
    early = [
        each
        for each in _early_interruptions(history)
        if history.is_recent(each.ballot.request, TIMER_WINDOW_NS)
    ]
    if len(early) >= MANY:
        how_often = f". In the last {TIMER_WINDOW_NS // SECOND} s, {len(early)} elections began this early"
        yield _early_election_cause(early[-1], how_often)


def needless_term(context: FailureContext) -> Iterator[Cause]:
    """A suite's check expected the term to stay, and the server that raised it had no time to miss a leader.

    Its election came soon after its leader's last request, or soon after its own start.
    """
    history, terms = context.history, context.failure.any_evidence.compared_terms
    if len(set(terms)) < 2:
        return  # the check was not about two different terms
    ballot = _first_ballot_after(history, min(terms))
    if ballot is None:
        return
    for each in _interruptions(history):
        if each.ballot is ballot and each.waited_ns < SHORT_NS:
            yield _early_election_cause(each)
    created = history.latest(ServerCreated, ballot.source, before=ballot.request)
    if created and ballot.sent_ns - created.at_ns < SHORT_NS:
        yield _election_at_start_cause(ballot, created)


def _first_ballot_after(history: RunHistory, term: int) -> Call | None:
    """Return the run's first request for a vote in a later term than this one."""
    return next((call for call in history.calls if call.is_ballot and (call.term or 0) > term), None)


# -- elections that never come -----------------------------------------------------


def timer_restarted_by_old_leader(context: FailureContext) -> Iterator[Cause]:
    """A server steadily refuses a leader of an old term for longer than any timeout, and never becomes a candidate.

    Only a request of the *current* leader restarts the election timer (Figure 2, Followers).
    """
    history = context.history
    for server in sorted(history.reached):
        refusals = _last_refusals_of_old_leaders(history, server)
        moments = [*(each.last_event.at_ns for each in refusals), history.end_ns]
        is_long = moments[-1] - moments[0] >= TOO_LONG_NS
        is_steady = all(later - earlier < STEADY_NS for earlier, later in pairwise(moments))
        if is_long and is_steady:
            yield _timer_restarted_cause(server, refusals)


def _last_refusals_of_old_leaders(history: RunHistory, server: int) -> list[Handling]:
    """Return a server's refusals of outdated AppendEntries since it last had a reason to restart its timer.

    Such reasons are its start, a request of its own, a granted vote, and any other request of a leader.
    """
    refusals: list[Handling] = []
    for event in reversed(history.of(server)):
        if isinstance(event, RpcSent | ServerCreated):
            break
        if (handling := history.ended_handling(event)) is None:
            continue
        if handling.call.is_append and handling.is_outdated and not handling.is_accepted:
            refusals.append(handling)
        elif handling.is_accepted or not handling.call.is_vote_request:
            break
    return refusals[::-1]


# -- wording -----------------------------------------------------------------------


def _interruption_text(interruption: _Interruption) -> str:
    """Say how soon after which request of its leader a server became a candidate."""
    ballot, heard = interruption
    if heard.is_accepted is False:
        what = "it had refused a request"
    else:
        what = "a heartbeat" if heard.call.is_heartbeat else "a request"
    return (
        f"{who(ballot.request)}: it asked for votes in term {ballot.term}, {in_ms(interruption.waited_ns)} "
        f"after {what} from its leader S{heard.call.source}"
    )


def _early_election_cause(interruption: _Interruption, how_often: str = "") -> Cause:
    """Say that a server became a candidate too soon after it had heard its leader."""
    ballot, heard = interruption
    return Cause(
        "early_election",
        (ballot.source, heard.call.source),
        _interruption_text(interruption) + how_often,
        "after each request from the leader, reset the election timer to a timeout of several heartbeats",
        step=ballot.request,
        proofs=[heard.last_event],
        rule=ELECTION,
    )


def _election_at_start_cause(ballot: Call, created: ServerCreated) -> Cause:
    """Say that a server became a candidate too soon after its start."""
    waited = in_ms(ballot.sent_ns - created.at_ns)
    return Cause(
        "early_election",
        (ballot.source,),
        f"{who(ballot.request)}: it asked for votes only {waited} after its start",
        "make a newly started server wait several heartbeat intervals before its first election",
        step=ballot.request,
        proofs=[created],
        rule=ELECTION,
    )


def _timer_restarted_cause(server: int, refusals: list[Handling]) -> Cause:
    """Say that a server has only refused an old leader, and claim that it has sent no request since it began to."""
    first = refusals[0]
    return Cause(
        "timer_restarted_by_old_leader",
        (server, first.call.source),
        f"Since {at(first.last_event)}, S{server} has refused {len(refusals)} AppendEntries of the old term "
        f"{first.call.term}. It has answered no other leader, and has not asked for votes",
        proofs=[first.last_event, refusals[-1].last_event],
        absences=[no_event(RpcSent, server, first.last_event)],
        rule=ELECTION,
    )
