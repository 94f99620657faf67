"""Whether a voter keeps its vote: clones of it are asked again, after a restart and without one.

A voter that votes again after a restart need not have failed to save. It may vote twice in any case, or lose on reading
what it had saved. So clones are asked in more than one way, until one reason is left.
"""

from collections.abc import Callable
from dataclasses import replace

import msgspec

from raftkit.model import MS, Failure, seconds
from raftkit.model.evidence import Evidence, SecondVote
from raftkit.runner.side_runs.candidate_trial import GrantedVote
from raftkit.runner.side_runs.restarted_clone import Disk, RestartedClone
from raftkit.trace import Event, RpcReplied, RpcSent
from raftkit.trace.calls import Call, read_request

HEAD_START_MS = (250, 100)
"""How much earlier the old leader starts, so as to stand first: what suits usual election timeouts, and short ones."""


class Vote(GrantedVote, frozen=True, kw_only=True):
    """A vote for which another server could have asked, too.

    Attributes:
        rival: The leader of the previous term, which was not elected now.
        disks: What the voter and the rival had saved when the vote left.
    """

    rival: int
    disks: dict[int, Disk]


def find_forgotten_vote(vote: Vote, new_side_run: Callable[[], RestartedClone]) -> Failure | None:
    """The failure of a voter that votes for another in the same term, once it has restarted."""
    for head_start_ms in HEAD_START_MS:
        restarted = _election(vote, head_start_ms, new_side_run(), vote.disks[vote.voter])
        if restarted.is_granted:
            return _forgotten_vote(vote, head_start_ms, restarted, new_side_run)
        if restarted.is_granted is not None:
            break
    return None


class _Election(msgspec.Struct):
    """What a voter says to the rival, and then to the candidate that it had voted for.

    Attributes:
        is_granted: Whether the rival gets its vote; None when it does not ask in that term.
        disk: What the voter had saved when it answered the rival.
        is_kept: Whether it then refuses the candidate, since its vote belongs to the rival; None when it is not asked.
    """

    is_granted: bool | None = None
    disk: Disk | None = None
    is_kept: bool | None = None


def _election(
    vote: Vote, head_start_ms: int, side_run: RestartedClone, disk: Disk, *, votes_first: bool = False
) -> _Election:
    """Let the rival ask the voter, which starts from this disk; ``votes_first``: after the candidate has its vote."""
    cluster, result = side_run.cluster, _Election()
    asked: dict[int, Call] = {}  # by the rival
    answers: list[bool] = []  # to the candidate

    def on_sent(event: Event) -> None:
        assert isinstance(event, RpcSent)
        call = read_request(event)
        if not call.is_ballot or event.source != vote.rival:
            return
        if call.term != vote.term:
            side_run.is_over = result.is_granted is None
        elif event.target == vote.voter:
            asked[event.call] = call

    def on_replied(event: Event) -> None:
        assert isinstance(event, RpcReplied)
        if event.target != vote.voter:
            return
        is_granted = bool(side_run.reader.read_side_reply(asked.get(event.call, vote.call), event.reply))
        if event.call in asked and result.is_granted is None:
            result.is_granted, result.disk = is_granted, cluster.saved(vote.voter)
            cluster.network.disable(vote.rival)  # as a leader it would be a reason to refuse the candidate
        elif event.source == vote.candidate:
            answers.append(is_granted)

    def ask_for_the_candidate() -> None:
        count = len(answers)
        cluster.network.hand_in(vote.candidate, vote.voter, *vote.request)
        side_run.wait(lambda: len(answers) > count)

    def main() -> None:
        side_run.start(vote.rival, vote.disks[vote.rival])
        cluster.sleep(head_start_ms * MS)
        side_run.start(vote.voter, disk)
        if votes_first:
            ask_for_the_candidate()
            side_run.is_over = answers != [True]
        side_run.wait(lambda: result.is_granted is not None)
        if result.is_granted:
            if not votes_first:
                cluster.restart(vote.voter)
                cluster.connect(vote.voter)
            ask_for_the_candidate()
            result.is_kept = not answers[-1] if len(answers) > votes_first else None

    side_run.trace.subscribe(on_sent, RpcSent)
    side_run.trace.subscribe(on_replied, RpcReplied)
    side_run.run(main)
    return result


def _forgotten_vote(
    vote: Vote, head_start_ms: int, restarted: _Election, new_side_run: Callable[[], RestartedClone]
) -> Failure:
    """Why a voter votes again: it always does, does not save its vote, or does not read it back."""
    running = _election(vote, head_start_ms, new_side_run(), vote.disk, votes_first=True)
    if running.is_granted:
        return _votes_twice(vote, is_about_zero=vote.candidate == 0 and bool(running.is_kept))
    other = _election(vote, head_start_ms, new_side_run(), vote.disk)
    saved = vote.disks[vote.voter]
    # What it saves depends on whom it votes for, and a clone with the same vote saves the same: no save was left out.
    if other.is_granted and other.disk != saved and running.disk == saved:
        return _vote_not_read(vote, is_about_zero=vote.candidate == 0 and bool(restarted.is_kept))
    if other.is_granted and other.disk != saved:  # the saved state may have the vote, or not
        return _vote_lost(vote)
    return _vote_not_saved(vote)


_ZERO = "a voted_for of 0 is a vote for server 0, but your code treats it as no vote"


def _after_restart(vote: Vote) -> str:
    return f"after a restart, voted_for must still be {vote.candidate}, but server {vote.rival} got the vote"


def _votes_twice(vote: Vote, *, is_about_zero: bool) -> Failure:
    """``is_about_zero``: it keeps a vote for the rival."""
    voter, rival = f"server {vote.voter}", f"server {vote.rival}"
    seen = f"{_voted(vote)}. Then {rival} asked a clone of {voter}, and the clone voted for {rival} too"
    advice = (
        f"in term {vote.term}, voted_for must stay {vote.candidate}, but server {vote.rival} got the vote"
    )
    if is_about_zero:
        seen += f". A vote for {rival} is kept, but a vote for server 0 is not"
        advice = _ZERO
    return Failure(
        kind="VoteNotKept",
        summary=f"{voter} would vote for two servers in term {vote.term}",
        variant="forgotten",
        expected="a server votes for at most one candidate in a term (Raft §5.2, Figure 2)",
        observed=seen,
        advice=advice,
        servers=(vote.voter, vote.candidate, vote.rival),
        term=vote.term,
        evidence=Evidence(second_vote=SecondVote(vote.at_ns, after_restart=False)),
    )


def _vote_not_read(vote: Vote, *, is_about_zero: bool) -> Failure:
    """``is_about_zero``: a vote for the rival outlives a restart."""
    voter, rival = f"server {vote.voter}", f"server {vote.rival}"
    seen = (
        f"{_voted(vote)}, and saved this vote. A clone of {voter}, started from the saved state, "
        f"votes for {rival} in the same term"
    )
    advice = _after_restart(vote)
    if is_about_zero:
        seen += f". A vote for {rival} is not lost at a restart"
        advice = f"after a restart, {_ZERO}"
    return Failure(
        kind="VoteNotKept",
        summary=f"{voter} saves its vote in term {vote.term}, and loses it at a restart",
        variant="not_read",
        expected="after a restart, voted_for has the value that was saved (Raft §5.1, Figure 2)",
        observed=seen,
        advice=advice,
        servers=(vote.voter, vote.candidate, vote.rival),
        term=vote.term,
        evidence=Evidence(second_vote=SecondVote(vote.at_ns, after_restart=True)),
    )


def _vote_not_saved(vote: Vote) -> Failure:
    return Failure(
        kind="VoteNotSaved",
        summary=f"server {vote.voter} granted its vote for term {vote.term} without saving it",
        expected="voted_for and current_term are saved before the reply (Raft §5.1, Figure 2)",
        observed=f"{_voted(vote)}. A clone of server {vote.voter}, started from the state that was saved "
        f"at that time, votes for server {vote.rival} in the same term",
        advice=f"persist voted_for before replying: the vote for {vote.candidate} was not saved",
        servers=(vote.voter, vote.candidate, vote.rival),
        term=vote.term,
        evidence=Evidence(second_vote=SecondVote(vote.at_ns, after_restart=True)),
    )


def _vote_lost(vote: Vote) -> Failure:
    return replace(
        _vote_not_saved(vote),
        kind="VoteNotKept",
        summary=f"server {vote.voter} loses its vote of term {vote.term} at a restart",
        variant="lost",
        advice=_after_restart(vote),
    )


def _voted(vote: Vote) -> str:
    return f"server {vote.voter} voted for server {vote.candidate} at t={seconds(vote.at_ns)}"
