"""Dissertation §4: violations of safety while members change.

``member_progress.py`` has those that stop a group.
"""

from collections.abc import Iterator

from raftkit.explain.cause import Cause, FailureContext, at, listed_servers, who
from raftkit.explain.from_trace._calls import last_answers
from raftkit.model.evidence import ChangeEntry
from raftkit.model.paper_rules import MAJORITY_OF_MEMBERS
from raftkit.trace import (
    ChangeAsked,
    Event,
    MembersRead,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.causality import server_of
from raftkit.trace.history import RunHistory

_WRONG_CHANGES = {
    "ChangeWhileOpen": ("change_while_open", "while the change at index {before} was not committed"),
    "UnsafeChange": (
        "unsafe_change",
        "whose majorities need not overlap with those of the previous configuration",
    ),
    "ChangeBeforeCommit": ("change_before_commit", "before it had committed an entry of term {term}"),
}
"""By the kind of failure: the cause's name, and why the leader was not allowed to make the change."""
_KEPT_CHANGES: dict[type[Event], tuple[str, str]] = {
    SnapshotApplied: ("change_kept_over_snapshot", "installed a snapshot"),
    SnapshotTaken: ("change_kept_in_snapshot", "took a snapshot"),
    ServerCreated: ("change_kept_after_restart", "restarted"),
}
"""What may have kept an overwritten change in force, the likeliest first, with the cause's name."""


# -- changes that a leader must not make -------------------------------------------


def wrong_change(context: FailureContext) -> Iterator[Cause]:
    """Point to the request with a configuration that its leader must not have appended. The check has said why."""
    history, step, failure = context.history, context.last, context.failure
    if type(step) is not RpcSent or failure.kind not in _WRONG_CHANGES:
        return
    name, why = _WRONG_CHANGES[failure.kind]
    change, previous = failure.any_evidence.changes
    text = f"it sent a change at index {change.index}, {why.format(before=previous.index, term=change.term)}"
    proofs = [*_last_asked(history, step.source), *_first_sent(history, previous)]
    yield Cause(name, (step.source,), f"{who(step)}: {text}", step=step, proofs=proofs)


def _last_asked(history: RunHistory, server: int) -> list[Event]:
    """Return the last event at which a server was asked for a change, if there is one."""
    asked = history.latest(ChangeAsked, server)
    return [asked] if asked else []


def _first_sent(history: RunHistory, change: ChangeEntry) -> list[Event]:
    """Return the request in which the check has first seen a change, if it came in one."""
    return [call.request for call in history.calls if call.request.call == change.call]


# -- a server's configuration is the latest one in its log -------------------------


def wrong_members(context: FailureContext) -> Iterator[Cause]:
    """A server reports other members than its log has. Tell apart three ways to get there.

    It keeps a change that was overwritten, it forgot its members at a restart, or it did not follow its log.
    """
    history, step, evidence = context.history, context.last, context.failure.any_evidence
    if type(step) is not MembersRead:
        return
    in_log, *in_use = (
        evidence.changes
    )  # the second one is there if the reported members are those of some change
    proofs = [request for change in evidence.changes for request in _first_sent(history, change)]
    last_other, first_wrong = _start_of_report(history, step)
    if in_use and evidence.is_change_replaced:
        got_change = min([first_wrong, *_messages_with(history, step.server, in_use[0])], key=history.line)
        keeper = _what_kept_change(history, step.server, got_change)
        yield _overwritten_change_cause(step, in_use[0], in_log, keeper, proofs)
    elif last_other and (restart := history.restart(step.server, last_other, first_wrong)):
        yield _members_lost_cause(step, last_other, restart)
    else:
        yield _members_not_from_log_cause(step, in_log, proofs)


def _start_of_report(history: RunHistory, report: MembersRead) -> tuple[MembersRead | None, MembersRead]:
    """Return a server's last report of other members than these, if any, and its first report after that one."""
    reports = history.reports_of(report.server)
    others = [position for position, each in enumerate(reports) if each.members != report.members]
    return (reports[others[-1]], reports[others[-1] + 1]) if others else (None, reports[0])


def _messages_with(history: RunHistory, server: int, change: ChangeEntry) -> Iterator[Event]:
    """Yield the messages with which a server has sent or accepted a change, in the term of that change."""
    for call in history.appends:
        if call.term != change.term or not call.carries(change.index):
            continue
        if call.source == server:
            yield call.request
        elif call.target == server:
            yield from (each.last_event for each in call.handlings if each.is_accepted)


def _what_kept_change(history: RunHistory, server: int, got_change: Event) -> Event | None:
    """Return a snapshot or a restart of a server since it got a change. Either one may have made the change stick."""
    events = (history.latest(kind, server, after=got_change) for kind in _KEPT_CHANGES)
    return next(filter(None, events), None)


# -- majorities are those of the configuration -------------------------------------


def miscounted_members(context: FailureContext) -> Iterator[Cause]:
    """A server leads or commits with servers that are no majority of its configuration.

    The check has said which servers these were. This collects their answers as the proof.
    """
    history, step, failure = context.history, context.last, context.failure
    count = failure.any_evidence.count
    if step is None or count is None or (server := server_of(step)) is None:
        return
    is_election = failure.kind == "ElectedWithoutMajority"
    in_term = (call for call in history.sent_by(server) if call.term == failure.term)
    answers = last_answers(
        call
        for call in in_term
        if call.is_vote_request == is_election and call.is_accepted and call.target in count.counted
    )
    proofs = [*_last_asked(history, server), *answers.values()]
    yield _miscounted_members_cause(context, server, step, proofs)


# -- wording -----------------------------------------------------------------------


def _overwritten_change_cause(
    report: MembersRead, in_use: ChangeEntry, in_log: ChangeEntry, keeper: Event | None, proofs: list[Event]
) -> Cause:
    """Say that a server uses a change that its log has lost. The cause is named after what may have kept it."""
    name = "overwritten_change_kept"
    text = (
        f"{who(report)}: it uses the change at index {in_use.index} of term {in_use.term}, which is not in its log "
        f"any more. Its log has the configuration at index {in_log.index}"
    )
    if keeper is not None:
        name, action = _KEPT_CHANGES[type(keeper)]
        text += f". After it got that change, it {action} at {at(keeper)}"
        proofs = [*proofs, keeper]
    advice = (
        "use the latest configuration that the log or the snapshot has, and discard a configuration that was "
        "overwritten"
    )
    return Cause(name, (report.server,), text, advice, report, proofs)


def _members_lost_cause(report: MembersRead, before: MembersRead, restart: Event) -> Cause:
    """Say that a server has used other members since a restart than before it."""
    return Cause(
        "members_lost_at_restart",
        (report.server,),
        f"{who(report)}: it uses {report.members}. Before its restart at {at(restart)}, it used {before.members}",
        "after a restart, take the latest configuration from the saved log, or else from the snapshot",
        step=report,
        proofs=[before, restart],
    )


def _members_not_from_log_cause(report: MembersRead, in_log: ChangeEntry, proofs: list[Event]) -> Cause:
    """Say that a server does not use the latest configuration of its log."""
    return Cause(
        "members_not_from_log",
        (report.server,),
        f"{who(report)}: it uses {report.members}, and not the configuration at index {in_log.index} of its log",
        "reload the configuration from the log whenever the log changes",
        step=report,
        proofs=proofs,
    )


def _miscounted_members_cause(
    context: FailureContext, server: int, step: Event, proofs: list[Event]
) -> Cause:
    """Say with which servers a leader won or committed, and which of them are no voters."""
    failure, count = context.failure, context.failure.any_evidence.count
    assert count is not None
    if failure.kind == "ElectedWithoutMajority":
        action = f"led term {failure.term} with the votes of"
    else:
        action = f"committed index {failure.index} with"
    name, text = "too_few_voters", f"{who(step)}: it {action} {listed_servers(count.counted)} only"
    if non_voters := [each for each in count.counted if each not in count.voters]:
        name = "non_voter_counted"
        text += f", and {listed_servers(non_voters)} {'is not a voter' if len(non_voters) == 1 else 'are not voters'}"
    if report := context.history.latest(MembersRead, server):
        text += f". When last asked, it used {report.members}"
    return Cause(name, (server,), text, step=step, proofs=proofs, rule=MAJORITY_OF_MEMBERS)
