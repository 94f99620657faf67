"""The elections of a run: who asked for votes in which term, and when nobody did."""

from dataclasses import dataclass, field
from itertools import pairwise

from raftkit.model import SECOND
from raftkit.trace import RpcSent
from raftkit.trace.calls import Call
from raftkit.trace.messages import number
from raftkit.trace.run_history import RunHistory

WINDOW_NS = 6 * SECOND
"""How far before the failure elections count: a little more than the tester waits for a leader."""
TOO_LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""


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
