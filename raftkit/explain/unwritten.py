"""What has never happened on any server although it was due: the usual sign of a function that is not written yet.

Each duty is a fact of the trace, so it holds for any Raft. A watched run then looks at the source
(``watched/unwritten.py``). If a statement exists that would do the duty, the function is written and wrong, and the
watched rules explain it.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from raftkit.explain.cause import Cause, at
from raftkit.explain.history import RunHistory
from raftkit.model import SECOND, Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import (
    Applied,
    Event,
    Persisted,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    StateRead,
)

PATIENCE_NS = SECOND
"""A duty is due after this time. The lab's election timeouts and heartbeats are all shorter."""
PLACEHOLDER = -1
"""The index and the term that ``Start`` returns in the handout of every edition."""

_Occasion = tuple[Event, str] | None
"""The event since which a duty is due, and a sentence that says what has never happened."""


@dataclass(frozen=True, slots=True)
class Duty:
    """Something that every Raft does.

    Attributes:
        name: The ``cause`` of an explanation.
        missed: Finds the occasion, if the duty has never been done and that can explain the failure.
        task: What Figure 2 or 13 asks of the function.
        words: What follows the function's name in a list of defects.
        functions: Regular expressions for the usual names of that function, the likeliest first.
        deed: One for the text of a statement that does the duty, in the words of the contract or the paper. If it is
            empty, the function is the contract's own, and counts as written once it changes any field of the server.
    """

    name: str
    missed: Callable[[RunHistory, Failure], _Occasion]
    rule: paper.PaperRule
    task: str
    words: str
    functions: tuple[str, ...]
    deed: str = ""


def _stands_still(history: RunHistory, failure: Failure, since: Event | None) -> bool:
    """Whether a test has waited in vain, for long after an event. A crash, breach or hung call has another cause."""
    has_waited = has_trait(failure.kind, Trait.BY_STEP) or failure.kind in ("TooFewRPCs", "TooFewBytes")
    is_wrong = has_trait(failure.kind, Trait.SAFETY | Trait.RAISED) or failure.findings.unreturned_call
    return has_waited and not is_wrong and since is not None and history.end_ns - since.at_ns > PATIENCE_NS


def _no_request(history: RunHistory, failure: Failure) -> _Occasion:
    first = next(iter(history.all(ServerCreated)), None)
    if first and history.size > 1 and not history.calls and _stands_still(history, failure, first):
        return first, f"No server has sent a request by {at(history.events[-1])}"
    return None


def _no_vote(history: RunHistory, failure: Failure) -> _Occasion:
    replies = [each for each in history.replies if each.call.is_vote]
    first = replies[0].last_event if replies else None
    is_empty = all(
        not any(fields.values())
        for each in replies
        if type(fields := each.reply and each.reply.reply) is dict
    )
    if first and is_empty and len(replies) == len(history.replies) and _stands_still(history, failure, first):
        return (
            first,
            f"Servers have answered RequestVote {len(replies):,} times, and no reply had a value in any field",
        )
    return None


def _no_state(history: RunHistory, failure: Failure) -> _Occasion:
    reads = history.all(StateRead)
    sent = next((call for call in history.calls if call.term), None)
    later = sent and history.latest(StateRead, sent.source, after=sent.request)
    if sent and later and not any(each.term or each.leader for each in reads):
        return (
            sent.request,
            f"get_state() has always returned term 0, although S{sent.source} sent term {sent.term}",
        )
    return None


def _no_heartbeat(history: RunHistory, failure: Failure) -> _Occasion:
    claims: list[StateRead | Started] = [
        *(each for each in history.all(StateRead) if each.leader),
        *history.starts,
    ]
    won = min(claims, key=history.line, default=None)
    is_silent = history.calls and all(call.is_vote for call in history.calls)
    if won and won.term > 0 and is_silent and _stands_still(history, failure, history.events[0]):
        return (
            won,
            f"S{won.server} said at {at(won)} that it leads, but no server has ever sent AppendEntries",
        )
    return None


def _no_start(history: RunHistory, failure: Failure) -> _Occasion:
    starts = history.starts
    if starts and all(each.index == each.term == PLACEHOLDER for each in starts):
        return starts[0], f"start() has always returned index -1 and term -1, first on S{starts[0].server}"
    leads = {(each.server, each.term) for each in history.all(StateRead) if each.leader}
    leads |= {(call.source, call.term or 0) for call in history.calls if call.is_append}
    refused = next(
        (each for each in history.all(Started) if any(each.server == one for one, _ in leads)), None
    )
    if refused and not starts and _stands_still(history, failure, refused):
        return refused, "start() has never accepted a command, not even on a leader"
    return None


def _no_entries(history: RunHistory, failure: Failure) -> _Occasion:
    first = next(iter(history.starts), None)
    requests = [call.request.args for call in history.calls if not call.is_vote]
    # Entries may travel in any form, also as bytes, so only numbers and empty values show that there are none.
    values = (value for args in requests for value in (args.values() if type(args) is dict else [args]))
    has_list = any(value and type(value) not in (int, bool) for value in values)
    if first and requests and not has_list and _stands_still(history, failure, first):
        return (
            first,
            f"S{first.server} accepted a command at {at(first)}, but no request has ever carried an entry",
        )
    return None


def _no_apply(history: RunHistory, failure: Failure) -> _Occasion:
    if history.all(Applied) or history.changes_members or not history.starts:
        return None
    holders = set()
    for call in history.calls:
        if call.is_append and call.accepted and call.answer and call.last:
            holders |= {call.source, call.target}
            if history.quorum.is_majority(holders) and _stands_still(history, failure, call.answer):
                return (
                    call.answer,
                    f"A majority had entries at {at(call.answer)}, but no service has ever got one",
                )
    return None


def _restart(history: RunHistory) -> ServerCreated | None:
    return next((each for each in history.all(ServerCreated) if each.incarnation > 1), None)


def _no_save(history: RunHistory, failure: Failure) -> _Occasion:
    if history.all(Persisted) or not (calls := history.calls):
        return None
    if restart := _restart(history):
        return restart, f"S{restart.server} restarted at {at(restart)} with nothing: no server has ever saved"
    if rule_of(failure.kind) in (paper.PERSISTENCE, paper.SAVED_TERM):
        return history.events[
            -1
        ], f"S{calls[0].source} began a term at {at(calls[0].request)}, but no server has ever saved"
    return None


def _no_restore(history: RunHistory, failure: Failure) -> _Occasion:
    """The trace cannot show what a server has read, so only the source tells whether this duty is missed."""
    restart = _restart(history)
    if restart and restart.state_bytes:
        return restart, f"S{restart.server} restarted at {at(restart)} with {restart.state_bytes} saved bytes"
    return None


def _no_snapshot(history: RunHistory, failure: Failure) -> _Occasion:
    taken = history.all(SnapshotTaken)
    is_needed = failure.kind == "Vacuous" or rule_of(failure.kind) in (paper.SNAPSHOT, paper.FREED_ENTRIES)
    has_effect = any(each.snapshot_bytes for each in history.all(Persisted)) or history.all(SnapshotApplied)
    if (
        taken
        and is_needed
        and not (has_effect or history.has_files)
        and not any(call.is_snapshot for call in history.calls)
    ):
        return taken[
            0
        ], f"The services have called snapshot() {len(taken):,} times, and no server has saved or sent one"
    return None


def _no_install(history: RunHistory, failure: Failure) -> _Occasion:
    if not history.calls or not all(call.is_vote or call.is_append for call in history.calls):
        return None
    leader = next((call.source for call in reversed(history.calls) if call.is_append), -1)
    taken = history.latest(SnapshotTaken, leader)
    if (
        taken is None
        or history.has_own_indexes
        or not any(each.snapshot_bytes for each in history.all(Persisted))
    ):
        return None
    for server, (index, _) in history.reached.items():
        has = max((each.call.last or 0 for each in history.handled_by(server) if each.accepted), default=0)
        is_stopped = has_trait(failure.kind, Trait.RAISED) and failure.servers[:1] == (leader,)
        if (
            server != leader
            and max(has, index) < taken.index
            and (is_stopped or _stands_still(history, failure, taken))
        ):
            text = f"S{server} lacks index {max(has, index) + 1}, which only the snapshot of S{leader} has"
            return taken, f"{text}, but no server has ever sent InstallSnapshot"
    return None


_ELECTS = ("^(?!.*(time|reset|postpone)).*(elect|campaign)", "tick", "^(make|init)$")
_SENDS = ("^(?!.*(time|reset|last)).*(heartbeat|broadcast|replicat)", "leader", "tick")
RESTORE, NO_ENTRIES = "no_restore", "no_entries"
DUTIES = (
    Duty(
        "no_request",
        _no_request,
        paper.ELECTION,
        "Figure 2, Candidates: after an election timeout, begin a term and send RequestVote to all other servers",
        "starts no election yet",
        _ELECTS,
        r"\.call(_async)?\(|request_?vote",
    ),
    Duty(
        "no_vote",
        _no_vote,
        paper.ONE_VOTE,
        "Figure 2, RequestVote: reply with your term, and grant or refuse the vote",
        "does nothing yet",
        ("^requestvote$",),
    ),
    Duty(
        "no_state",
        _no_state,
        paper.CONTRACT,
        "return the current term, and whether this server leads",
        "returns a placeholder",
        ("^getstate$",),
    ),
    Duty(
        "no_heartbeat",
        _no_heartbeat,
        paper.ELECTION,
        "Figure 2, Leaders: send AppendEntries to all servers after the election, and again while idle",
        "sends no heartbeat yet",
        _SENDS,
        "append_?entries",
    ),
    Duty(
        "no_start",
        _no_start,
        paper.REPLICATION,
        "Figure 2, Leaders: append the command to the log, and return its index and the term",
        "takes no command yet",
        ("^start$",),
        "",
    ),
    Duty(
        NO_ENTRIES,
        _no_entries,
        paper.REPLICATION,
        "Figure 2, Leaders: send each follower the entries from its next_index on",
        "sends no entries yet",
        (),
        r"(?<![a-z_])entries\b",
    ),
    Duty(
        "no_apply",
        _no_apply,
        paper.ORDER,
        "Figure 2, All Servers: give each committed entry to the service, in order",
        "applies nothing yet",
        ("appl", "^(make|init)$"),
        r"command_?valid|command_?index|applymsg[({]|\.apply\(",
    ),
    Duty(
        "no_save",
        _no_save,
        paper.PERSISTENCE,
        "Figure 2, State: save current_term, voted_for and the log before a message depends on them",
        "saves nothing yet",
        ("^persist$", "^(?!read|load|restore).*(persist(?!er)|save)"),
        r"\.save_?(raft_?state|state_?and_?snapshot)\(|(persister|self)\.save\(",
    ),
    Duty(
        RESTORE,
        _no_restore,
        paper.PERSISTENCE,
        "Figure 2, State: after a restart, take current_term, voted_for and the log from the saved state",
        "restores nothing yet",
        ("^readpersist", "^(restore|load)(state)?$"),
    ),
    Duty(
        "no_snapshot",
        _no_snapshot,
        paper.SNAPSHOT,
        "§7, Figure 13: discard the log up to the snapshot's index, and save the snapshot with the state",
        "does nothing yet",
        ("^snapshot$",),
    ),
    Duty(
        "no_install",
        _no_install,
        paper.AFTER_A_SNAPSHOT,
        "Figure 13: send InstallSnapshot to a follower whose next entry is in the snapshot",
        "sends no snapshot yet",
        (),
        "install_?snapshot",
    ),
)
"""In the order in which the lab asks for them."""
ELECTIONS = DUTIES[0]


def missed_duties(history: RunHistory, failure: Failure) -> Iterator[tuple[Duty, Cause]]:
    """Yield the duties that no server has done, and whose absence can explain a failure."""
    for duty in DUTIES:
        if occasion := duty.missed(history, failure):
            yield duty, Cause(duty.name, (), occasion[1], duty.task, occasion[0], rule=duty.rule)
