"""What has never happened on any server although it was due: the usual sign of a function that is not written yet.

Each requirement is a fact of the trace, so it holds for any Raft. A watched run then looks at the source
(``watched/unwritten.py``). If a statement exists that would meet it, the function is written and wrong, and the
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
"""A requirement is due after this time. The lab's election timeouts and heartbeats are all shorter."""
PLACEHOLDER = -1
"""The index and the term that ``Start`` returns in the handout of every edition."""

_Miss = tuple[Event, str] | None
"""The event since which a requirement is due, and a sentence that says what has never happened."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Requirement:
    """Something that every Raft does.

    Attributes:
        name: The ``cause`` of an explanation.
        missed: Finds the event since which it is due, if it has never been met and that can explain the failure.
        task: What Figure 2 or 13 asks of the function.
        words: What follows the function's name in a list of defects.
        functions: Regular expressions for the usual names of that function, the likeliest first. Without
            any, it is the function that builds the leader's requests.
        statement: One for the text of a statement that meets it, in the words of the contract or the paper. If it is
            empty, the function is the contract's own, and counts as written once it changes any field of the server.
    """

    name: str
    missed: Callable[[RunHistory, Failure], _Miss]
    rule: paper.PaperRule
    task: str
    words: str
    functions: tuple[str, ...] = ()
    statement: str = ""


def _stands_still(history: RunHistory, failure: Failure, since: Event | None) -> bool:
    """Whether a test has waited in vain, for long after an event. A crash, breach or hung call has another cause."""
    has_waited = has_trait(failure.kind, Trait.BY_STEP) or failure.kind in ("TooFewRPCs", "TooFewBytes")
    is_wrong = has_trait(failure.kind, Trait.SAFETY | Trait.RAISED) or failure.findings.unreturned_call
    return has_waited and not is_wrong and since is not None and history.end_ns - since.at_ns > PATIENCE_NS


def _no_request(history: RunHistory, failure: Failure) -> _Miss:
    first = next(iter(history.all(ServerCreated)), None)
    if first and history.size > 1 and not history.calls and _stands_still(history, failure, first):
        return first, f"No server has sent a request by {at(history.events[-1])}"
    return None


def _no_vote(history: RunHistory, failure: Failure) -> _Miss:
    replies = [each for each in history.replies if each.call.is_vote_request]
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


def _no_state(history: RunHistory, failure: Failure) -> _Miss:
    reads = history.all(StateRead)
    sent = next((call for call in history.calls if call.term), None)
    later = sent and history.latest(StateRead, sent.source, after=sent.request)
    if sent and later and not any(each.term or each.leader for each in reads):
        return (
            sent.request,
            f"get_state() has always returned term 0, although S{sent.source} sent term {sent.term}",
        )
    return None


def _no_heartbeat(history: RunHistory, failure: Failure) -> _Miss:
    claims: list[StateRead | Started] = [
        *(each for each in history.all(StateRead) if each.leader),
        *history.starts,
    ]
    won = min(claims, key=history.line, default=None)
    is_silent = history.calls and all(call.is_vote_request for call in history.calls)
    if won and won.term > 0 and is_silent and _stands_still(history, failure, history.events[0]):
        return (
            won,
            f"S{won.server} said at {at(won)} that it leads, but no server has ever sent AppendEntries",
        )
    return None


def _no_start(history: RunHistory, failure: Failure) -> _Miss:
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


def _no_entries(history: RunHistory, failure: Failure) -> _Miss:
    first = next(iter(history.starts), None)
    requests = [call.request.args for call in history.calls if not call.is_vote_request]
    # Entries may travel in any form, also as bytes, so only numbers and empty values show that there are none.
    values = (value for args in requests for value in (args.values() if type(args) is dict else [args]))
    has_list = any(value and type(value) not in (int, bool) for value in values)
    if first and requests and not has_list and _stands_still(history, failure, first):
        return (
            first,
            f"S{first.server} accepted a command at {at(first)}, but no request has ever carried an entry",
        )
    return None


def _no_apply(history: RunHistory, failure: Failure) -> _Miss:
    if history.all(Applied) or history.changes_members or not history.starts:
        return None
    holders = set()
    for call in history.calls:
        if call.is_append and call.is_accepted and call.answer and call.last_index:
            holders |= {call.source, call.target}
            if history.quorum.is_majority(holders) and _stands_still(history, failure, call.answer):
                return (
                    call.answer,
                    f"A majority had entries at {at(call.answer)}, but no service has ever got one",
                )
    return None


def _restart(history: RunHistory) -> ServerCreated | None:
    return next((each for each in history.all(ServerCreated) if each.incarnation > 1), None)


def _no_save(history: RunHistory, failure: Failure) -> _Miss:
    if history.all(Persisted) or not (calls := history.calls):
        return None
    if restart := _restart(history):
        return restart, f"S{restart.server} restarted at {at(restart)} with nothing: no server has ever saved"
    if rule_of(failure.kind) in (paper.PERSISTENCE, paper.SAVED_TERM):
        return history.events[
            -1
        ], f"S{calls[0].source} began a term at {at(calls[0].request)}, but no server has ever saved"
    return None


def _no_restore(history: RunHistory, failure: Failure) -> _Miss:
    """The trace cannot show what a server has read, so only the source tells whether this one is met."""
    restart = _restart(history)
    if restart and restart.state_bytes:
        return restart, f"S{restart.server} restarted at {at(restart)} with {restart.state_bytes} saved bytes"
    return None


def _no_snapshot(history: RunHistory, failure: Failure) -> _Miss:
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


def _no_install(history: RunHistory, failure: Failure) -> _Miss:
    if not history.calls or not all(call.is_vote_request or call.is_append for call in history.calls):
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
        has = max(
            (each.call.last_index or 0 for each in history.handled_by(server) if each.is_accepted), default=0
        )
        is_stopped = has_trait(failure.kind, Trait.RAISED) and failure.servers[:1] == (leader,)
        if (
            server != leader
            and max(has, index) < taken.index
            and (is_stopped or _stands_still(history, failure, taken))
        ):
            text = f"S{server} lacks index {max(has, index) + 1}, which only the snapshot of S{leader} has"
            return taken, f"{text}, but no server has ever sent InstallSnapshot"
    return None


SAVING_FUNCTIONS = (
    "^persist$",
    "^(?!read|load|restore).*(persist(?!er)|save)",
    "^readpersist",
    "^(restore|load)(state)?$",
)
"""The handouts have ``persist`` and ``readPersist``, which are empty until part C."""
RESTORE, NO_ENTRIES = "no_restore", "no_entries"
REQUIREMENTS = (
    Requirement(
        name="no_request",
        missed=_no_request,
        rule=paper.ELECTION,
        task="Figure 2, Candidates: after an election timeout, begin a term and send RequestVote to all other servers",
        words="starts no election yet",
        # `startElection`, and not `resetElectionTimer`; else the `ticker` of the handout, or `Make`.
        functions=("^(?!.*(time|reset|postpone)).*(elect|campaign)", "tick", "^(make|init)$"),
        statement=r"\.call(_async)?\(|request_?vote",
    ),
    Requirement(
        name="no_vote",
        missed=_no_vote,
        rule=paper.ONE_VOTE,
        task="Figure 2, RequestVote: reply with your term, and grant or refuse the vote",
        words="does nothing yet",
        functions=("^requestvote$",),
    ),
    Requirement(
        name="no_state",
        missed=_no_state,
        rule=paper.CONTRACT,
        task="return the current term, and whether this server leads",
        words="returns a placeholder",
        functions=("^getstate$",),
    ),
    Requirement(
        name="no_heartbeat",
        missed=_no_heartbeat,
        rule=paper.ELECTION,
        task="Figure 2, Leaders: send AppendEntries to all servers after the election, and again while idle",
        words="sends no heartbeat yet",
        # `broadcastHeartbeat`, and not `lastHeartbeatTime`; else `becomeLeader`, or the handout's loop.
        functions=("^(?!.*(time|reset|last)).*(heartbeat|broadcast|replicat)", "leader", "tick"),
        statement="append_?entries",
    ),
    Requirement(
        name="no_start",
        missed=_no_start,
        rule=paper.REPLICATION,
        task="Figure 2, Leaders: append the command to the log, and return its index and the term",
        words="takes no command yet",
        functions=("^start$",),
    ),
    Requirement(
        name=NO_ENTRIES,
        missed=_no_entries,
        rule=paper.REPLICATION,
        task="Figure 2, Leaders: send each follower the entries from its next_index on",
        words="sends no entries yet",
        statement=r"(?<![a-z_])entries\b",  # the field, and not `AppendEntries`
    ),
    Requirement(
        name="no_apply",
        missed=_no_apply,
        rule=paper.ORDER,
        task="Figure 2, All Servers: give each committed entry to the service, in order",
        words="applies nothing yet",
        functions=("appl", "^(make|init)$"),  # `applier`; or the constructor, which gets the channel
        # An applier that only passes messages on, as in `applyCh <- message`, is written, too.
        statement=r"command_?valid|command_?index|applymsg[({]|\.apply\(|apply_?ch(\.put\(| *<-)",
    ),
    Requirement(
        name="no_save",
        missed=_no_save,
        rule=paper.PERSISTENCE,
        task="Figure 2, State: save current_term, voted_for and the log before a message depends on them",
        words="saves nothing yet",
        functions=SAVING_FUNCTIONS[:2],
        statement=r"\.save_?(raft_?state|state_?and_?snapshot)\(|(persister|self)\.save\(",  # those of all editions
    ),
    Requirement(
        name=RESTORE,
        missed=_no_restore,
        rule=paper.PERSISTENCE,
        task="Figure 2, State: after a restart, take current_term, voted_for and the log from the saved state",
        words="restores nothing yet",
        functions=SAVING_FUNCTIONS[2:],
    ),
    Requirement(
        name="no_snapshot",
        missed=_no_snapshot,
        rule=paper.SNAPSHOT,
        task="§7, Figure 13: discard the log up to the snapshot's index, and save the snapshot with the state",
        words="does nothing yet",
        functions=("^snapshot$",),
    ),
    Requirement(
        name="no_install",
        missed=_no_install,
        rule=paper.AFTER_A_SNAPSHOT,
        task="Figure 13: send InstallSnapshot to a follower whose next entry is in the snapshot",
        words="sends no snapshot yet",
        statement="install_?snapshot",
    ),
)
"""In the order in which the lab asks for them."""
ELECTIONS = REQUIREMENTS[0]


def unmet_requirements(history: RunHistory, failure: Failure) -> Iterator[tuple[Requirement, Cause]]:
    """Yield the requirements that no server has met, and whose absence can explain a failure."""
    for requirement in REQUIREMENTS:
        if miss := requirement.missed(history, failure):
            yield (
                requirement,
                Cause(requirement.name, (), miss[1], requirement.task, miss[0], rule=requirement.rule),
            )
