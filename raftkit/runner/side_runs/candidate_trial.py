"""Decides whether a server that both asked for votes and granted one in a term has voted twice.

The trace cannot tell, if a message with that term had been delivered to the server before it asked. A delivery does
not show when the handler ran, so either of these may have happened:

- The server began the term itself and voted for itself. Then the handler ran, and gave a second vote.
- The handler ran first. A late thread of an earlier election then sent the new term, and the server never stood in it.

So a clone of the server starts alone, where it must begin a term itself, and then gets the request in that term.
"""

import msgspec

from raftkit.model import Failure, seconds
from raftkit.model.evidence import Evidence
from raftkit.runner.side_runs.restarted_clone import Disk, Request, RestartedClone
from raftkit.trace.calls import Call
from raftkit.trace.messages import key_of


class GrantedVote(msgspec.Struct, frozen=True, kw_only=True):
    """A vote for another server, with all that is needed to ask a clone of the voter again.

    Attributes:
        call: The request as the trace shows it.
        disk: What the voter had saved when the request was delivered.
    """

    voter: int
    candidate: int
    call: Call
    term: int
    at_ns: int
    disk: Disk
    request: Request


def double_vote(vote: GrantedVote, asked_ns: int) -> Failure:
    """Return the failure of a voter whose clone has granted this request while it was a candidate.

    ``asked_ns`` is when the voter itself first asked for votes in that term.
    """
    voter = vote.voter
    candidate = vote.candidate
    return Failure(
        kind="VotedTwice",
        summary=f"server {voter} voted twice in term {vote.term}",
        expected="a candidate has voted for itself, so it refuses all other candidates of its term (Raft §5.2)",
        observed=f"server {voter} asked for votes in term {vote.term} at t={seconds(asked_ns)}, and voted for server "
        f"{candidate} at t={seconds(vote.at_ns)}",
        witness=f"a clone of S{voter} began an election on its own, and then also voted for S{candidate}",
        servers=(voter,),
        term=vote.term,
        evidence=Evidence(double_vote_ns=vote.at_ns),
    )


def votes_as_candidate(vote: GrantedVote, side_run: RestartedClone) -> bool | None:
    """Return whether a clone that asks for votes grants the request in the same term; None if that does not show."""

    def own_term() -> int | None:
        return next((call.ballot.term for call in side_run.sent if call.ballot is not None), None)

    def main() -> None:
        side_run.start(vote.voter, vote.disk)
        side_run.wait(lambda: own_term() is not None)
        if (term := own_term()) is not None:
            # The disk may have the vote's term already. Then the clone stands in a later one, and is asked in that.
            term_field = key_of(vote.call.request.args, "term")
            numbers = None if term == vote.term else {term_field: term}
            side_run.ask(vote.candidate, vote.voter, vote.request, numbers)

    side_run.run(main)
    term = own_term()
    if term is None or not side_run.replies:
        return None  # for example, a lone server with PreVote never becomes a candidate
    asked = msgspec.structs.replace(vote.call, term=term)
    is_granted = side_run.reader.read_side_reply(asked, side_run.replies[0])
    if not is_granted and term != vote.term and side_run.cluster.network.names.renames_terms:
        return None  # the real request has its term under another name, so it may have kept the old one
    return is_granted
