"""Decides whether a first leader that had no election was safe without one.

It is, if all servers begin with their votes for it, because then no candidate ever stands in its term. A run does not
show that: the leader's first message may only have come before any election timeout. So new clones of the other servers
start without the leader, and show in which term they stand.
"""

from collections.abc import Callable
from dataclasses import replace

from raftkit.model import Failure
from raftkit.runner.side_runs.restarted_clone import RestartedClone
from raftkit.trace.calls import Call


def with_rival(unelected: Failure, servers: int, side_run: RestartedClone) -> Failure | None:
    """Return the failure of an unelected leader, if another server stands in its term or an earlier one."""
    leader, term = unelected.servers[0], unelected.term
    assert term is not None
    calls = _requests_without(leader, servers, side_run, until=lambda call: call.ballot is not None)
    rival = next((call.ballot for call in calls if call.ballot), None)
    if rival is None or rival.term > term:
        return None
    witness = (
        f"raftkit started the other servers without S{leader}; S{rival.candidate} stood in term {rival.term}"
    )
    return replace(unelected, witness=witness)


def is_fixed_leader(leader: int, term: int, servers: int, side_run: RestartedClone) -> bool:
    """Whether the other servers stand only in later terms, and one of them becomes the leader.

    In a cluster of two, the other server cannot win alone, so it only has to stand.
    """
    calls = _requests_without(leader, servers, side_run, until=lambda call: call.leadership is not None)
    terms_of_ballots = [call.ballot.term for call in calls if call.ballot]
    others_can_win = servers > 2
    if others_can_win and not any(call.leadership for call in calls):
        return False
    return bool(terms_of_ballots) and min(terms_of_ballots) > term


def _requests_without(
    leader: int, servers: int, side_run: RestartedClone, *, until: Callable[[Call], bool]
) -> list[Call]:
    """Start the other servers, and return what they send, up to the request that is waited for."""

    def main() -> None:
        for server in range(servers):
            if server != leader:
                side_run.start(server, (b"", b"", None))
        side_run.wait(lambda: any(map(until, side_run.sent)))

    side_run.run(main)
    return side_run.sent
