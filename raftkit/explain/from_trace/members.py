"""Thesis §4: the causes of failures in tests that change members."""

from collections.abc import Iterator

from raftkit.explain.cause import Cause, FailureContext, at, listed_servers, no_event, no_request, who
from raftkit.explain.from_trace.votes import first_claims
from raftkit.explain.history import RunHistory
from raftkit.model import MS, SECOND
from raftkit.model.evidence import ChangeEntry
from raftkit.model.paper_rules import AVAILABLE_MEMBERS, COMMIT, ELECTION, MAJORITY_OF_MEMBERS, ONE_CHANGE
from raftkit.trace import (
    Applied,
    ChangeAnswered,
    ChangeAsked,
    Event,
    MembersRead,
    RpcAnswered,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
)
from raftkit.trace.calls import Call, Handling
from raftkit.trace.causality import server_of
from raftkit.trace.messages import field

LATELY_NS = 3 * SECOND
"""A standstill is explained by what servers have done, or not done, for so long."""
HEARD_NS = 150 * MS
"""No election timeout is shorter (Raft §5.2)."""

_WRONG_CHANGES = {
    "ChangeWhileOpen": ("change_while_open", "while the change at index {before} was not committed"),
    "UnsafeChange": (
        "unsafe_change",
        "whose majorities need not overlap with those of the configuration before it",
    ),
    "ChangeBeforeCommit": ("change_before_commit", "before it had committed an entry of term {term}"),
}
_KEPT_CHANGES: dict[type[Event], tuple[str, str]] = {
    SnapshotApplied: ("change_kept_over_snapshot", "installed a snapshot"),
    SnapshotTaken: ("change_kept_in_snapshot", "took a snapshot"),
    ServerCreated: ("change_kept_after_restart", "restarted"),
}
"""What may have kept an overwritten change in force, the likeliest first, with the cause's name."""


def wrong_change(context: FailureContext) -> Iterator[Cause]:
    """A leader sent a configuration that it must not have appended."""
    history, step, failure = context.history, context.last, context.failure
    if type(step) is RpcSent and failure.kind in _WRONG_CHANGES:
        name, how = _WRONG_CHANGES[failure.kind]
        change, before = failure.findings.changes
        text = (
            f"it sent a change at index {change.index}, {how.format(before=before.index, term=change.term)}"
        )
        proofs = [history.latest(ChangeAsked, step.source), *_first_sent(history, before)]
        yield Cause(name, (step.source,), f"{who(step)}: {text}", "", step, [*filter(None, proofs)])


def changes_without_answers(context: FailureContext) -> Iterator[Cause]:
    """A leader went through several configurations, and had no answer from any server meanwhile."""
    history = context.history
    applied = next((each for each in history.all(Applied) if each.index == context.index), None)
    if applied is None:
        return
    server = applied.server
    events = history.of(server, history.latest(RpcAnswered, server, before=applied), applied)
    begun = [each for each in events if type(each) is ChangeAnswered and each.accepted]
    if len(begun) > 1:
        text = (
            f"{who(begun[1])}: it began a change to {begun[1].members}, though no server had answered it since it "
            f"began the change to {begun[0].members}"
        )
        advice = "refuse a change until the change before it is committed"
        yield Cause(
            "change_while_open", (server,), text, advice, begun[1], [begun[0], applied], rule=ONE_CHANGE
        )


def wrong_members(context: FailureContext) -> Iterator[Cause]:
    """A server reports other members than its log has. What it did last with its log is the place to look at."""
    history, step, findings = context.history, context.last, context.failure.findings
    if type(step) is not MembersRead:
        return
    server, (right, *wrong) = step.server, findings.changes
    reports = [each for each in history.all(MembersRead) if each.server == server]
    other = next((each for each in reversed(reports) if each.members != step.members), None)
    since: Event = next(each for each in reports if other is None or history.line(each) > history.line(other))
    proofs: list[Event] = [each for change in findings.changes for each in _first_sent(history, change)]
    if wrong and findings.is_change_replaced:
        since = min([since, *_shown_by(history, server, wrong[0])], key=history.line)
        name = "overwritten_change_kept"
        text = f"it uses the change at index {wrong[0].index} of term {wrong[0].term}, which is not in its log any more"
        text += f". Its log has the configuration at index {right.index}"
        advice = "use the latest configuration that the log or the snapshot has, and forget one that was overwritten"
        for kind, (its_name, action) in _KEPT_CHANGES.items():
            if event := history.latest(kind, server, since):
                name = its_name
                text += f". After it got that change, it {action} at {at(event)}"
                proofs.append(event)
                break
    elif other and (restart := history.restart(server, other, since)):
        name = "members_lost_at_restart"
        text = f"it uses {step.members}. Before its restart at {at(restart)}, it used {other.members}"
        advice = (
            "after a restart, take the latest configuration from the saved log, or else from the snapshot"
        )
        proofs = [other, restart]
    else:
        name = "members_not_from_log"
        text = f"it uses {step.members}, and not the configuration at index {right.index} of its log"
        advice = "take the configuration from the log again whenever the log changes"
    yield Cause(name, (server,), f"{who(step)}: {text}", advice, step, proofs)


def _shown_by(history: RunHistory, server: int, change: ChangeEntry) -> Iterator[Event]:
    """The messages with which a server has sent or accepted a change, in the term of that change."""
    for call in history.calls:
        if call.is_append and call.term == change.term and call.carries(change.index):
            if call.source == server:
                yield call.request
            elif call.target == server:
                yield from (each.last_event for each in call.handlings if each.is_accepted)


def _first_sent(history: RunHistory, change: ChangeEntry) -> list[Event]:
    return [call.request for call in history.calls if call.request.call == change.call]


def miscounted_members(context: FailureContext) -> Iterator[Cause]:
    """A server leads or commits with servers that are no majority of its configuration."""
    history, step, failure = context.history, context.last, context.failure
    count = failure.findings.count
    if step is None or count is None or (server := server_of(step)) is None:
        return
    is_election = failure.kind == "ElectedWithoutMajority"
    action = (
        f"led term {failure.term} with the votes of"
        if is_election
        else f"committed index {failure.index} with"
    )
    text = f"{who(step)}: it {action} {listed_servers(count.counted)} only"
    name = "too_few_voters"
    if others := [each for each in count.counted if each not in count.voters]:
        name = "non_voter_counted"
        text += f", and {listed_servers(others)} {'is no voter' if len(others) == 1 else 'are no voters'}"
    if report := history.latest(MembersRead, server):
        text += f". When last asked, it used {report.members}"
    answers = {
        call.target: call.answer
        for call in history.calls
        if (call.source, call.term, call.is_vote_request) == (server, failure.term, is_election)
        and call.is_accepted
        and call.answer
        and call.target in count.counted
    }
    proofs = [history.latest(ChangeAsked, server), *answers.values()]
    yield Cause(name, (server,), text, "", step, [*filter(None, proofs)], rule=MAJORITY_OF_MEMBERS)


def disjoint_majorities(context: FailureContext) -> Iterator[Cause]:
    """Two servers won one term with different voters. That shows no server's step to be wrong, so none is named."""
    history, term = context.history, context.term
    texts: list[str] = []
    proofs: list[Event] = []
    electorates: list[set[int]] = []
    for server, claim in first_claims(history, term).items() if term is not None else ():
        ballots = [
            call for call in history.calls if call.is_ballot and (call.source, call.term) == (server, term)
        ]
        report = history.latest(MembersRead, server, before=claim)
        if report is None or any(call.answer and call.is_accepted is None for call in ballots):
            return
        votes = {call.target: call.answer for call in ballots if call.is_accepted and call.answer}
        electorates.append({server, *votes})
        texts.append(
            f"S{server} had the votes of {listed_servers({server, *votes})}, and last reported {report.members}"
        )
        proofs += [report, *votes.values(), claim]
    if len(electorates) == 2 and not electorates[0] & electorates[1]:
        text = ". ".join([f"The two leaders of term {term} have no voter in common", *texts])
        yield Cause("disjoint_majorities", (), text, proofs=proofs, rule=ONE_CHANGE)


def voter_does_not_stand(context: FailureContext) -> Iterator[Cause]:
    """A server that is a voter in its own configuration has no leader, gives no vote, and yet sends nothing."""
    history = context.history
    since_ns = history.end_ns - LATELY_NS
    for server in sorted(history.reached):
        reports = [each for each in history.of(server) if type(each) is MembersRead]
        report = next((each for each in reversed(reports) if each.is_new), reports[0] if reports else None)
        if report is None or server not in report.members.voters:
            continue
        led = [each.last_event for each in history.handled_by(server) if _restarts_timer(each)]
        sent = history.latest(RpcSent, server)
        since = max([report, history.restart(server) or report, sent or report, *led[-1:]], key=history.line)
        if since.at_ns < min(since_ns, reports[-1].at_ns) and len(report.members.voters) > 1:
            text = (
                f"S{server} uses {report.members}. Since {at(since)} it has heard no leader and has given no vote, "
                "but it has begun no election"
            )
            advice = "let every voter begin an election when its election timeout has passed"
            silent = no_event(RpcSent, server, since)
            yield Cause(
                "voter_does_not_stand", (server,), text, advice, None, [report, since], [silent], ELECTION
            )


def _restarts_timer(handling: Handling) -> bool:
    return handling.is_accepted is not False if handling.call.is_vote_request else not handling.is_outdated


def non_voter_blocks_election(context: FailureContext) -> Iterator[Cause]:
    """A server that is no voter in its own configuration refuses a vote that is needed, and begins no election."""
    history = context.history
    lately = [call for call in history.calls if call.request.at_ns > history.end_ns - LATELY_NS]
    if any(call.is_append for call in lately):
        return
    for refusal in (
        each for each in reversed(history.replies) if each.call in lately and each.is_accepted is False
    ):
        call, server = refusal.call, refusal.call.target
        report = history.latest(MembersRead, server)
        if (
            report is None
            or server in (*report.members.voters, *report.members.old_voters)
            or not call.candidate_log_end
        ):
            continue
        if refusal.is_outdated or any(each.target == server and each.is_accepted for each in lately):
            continue
        step = refusal.last_event
        text = f"{who(step)}: it refused its vote to S{call.source}"
        own = [each for each in history.calls if each.is_append and each.last_index is not None and each.term]
        sent = [each for each in own if each.source == server and not each.is_heartbeat]
        got = [each for each in own if each.target == server and each.handlings]
        if all((each.term, each.last_index) <= call.candidate_log_end for each in (*sent, *got)):
            name = "non_voter_refuses_vote"
            advice = (
                "vote for a candidate whose log is up to date, unless another one has the vote of that term"
            )
            text += f", whose log is up to date. It uses {report.members}"
        elif (
            sent
            and (sent[-1].term, sent[-1].last_index) > call.candidate_log_end
            and _may_be_open(history, report)
        ):
            name, advice = "removed_server_does_not_stand", ""
            text += f", which lacks its index {sent[-1].last_index}"
            text += f". It uses {report.members}, and begins no election itself"
        else:
            continue
        silent = no_request(history, server, lambda _: True, lately[0].request)
        yield Cause(name, (server,), text, advice, step, [report], [silent], AVAILABLE_MEMBERS)


def _may_be_open(history: RunHistory, report: MembersRead) -> bool:
    """Whether no majority of a configuration uses it yet. After that, a removed server is not needed any more."""
    last = (history.latest(MembersRead, server) for server in report.members.servers)
    return not report.members.is_majority(
        {each.server for each in last if each and each.members == report.members}
    )


def deposed_by_non_member(context: FailureContext) -> Iterator[Cause]:
    """A leader, or a server that hears one, adopted the term of a candidate that is no member."""
    history = context.history
    for handling in history.replies:
        call, server, own = handling.call, handling.call.target, history.term_before(handling)
        if not (call.is_ballot and own and own.term < (handling.reply_term or 0) == call.term):
            continue
        report = history.latest(MembersRead, server, before=handling.delivery)
        if (
            report
            and call.source not in report.members.servers
            and (heard := _last_heartbeat(history, handling))
        ):
            step = handling.last_event
            text = (
                f"{who(step)}: it adopted term {call.term} from S{call.source}, which is none of its members, though "
                f"S{heard.source} was leading term {heard.term}"
            )
            advice = "ignore a request for a vote while the server leads, or has just heard from its leader"
            proofs = [report, heard.request]
            yield Cause(
                "deposed_by_non_member", (server,), text, advice, step, proofs, rule=AVAILABLE_MEMBERS
            )


def _last_heartbeat(history: RunHistory, handling: Handling) -> Call | None:
    """An AppendEntries that a server has sent or accepted just before a request arrived."""
    for event in reversed(history.of(handling.call.target, before=handling.delivery)):
        if event.at_ns < handling.delivery.at_ns - HEARD_NS:
            break
        if (call := history.call_of(event)) and call.is_append and call.is_accepted:
            return call
    return None


def majority_not_counted(context: FailureContext) -> Iterator[Cause]:
    """A majority of the last leader's configuration has a command of its term, and the leader does not commit it."""
    history = context.history
    if not history.starts or (leader := history.starts[-1].server) not in history.reached:
        return
    term, applied = history.starts[-1].term, history.reached[leader][0]
    start = next((each for each in history.starts if each.term == term and each.index > applied), None)
    report = history.latest(MembersRead, leader)
    if start is None or report is None or any(shown.term > term for shown in history.terms[leader]):
        return
    sent = [call for call in history.calls if call.is_append and (call.source, call.term) == (leader, term)]
    entries = (
        each for call in sent if call.request.at_ns >= start.at_ns for each in call.raw_entries().items()
    )
    index = next((index for index, entry in entries if field(entry, "command") == start.command), None)
    answers: dict[int, Event] = {}
    if index is not None:  # a single voter may never have sent the command
        if any((call.leader_commit or 0) >= index for call in sent):
            return
        having = (call for call in reversed(sent) if call.is_accepted and (call.last_index or 0) >= index)
        answers = {call.target: call.answer for call in having if call.answer}
    changes = (each for each in reversed(history.of(leader)) if type(each) is MembersRead and each.is_new)
    since = max([start, next(changes, start), *answers.values()], key=history.line)
    if report.members.is_majority({leader, *answers}) and since.at_ns < history.end_ns - SECOND:
        text = (
            f"S{leader} accepted index {start.index} at {at(start)}. Since {at(since)} it uses {report.members}, and "
            f"knows that a majority of them has this entry: {listed_servers({leader, *answers})}. But it has not "
            "applied it"
        )
        advice = "commit and apply an entry of current_term as soon as a majority of the latest configuration has it"
        proofs = [start, report, *answers.values()]
        yield Cause("majority_not_counted", (leader,), text, advice, since, proofs, rule=COMMIT)


def leader_out_of_step(context: FailureContext) -> Iterator[Cause]:
    """The last leader does not act on its configuration: it stays after its removal, or leaves a member out."""
    history = context.history
    appends = [call for call in history.calls if call.is_append and call.term is not None]
    if (
        not appends
        or (last := max(reversed(appends), key=lambda call: call.term or 0)).request.at_ns
        < history.end_ns - SECOND
    ):
        return
    leader = last.source
    reports = [each for each in history.all(MembersRead) if each.server == leader]
    since = next((each for each in reversed(reports) if each.is_new), None)
    began = next(call.request for call in appends if call.term == last.term)
    if since is None or max(since.at_ns, began.at_ns) > history.end_ns - 2 * SECOND:
        return
    members, text = since.members, f"S{leader} has used {since.members} since {at(since)}"
    is_committed = (last.leader_commit or 0) >= (last.last_index or 0)
    if leader not in (*members.voters, *members.old_voters) and is_committed:
        advice = "let a leader step down when the change that removes it is committed"
        text += f", and still leads at {at(last.request)}"
        yield Cause(
            "removed_leader_stays", (leader,), text, advice, last.request, [since], rule=AVAILABLE_MEMBERS
        )
    for member in set(members.servers) - {leader}:
        silent = no_request(history, leader, lambda call, member=member: call.target == member, since)  # type: ignore[misc]
        left_out = f"{text}, and has sent nothing to S{member}"
        yield Cause("member_left_out", (leader,), left_out, "", None, [since], [silent], AVAILABLE_MEMBERS)
