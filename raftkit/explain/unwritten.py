"""What has never happened on any server although it was due: the usual sign of a function that is not written yet.

Each requirement is a fact of the trace, so it holds for any Raft. An instrumented run then looks at the source
(``instrumented/stubs.py``). If a statement exists that would meet it, the function is written and wrong, and the
invariants explain it.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from raftkit.explain.cause import Cause, at
from raftkit.explain.from_trace.votes import claims_to_lead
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
from raftkit.trace.calls import Handling
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory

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
        statement: One for a field, function, type or text in a statement that meets it, in the words of the contract
            or the paper.
        contract_call: One for a method of the contract whose call meets it. A function of the lab's own is not that.
    """

    name: str
    missed: Callable[[RunHistory, Failure], _Miss]
    rule: paper.PaperRule
    task: str
    words: str
    functions: tuple[str, ...] = ()
    statement: str = ""
    contract_call: str = ""

    @property
    def is_met_by_a_statement(self) -> bool:
        """If not, the function is the contract's own, and counts as written once it uses any field of the server."""
        return bool(self.statement or self.contract_call)


def _stands_still(history: RunHistory, failure: Failure, since: Event) -> bool:
    """Whether a test has waited in vain, for long after an event. A crash, violation or hung call has another cause."""
    has_waited = has_trait(failure.kind, Trait.BY_STEP) or failure.kind in ("TooFewRPCs", "TooFewBytes")
    has_other_cause = (
        has_trait(failure.kind, Trait.SAFETY | Trait.RAISED) or failure.any_evidence.unreturned_call
    )
    return has_waited and not has_other_cause and history.end_ns - since.at_ns > PATIENCE_NS


def _no_request(history: RunHistory, failure: Failure) -> _Miss:
    """There are several servers, and none has ever sent a request: nothing starts an election."""
    created = history.all(ServerCreated)
    is_silent = history.size > 1 and not history.calls
    if created and is_silent and _stands_still(history, failure, created[0]):
        return created[0], f"No server has sent a request by {at(history.events[-1])}"
    return None


def _no_vote(history: RunHistory, failure: Failure) -> _Miss:
    """All replies of the run are to RequestVote, and none has a value in any field: that handler is empty."""
    replies = history.replies
    if not replies or not all(each.call.is_vote_request and _is_blank(each) for each in replies):
        return None
    first = replies[0].last_event
    text = f"Servers have answered RequestVote {len(replies):,} times, and no reply had a value in any field"
    return (first, text) if _stands_still(history, failure, first) else None


def _is_blank(handling: Handling) -> bool:
    """Whether a reply has no fields, or only zero values in them."""
    fields = handling.reply.reply if handling.reply else None
    return type(fields) is not dict or not any(fields.values())


def _no_state(history: RunHistory, failure: Failure) -> _Miss:
    """get_state() has always returned term 0 and no leadership, even after its server had sent a later term."""
    sent = next((call for call in history.calls if call.term), None)
    if sent is None or any(each.term or each.leader for each in history.all(StateRead)):
        return None
    was_asked_since = history.latest(StateRead, sent.source, after=sent.request) is not None
    text = f"get_state() has always returned term 0, although S{sent.source} sent term {sent.term}"
    return (sent.request, text) if was_asked_since else None


def _no_heartbeat(history: RunHistory, failure: Failure) -> _Miss:
    """A server has told the tester that it leads, but all requests of the run are RequestVote."""
    claims: list[StateRead | Started] = [each for each in history.all(StateRead) if each.leader]
    first = min([*claims, *history.starts], key=history.line, default=None)
    if first is None or first.term <= 0:  # the handout's start() calls every server the leader of term -1
        return None
    has_only_elections = bool(history.calls) and all(call.is_vote_request for call in history.calls)
    if has_only_elections and _stands_still(history, failure, history.events[0]):
        return (
            first,
            f"S{first.server} said at {at(first)} that it is the leader, but no server has ever sent AppendEntries",
        )
    return None


def _no_start(history: RunHistory, failure: Failure) -> _Miss:
    """start() has only returned the handout's placeholders, or has refused every command, also on a leader."""
    if accepted := history.starts:
        is_placeholder = all(each.index == each.term == PLACEHOLDER for each in accepted)
        text = f"start() has always returned index -1 and term -1, first on S{accepted[0].server}"
        return (accepted[0], text) if is_placeholder else None
    leaders = {server_of(claim) for _, claim in claims_to_lead(history)}
    refusal = next((each for each in history.all(Started) if each.server in leaders), None)
    if refusal and _stands_still(history, failure, refusal):
        return refusal, "start() has never accepted a command, not even on a leader"
    return None


def _no_entries(history: RunHistory, failure: Failure) -> _Miss:
    """A leader has accepted a command, and there are requests other than RequestVote, but none can hold an entry."""
    requests = [call.request.args for call in history.calls if not call.is_vote_request]
    if not history.starts or not requests or any(map(_may_hold_entries, requests)):
        return None
    if _has_replicated(history):
        return None  # followers may fetch their entries
    first = history.starts[0]
    text = f"S{first.server} accepted a command at {at(first)}, but no request has ever carried an entry"
    return (first, text) if _stands_still(history, failure, first) else None


def _has_replicated(history: RunHistory) -> bool:
    """Whether two servers have applied the same entry."""
    pairs = ((each, history.first_applied[each.index]) for each in history.all(Applied))
    return any(each.server != first.server and each.command == first.command for each, first in pairs)


def _may_hold_entries(args: Any) -> bool:
    """Whether a request has more than numbers and empty values. Entries may travel in any form, also as bytes."""
    values = args.values() if type(args) is dict else [args]
    return any(value and type(value) not in (int, bool) for value in values)


def _no_apply(history: RunHistory, failure: Failure) -> _Miss:
    """A majority has long had entries, and their leader knew it, but no server has ever applied one."""
    if history.all(Applied) or not history.starts:
        return None
    if history.changes_members:
        return None  # a majority of all servers need not be one of the voters
    holders: set[int] = set()
    for call in history.appends:
        if not (call.is_accepted and call.answer and call.last_index):
            continue
        holders |= {call.source, call.target}
        if history.quorum.is_majority(holders) and _stands_still(history, failure, call.answer):
            return (
                call.answer,
                f"A majority had entries at {at(call.answer)}, but no service has ever received an entry",
            )
    return None


def _first_restart(history: RunHistory) -> ServerCreated | None:
    return next((each for each in history.all(ServerCreated) if each.incarnation > 1), None)


def _no_save(history: RunHistory, failure: Failure) -> _Miss:
    """No server has ever saved, and that mattered: one has restarted, or the failure is about saving."""
    if history.all(Persisted) or not history.calls:
        return None
    if restart := _first_restart(history):
        return restart, (
            f"S{restart.server} restarted at {at(restart)} with no state: no server has ever persisted anything"
        )
    if rule_of(failure.kind) in (paper.PERSISTENCE, paper.SAVED_TERM):
        first = history.calls[0]
        text = (
            f"S{first.source} began a term at {at(first.request)}, but no server has ever persisted anything"
        )
        return history.events[-1], text
    return None


def _no_restore(history: RunHistory, failure: Failure) -> _Miss:
    """A server has restarted with a saved state, so restoring was due.

    The trace cannot show what a server has read. Only the source tells whether this requirement is met.
    """
    restart = _first_restart(history)
    if restart and restart.state_bytes:
        return restart, f"S{restart.server} restarted at {at(restart)} with {restart.state_bytes} saved bytes"
    return None


def _no_snapshot(history: RunHistory, failure: Failure) -> _Miss:
    """A test needs snapshots and the services have made some, but no server has saved, sent or applied one."""
    taken = history.all(SnapshotTaken)
    is_needed = failure.kind == "Vacuous" or rule_of(failure.kind) in (paper.SNAPSHOT, paper.FREED_ENTRIES)
    if not taken or not is_needed:
        return None
    may_have_saved = (
        _has_saved_a_snapshot(history) or history.has_files
    )  # the trace does not show what files hold
    has_passed_on = history.all(SnapshotApplied) or any(call.is_snapshot for call in history.calls)
    if may_have_saved or has_passed_on:
        return None
    return taken[
        0
    ], f"The services have called snapshot() {len(taken):,} times, but no server has saved or sent a snapshot"


def _has_saved_a_snapshot(history: RunHistory) -> bool:
    return any(each.snapshot_bytes for each in history.all(Persisted))


def _no_install(history: RunHistory, failure: Failure) -> _Miss:
    """A follower lacks an entry that the last leader has only in its snapshot, and nobody ever sent InstallSnapshot."""
    leader = history.last_leader
    if leader is None or not _compacts_but_never_installs(history):
        return None
    taken = history.latest(SnapshotTaken, leader)
    if taken is None:
        return None
    # Such a leader either stands still, or raises when it looks for the entry that it has discarded.
    has_raised = has_trait(failure.kind, Trait.RAISED) and failure.servers[:1] == (leader,)
    if not (has_raised or _stands_still(history, failure, taken)):
        return None
    for follower in history.reached:
        if follower != leader and (last_index := _last_index_had(history, follower)) < taken.index:
            text = f"S{follower} lacks index {last_index + 1}, which only the snapshot of S{leader} has"
            return taken, f"{text}, but no server has ever sent InstallSnapshot"
    return None


def _compacts_but_never_installs(history: RunHistory) -> bool:
    """Whether servers save snapshots, and send only RequestVote and AppendEntries, with the service's own indexes."""
    has_only_these = all(call.is_vote_request or call.is_append for call in history.calls)
    return has_only_these and _has_saved_a_snapshot(history) and not history.has_own_indexes


def _last_index_had(history: RunHistory, server: int) -> int:
    """Return the highest index that a server has acknowledged in any request, or has applied."""
    acknowledged = (each.call.last_index or 0 for each in history.handled_by(server) if each.is_accepted)
    return max([history.applied_index(server), *acknowledged])


SAVING_FUNCTIONS = (
    "^persist$",
    "^(?!read|load|restore).*(persist(?!er)|save)",
    "^readpersist",
    "^(restore|load)(state)?$",
)
"""The handouts have ``persist`` and ``readPersist``, which are empty until part C."""
RESTORE, NO_ENTRIES, NO_APPLY, NO_INSTALL = "no_restore", "no_entries", "no_apply", "no_install"
REQUIREMENTS = (
    Requirement(
        name="no_request",
        missed=_no_request,
        rule=paper.ELECTION,
        task="Figure 2, Candidates: after an election timeout, start a new term and send RequestVote to all other "
        "servers",
        words="starts no election yet",
        # `startElection`, and not `resetElectionTimer`; else the `ticker` of the handout, or `Make`.
        functions=("^(?!.*(time|reset|postpone)).*(elect|campaign)", "tick", "^(make|init)$"),
        statement="requestvote",
        contract_call="^call(async)?$",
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
        task="return the current term, and whether this server is the leader",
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
        statement="appendentries",
    ),
    Requirement(
        name="no_start",
        missed=_no_start,
        rule=paper.REPLICATION,
        task="Figure 2, Leaders: append the command to the log, and return its index and the term",
        words="accepts no command yet",
        functions=("^start$",),
    ),
    Requirement(
        name=NO_ENTRIES,
        missed=_no_entries,
        rule=paper.REPLICATION,
        task="Figure 2, Leaders: send each follower the entries from its next_index onward",
        words="sends no entries yet",
        statement="^(entries|:)$",  # the field, and not `AppendEntries`; or a slice, for a field of another name
    ),
    Requirement(
        name=NO_APPLY,
        missed=_no_apply,
        rule=paper.ORDER,
        task="Figure 2, All Servers: give each committed entry to the service, in order",
        words="applies nothing yet",
        functions=("appl", "^(make|init)$"),  # `applier`; or the constructor, which gets the channel
        statement="commandvalid|commandindex",
        contract_call="^apply$",
    ),
    Requirement(
        name="no_save",
        missed=_no_save,
        rule=paper.PERSISTENCE,
        task="Figure 2, State: persist current_term, voted_for and the log before a message depends on them",
        words="persists nothing yet",
        functions=SAVING_FUNCTIONS[:2],
        contract_call="^save(raftstate|stateandsnapshot)?$",  # those of all editions
    ),
    Requirement(
        name=RESTORE,
        missed=_no_restore,
        rule=paper.PERSISTENCE,
        task="Figure 2, State: after a restart, restore current_term, voted_for and the log from the persisted state",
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
        name=NO_INSTALL,
        missed=_no_install,
        rule=paper.AFTER_A_SNAPSHOT,
        task="Figure 13: send InstallSnapshot to a follower whose next entry is in the snapshot",
        words="sends no snapshot yet",
        statement="installsnapshot",
    ),
)
"""In the order in which the lab asks for them."""


def unmet_requirements(history: RunHistory, failure: Failure) -> Iterator[tuple[Requirement, Cause]]:
    """Yield the requirements that no server has met, and whose absence can explain a failure."""
    # An app has no skeleton, and none of the contract's functions.
    for requirement in () if history.is_app else REQUIREMENTS:
        if miss := requirement.missed(history, failure):
            due_since, text = miss
            yield (
                requirement,
                Cause(requirement.name, (), text, requirement.task, due_since, rule=requirement.rule),
            )
