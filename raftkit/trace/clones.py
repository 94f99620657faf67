"""Asks a clone of a server whether it keeps a promise. No field of the server is read for that.

The clone starts from what the server had saved, and gets a few RequestVotes. For example, S1 has voted for S0 in term
3. If its clone votes for S2 in term 3, that vote was not saved. Two last requests, which every Raft must grant, show
that the clone has understood the others.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

from raftkit.model.evidence import Promise, PromiseKind
from raftkit.trace import RpcSent
from raftkit.trace.calls import other_flags
from raftkit.trace.messages import field, key_of, normalize_name, number

LATER = 1000
"""So many terms after a promise, the clone has voted for nobody."""
LONG_LOG = 1_000_000

Numbers = dict[str, int]
"""The numbers of one RequestVote, by the names of its fields."""


class Clones(Protocol):
    """Starts clones of the servers in one run."""

    def ask(self, server: int, line: int, method: str, requests: Sequence[Numbers]) -> Sequence[Any]:
        """Start a clone from the disk that a server had at a line of the trace, and return its replies in order.

        The list is shorter than the requests if the clone could not be started, or has stopped answering.
        """
        ...


class Testimony(NamedTuple):
    """Whether a clone keeps a promise; None if it does not tell. ``text`` says how it breaks it."""

    is_kept: bool | None
    text: str = ""


SILENCE = Testimony(None)


class _Ballot(NamedTuple):
    term: int
    candidate: int
    last_index: int
    last_term: int


class _Answer(NamedTuple):
    term: int
    is_granted: bool
    flags: object


@dataclass(frozen=True, slots=True)
class CloneTrial:
    """Puts questions to clones, in the words of this Raft.

    Attributes:
        first_ballot: The run's first RequestVote. It has the names of the fields, and the end of an empty log.
        names: The numbers by which candidates have named themselves. S0 may be 0, 1 or 8000.
        empty_index: The index at which an empty log ends in AppendEntries.
    """

    clones: Clones
    first_ballot: RpcSent
    servers: Sequence[int]
    names: Mapping[int, int]
    empty_index: int = 0

    def testimony(self, promise: Promise, line: int) -> Testimony:
        """Return whether the disk that a server had at a line of the trace keeps a promise."""
        rivals = [server for server in self.servers if server not in (promise.server, promise.candidate)]
        if not rivals:
            return SILENCE
        if promise.kind is PromiseKind.VOTE:
            return self._of_vote(promise, line, rivals)
        if promise.kind is PromiseKind.TERM:
            return self._of_term(promise, line, rivals[0])
        return self._of_entry(promise, line, rivals[0])

    def grants_free_vote(self, server: int, line: int) -> bool:
        """Return whether a server that is in a term already, and has not voted in it, grants a vote.

        Some grant only a request that raises their term. The first request has an impossibly old log, so it only
        brings the clone into the term.
        """
        rival = next((other for other in self.servers if other != server), None)
        if rival is None:
            return False
        ballots = [_Ballot(LATER, rival, -2, -2), _Ballot(LATER, rival, LONG_LOG, LATER - 1)]
        answers = self._ask(Promise(kind=PromiseKind.VOTE, server=server, term=LATER), line, ballots)
        if not answers:
            return False
        refusal, grant = answers
        return refusal.term == LATER and not refusal.is_granted and grant.is_granted

    def _of_vote(self, promise: Promise, line: int, rivals: list[int]) -> Testimony:
        """Each rival asks, because a lost vote may come back as 0, which is a vote for S0."""
        if type(self.first_ballot.args.get(self._candidate_key)) is not int:
            return SILENCE  # only numbers can be changed, so each request would name the same candidate
        if promise.candidate is not None:
            rivals = [rival for rival in rivals if self._name(rival) != self._name(promise.candidate)]
        rivals = [rival for rival in rivals if not self._may_be_nobody(rival)]
        if not rivals:
            return SILENCE
        ballots = [_Ballot(promise.term, rival, LONG_LOG, promise.term) for rival in rivals]
        answers = self._ask(promise, line, ballots)
        if not answers:
            return SILENCE
        for rival, answer in zip(rivals, answers, strict=True):
            if answer.is_granted and answer.term <= promise.term:
                return _broken(promise, f"votes for S{rival} in term {promise.term}")
        return Testimony(is_kept=True)

    def _of_term(self, promise: Promise, line: int, rival: int) -> Testimony:
        answers = self._ask(promise, line, [_Ballot(promise.term - 1, rival, LONG_LOG, promise.term - 1)])
        if not answers:
            return SILENCE
        if answers[0].term < promise.term:
            return _broken(promise, f"answers a candidate in the older term {answers[0].term}")
        return Testimony(is_kept=True)

    def _of_entry(self, promise: Promise, line: int, rival: int) -> Testimony:
        """The candidate's log ends just before the entry, so only a server that lacks the entry may vote for it."""
        first_end = number(self.first_ballot.args, "last_log_index")
        if first_end is None or promise.term <= 0 or abs(first_end - self.empty_index) > 1:
            return SILENCE
        # A Raft may send the length of its log, or one less than its last index. But -1 may also be its word for an
        # empty log alone. So the entry counts as lost by the stricter reading, and as kept by the other.
        shift = first_end - self.empty_index
        ends = promise.index - 1 + shift, promise.index - 1 + max(shift, 0), LONG_LOG
        ballots = [
            _Ballot(promise.term + LATER + turn, rival, end, promise.term) for turn, end in enumerate(ends)
        ]
        answers = self._ask(promise, line, ballots)
        if not answers:
            return SILENCE
        if answers[0].is_granted:
            return _broken(
                promise, f"votes for a candidate that lacks index {promise.index} of term {promise.term}"
            )
        # A log that ends in a later term refuses the long log, too, whether or not it has the entry (Figure 8).
        return SILENCE if answers[1].is_granted or not answers[2].is_granted else Testimony(is_kept=True)

    def _ask(self, promise: Promise, line: int, ballots: list[_Ballot]) -> list[_Answer]:
        """Return an answer for each ballot; or none at all, if the clone does not grant the last, irresistible ones."""
        last_term = promise.term + 2 * LATER
        controls = [
            _Ballot(term, ballots[0].candidate, LONG_LOG, term - 1) for term in (last_term, last_term + 1)
        ]
        ballots = [*ballots, *controls]
        requests = [self._numbers(ballot, promise.server) for ballot in ballots]
        answers = []
        for reply in self.clones.ask(promise.server, line, self.first_ballot.method, requests):
            term, is_granted = number(reply, "term"), field(reply, "granted")
            if term is None or type(is_granted) is not bool:
                return []
            answers.append(_Answer(term, is_granted, other_flags(reply, "vote_granted")))
        if len(answers) < len(ballots) or not answers[-1].is_granted:
            return []
        if any(answer.is_granted and answer.flags != answers[-1].flags for answer in answers):
            return []  # another flag may overrule the vote. Only the last answer is surely a yes
        # An adapter's message may only show these numbers, and hold the real ones in its bytes. Then no reply has a
        # term that was asked for. Some Rafts reply with the term that they had before the request.
        has_understood = answers[-1].term >= last_term
        return answers[: -len(controls)] if has_understood else []

    @property
    def _candidate_key(self) -> Any:
        args = self.first_ballot.args
        if key := key_of(args, "candidate_id") or key_of(args, "id"):
            return key
        # The paper's request has four fields. So beside the other three, even a ``LeaderId`` names the candidate.
        known = [key_of(args, name) for name in ("term", "last_log_index", "last_log_term")]
        others = [key for key in args if key not in known]
        is_candidate = all(known) and len(others) == 1 and args[others[0]] == self.first_ballot.source
        return others[0] if is_candidate else None

    def _name(self, server: int) -> int:
        """Return a server's number in requests. One that has never stood is taken to count as the first candidate."""
        first = self.first_ballot.source
        return self.names.get(server, server + self.names.get(first, first) - first)

    def _may_be_nobody(self, server: int) -> bool:
        """Whether a server's number is only a guess, and may be the Raft's value for no vote.

        A server that has cleared its vote, and guards it by its term, would take such a request for a repeated one.
        """
        name = self._name(server)
        is_guessed = server not in self.names and name != server
        return is_guessed and (name <= 0 or name == len(self.servers))

    def _numbers(self, ballot: _Ballot, voter: int) -> Numbers:
        """Return all numbers of a request. Those that are not the paper's stay as they are in the first ballot."""
        args = self.first_ballot.args
        candidate = self._name(ballot.candidate)
        addresses = {"from": candidate, "sender": candidate, "to": self._name(voter)}
        papers = {
            key_of(args, "term"): ballot.term,
            self._candidate_key: candidate,
            key_of(args, "last_log_index"): ballot.last_index,
            key_of(args, "last_log_term"): ballot.last_term,
        }
        return {
            key: papers.get(key, addresses.get(normalize_name(key), value))
            for key, value in args.items()
            if type(key) is str and type(value) is int
        }


def _broken(promise: Promise, deed: str) -> Testimony:
    return Testimony(False, f"raftkit cloned S{promise.server} from its disk; the clone {deed}")
