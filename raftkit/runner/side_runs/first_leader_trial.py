"""Decides whether a first leader that had no election was safe without one.

It is, if all servers begin with their votes for it, because then no candidate ever stands in its term. A run does not
show that: the leader's first message may only have come before any election timeout. So new copies of the other servers
start without the leader, and show in which term they stand.
"""

from dataclasses import replace

from raftkit.model import Failure
from raftkit.runner.side_runs.restarted_copy import RestartedCopy
from raftkit.trace import Event, RpcSent
from raftkit.trace.calls import read_request
from raftkit.trace.messages import VoteRequest


def with_rival(unelected: Failure, servers: int, side_run: RestartedCopy) -> Failure | None:
    """Return the failure of an unelected leader, if another server stands in its term or an earlier one."""
    leader, term = unelected.servers[0], unelected.term
    assert term is not None
    rival = _first_ballot_without(leader, servers, side_run)
    if rival is None or rival.term > term:
        return None
    witness = (
        f"raftkit started the other servers without S{leader}; S{rival.candidate} stood in term {rival.term}"
    )
    return replace(unelected, witness=witness)


def is_fixed_leader(leader: int, term: int, servers: int, side_run: RestartedCopy) -> bool:
    """Whether the other servers do hold elections, but leave that term to this leader."""
    ballot = _first_ballot_without(leader, servers, side_run)
    return ballot is not None and ballot.term > term


def _first_ballot_without(leader: int, servers: int, side_run: RestartedCopy) -> VoteRequest | None:
    ballots: list[VoteRequest] = []

    def on_sent(event: Event) -> None:
        assert isinstance(event, RpcSent)
        if ballot := read_request(event).ballot:
            ballots.append(ballot)
            side_run.is_over = True

    def begin() -> None:
        for server in range(servers):
            if server != leader:
                side_run.start(server, (b"", b"", None))

    side_run.trace.subscribe(on_sent, RpcSent)
    side_run.run(begin)
    return ballots[0] if ballots else None
