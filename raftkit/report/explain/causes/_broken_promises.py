"""What a server had promised and did not keep: what it never saved, and what it cut from its log."""

from collections.abc import Sequence

from raftkit.model import CopyReply, ExplanationStep, Failure, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import entry_at, granted, is_append, request_text, succeeded, term_of
from raftkit.report.explain._subject import FailureContext
from raftkit.report.explain.causes._append_calls import delivered_to, term_before
from raftkit.report.explain.causes._failed_save import answered_after_failed_save
from raftkit.trace import (
    Event,
    Persisted,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.messages import entry_range, message_name, parse_vote_request


def vote_story(events: Sequence[Event], vote: int) -> list[ExplanationStep]:
    """The request, what the voter saved before it answered, and its vote; ``vote`` is that event's number."""
    reply = events[vote]
    assert isinstance(reply, RpcReplied)
    told: list[ExplanationStep] = []
    for line, event in enumerate(events[:vote], 1):
        if type(event) is RpcSent and event.call == reply.call:
            text = f"S{event.source} → S{event.target}  {request_text(event)}"
            told = [ExplanationStep(text=text, at_ns=event.at_ns, line=line)]
        elif type(event) is RpcDelivered and event.call == reply.call and not event.copy:
            told = told[:1]
        elif type(event) is Persisted and event.server == reply.target and told:
            text = f"S{event.server} saved its state, {event.state_bytes} bytes"
            told = [*told[:1], ExplanationStep(text=text, at_ns=event.at_ns, line=line)]
    text = f"S{reply.target} → S{reply.source}  granted the vote, term {term_of(reply.reply)}"
    return [*told, ExplanationStep(text=text, at_ns=reply.at_ns, line=vote + 1)]


def vote_of_copy(failure: Failure, subject: FailureContext) -> CopyReply | None:
    """The second vote, which a copy of the voter gave after the run; None for other failures."""
    vote = failure.findings.second_vote
    if vote is None:
        return None
    voter, candidate, rival = subject.servers
    start = (
        f"S{voter} restarted with its saved state"
        if vote.after_restart
        else f"S{voter} voted for S{candidate} again"
    )
    text = f"{start}. Then S{rival} asked it for a vote in term {subject.term}, and S{voter} voted for S{rival} too"
    return CopyReply(server=voter, peer=rival, text=text)


def _is_ballot(request: RpcSent, term: int | None) -> bool:
    """Whether a candidate asks for a vote in a term, or in any; a PreVote promises nothing."""
    ballot = parse_vote_request(request)
    return ballot is not None and term in (None, ballot.term)


def unsaved_answer(events: Sequence[Event], server: int, index: int | None, term: int | None = None) -> Cause:
    """The answer, and what it had promised with it: a vote in a term, or an entry at an index.

    A success vouches for all up to the message's last entry.
    """
    saves, at_arrival = 0, dict[int, int]()
    requests: dict[int, RpcSent] = {}
    came: dict[
        int | None, int
    ] = {}  # by term of the entry at the index: how many saves there were when it came
    newest: int | None = None
    for event in events:
        match event:
            case RpcSent():
                requests[event.call] = event
            case RpcDelivered() if event.target == server:
                at_arrival[event.call] = saves
                if _brings(requests.get(event.call), index):
                    newest = term_of(entry_at(requests[event.call], index or 0))
                    came.setdefault(newest, saves)
            case Persisted() if event.server == server:
                saves += 1
            case RpcReplied() if event.target == server and event.call in at_arrival:
                request = requests[event.call]
                carried = entry_range(request) if is_append(request.method) else None
                vouches = (
                    carried is not None and index is not None and index <= carried[1] and succeeded(event)
                )
                is_unsaved = vouches and came.get(newest) == saves
                is_vote = index is None and granted(event) and _is_ballot(request, term)
                if is_unsaved or (is_vote and at_arrival[event.call] == saves):
                    if failed := answered_after_failed_save(events, event):
                        return failed
                    what = "its vote" if is_vote else f"index {index}"
                    who = f"S{server} at t={seconds(event.at_ns)}"
                    answered = f"it answered {message_name(event.method)} from S{event.source}"
                    if index is not None and (kept := _may_be_kept(events, event, index)):
                        return Cause(f"{who}: {answered}. {kept.text}", kept.advice)
                    return Cause(f"{who}: {answered} before it had saved {what}")
    return UNKNOWN


def _may_be_kept(events: Sequence[Event], reply: RpcReplied, index: int) -> Cause:
    """What may be wrong instead: a follower that keeps its own entry has nothing to save."""
    call = next(
        (each for each in delivered_to(events, reply.target) if each.request.call == reply.call), None
    )
    sent = None if call is None else term_of(entry_at(call.request, index))
    own = None if call is None else term_before(events, call, index)
    if sent is None or own in (None, sent):
        return UNKNOWN
    return Cause(
        f"At index {index}, its log had term {own}, and the message had term {sent}. S{reply.target} did not replace "
        f"its entry, or "
        "replaced it without saving",
        "compare every entry of the message with the log, cut the log where the terms differ, and save",
    )


def _brings(request: RpcSent | None, index: int | None) -> bool:
    """Whether a message has an entry at an index."""
    carried = entry_range(request) if request is not None and is_append(request.method) else None
    return carried is not None and carried[0] <= (index or 0) <= carried[1]


def cut_by(events: Sequence[Event], server: int, index: int) -> Cause:
    """Return the last message since the acknowledgement that ends in front of the entry; empty when none does.

    A message that vouches for less than the log holds is no reason to cut it (Raft §5.3, Figure 2, rule 3).
    """
    requests: dict[int, RpcSent] = {}
    held_ns, packed, told = -1, 0, UNKNOWN
    for event in events:
        match event:
            case RpcSent() if event.target == server and is_append(event.method):
                requests[event.call] = event
            case ServerCreated() if event.server == server:
                told = UNKNOWN  # what a crash took is another story
                if held_ns >= 0 and packed >= index:
                    told = Cause(
                        f"S{server} at its restart, t={seconds(event.at_ns)}: it has lost index {index}, "
                        f"though its snapshot goes up to index {packed}",
                        "save the index and term of the snapshot's last entry, and read both back",
                    )
            case SnapshotApplied() if event.server == server and held_ns >= 0 and event.index < index:
                told = Cause(
                    f"S{server} at t={seconds(event.at_ns)}: it installed a snapshot that ends at index "
                    f"{event.index}, and lost index {index}. It had acknowledged that entry at t={seconds(held_ns)}",
                    "if the log has the snapshot's last entry, keep all entries after that one",
                )
            case SnapshotTaken() if event.server == server and held_ns >= 0 and event.index >= index:
                packed = event.index
                told = Cause(
                    f"S{server} at t={seconds(event.at_ns)}: its service made a snapshot up to index "
                    f"{event.index}; after that, S{server} lost index {index}",
                    "in snapshot(index, ...), keep all entries after index; remember the index and term of the "
                    "last deleted entry",
                )
            case RpcReplied() if event.target == server and event.call in requests and succeeded(event):
                carried = entry_range(requests[event.call])
                if carried is None:
                    continue
                if carried[0] <= index <= carried[1]:
                    held_ns, told = event.at_ns, UNKNOWN
                elif carried[1] < index and held_ns >= 0:
                    told = Cause(
                        f"S{server} at t={seconds(event.at_ns)}: it accepted an {message_name(event.method)} that ends "
                        f"at index {carried[1]}, and lost index {index}. It had acknowledged that entry at "
                        f"t={seconds(held_ns)}",
                        "delete an entry only if the message has an entry of another term at that index",
                    )
    return told
