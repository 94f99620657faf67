"""What the messages of a run show by themselves, without any field of a server."""

from collections.abc import Iterator
from functools import cached_property

from raftkit.invariants.recording.incarnation import TraceMark
from raftkit.invariants.violation import Violation, servers_text
from raftkit.invariants.witnesses.contradictions import Contradiction, find_contradiction
from raftkit.model import seconds
from raftkit.support.text import pluralize
from raftkit.trace import Event, Started, StateRead
from raftkit.trace.calls import Call
from raftkit.trace.history import RunHistory
from raftkit.trace.known_log import follow_log


def first_claims(trace: RunHistory, term: int) -> dict[int, Event]:
    """Return by server the first event with which it has claimed to lead a term."""
    answers: list[Started | StateRead] = [
        *trace.starts,
        *(read for read in trace.all(StateRead) if read.leader),
    ]
    claims: list[tuple[int, Event]] = [(answer.server, answer) for answer in answers if answer.term == term]
    claims += [(call.source, call.request) for call in trace.calls if call.leadership and call.term == term]
    return dict(sorted(claims, key=lambda claim: trace.line(claim[1]), reverse=True))


def too_few_votes(trace: RunHistory, server: int, term: int) -> str:
    """Say that the replies to a server's requests were no majority when it began to lead; empty if they may be."""
    claim = first_claims(trace, term).get(server)
    if claim is None or not _reads_all_votes(trace, server, claim):
        return ""
    requests = [
        call for call in trace.sent_by(server, before=claim) if call.is_vote_request and call.term == term
    ]
    if not requests:
        return f"S{server} has sent no RequestVote in term {term}"
    voters = {
        call.target
        for call in requests
        for handling in call.handlings
        if handling.is_accepted is not False and trace.is_before(handling.delivery, claim)
    }
    voters.add(server)
    if trace.quorum.is_majority(voters):
        return ""
    return (
        f"when S{server} became the leader of term {term}, the replies had granted it "
        f"{pluralize(len(voters) - 1, 'vote')} besides its own, out of {trace.quorum.size} servers"
    )


def two_votes(trace: RunHistory, voter: int, term: int) -> str:
    """Say that a server has given two candidates a vote that they could count in one term; empty if it has not."""
    if not any(call.leadership for call in trace.calls):
        return ""  # if the leaders' requests cannot be read, any candidate may have won already
    leaders = first_claims(trace, term)
    # A candidate's vote for itself counts only if it wins.
    candidates = {voter} & leaders.keys()
    for handling in trace.handled_by(voter):
        call = handling.call
        is_vote = call.is_ballot and call.term == term and handling.is_accepted and not handling.is_outdated
        claim = leaders.get(call.source)
        # Many Rafts grant the late request of an elected leader. That elects nobody.
        if is_vote and not (claim and trace.is_before(claim, handling.last_event)):
            candidates.add(call.source)
    if len(candidates) < 2:
        return ""
    return f"seen in S{voter}'s messages: it voted for {servers_text(candidates)} in term {term}"


def _reads_all_votes(trace: RunHistory, server: int, claim: Event) -> bool:
    """Whether votes travel in replies that can be read, and no other message can have brought the server one."""
    has_read_a_vote = any(call.is_vote_request and call.is_accepted is not None for call in trace.calls)
    own_calls = (call for call in trace.calls if server in (call.source, call.target))
    return has_read_a_vote and not any(
        _may_hide_a_vote(call) and trace.is_before(call.request, claim) for call in own_calls
    )


def _may_hide_a_vote(call: Call) -> bool:
    if call.kind is None:
        return not (call.is_probe or call.is_pre_vote or call.may_bring_data)
    return call.is_vote_request and call.term is None


class MessageWitness:
    """Holds each server against the log that its own messages have shown."""

    def __init__(self, trace: RunHistory) -> None:
        self._trace = trace

    @cached_property
    def _contradictions(self) -> dict[int, list[Contradiction]]:
        return {server: [*self._contradictions_of(server)] for server in self._trace.quorum.members}

    def _contradictions_of(self, server: int) -> Iterator[Contradiction]:
        for event, log in follow_log(self._trace, server):
            if contradiction := find_contradiction(self._trace, event, log):
                yield contradiction

    def of_log(self, violation: Violation, *, only_unsafe: bool = False) -> str:
        """Say how the server contradicts itself about the entries of a step, from that step on; or nothing."""
        for contradiction in self._contradictions.get(violation.at.server, ()):
            if self._is_about(contradiction, violation) and not (only_unsafe and contradiction.may_be_safe):
                return _sentence(contradiction, violation.at.who)
        return self._of_misplaced_command(violation)

    def _of_misplaced_command(self, violation: Violation) -> str:
        """Say that a request has a command at another index than ``start`` has given it."""
        place = violation.step.place
        call = place.sent if isinstance(place, TraceMark) else None
        if call is None or self._trace.has_own_indexes:
            return ""
        for index, entry in call.entries().items():
            starts = self._trace.starts
            indexes = [
                start.index for start in starts if (start.term, start.command) == (entry.term, entry.command)
            ]
            if indexes and index not in indexes:
                return f"start() returned index {indexes[0]} for the command that this request has at index {index}"
        return ""

    def _is_about(self, contradiction: Contradiction, violation: Violation) -> bool:
        line = self._trace.line(contradiction.step)
        if violation.is_message:
            return line == violation.step.place.line
        if line <= violation.at.line:
            return False
        entries, indexes = violation.entries, contradiction.indexes
        return entries is None or max(entries.start, indexes.start) < min(entries.stop, indexes.stop)


def _sentence(contradiction: Contradiction, who: str) -> str:
    text = f"seen in {who}'s messages: at t={seconds(contradiction.step.at_ns)}, {contradiction.text}"
    entry = contradiction.entry
    if entry is None:
        return text
    return f"{text}, although {who} had index {entry.index} of term {entry.term} earlier"
