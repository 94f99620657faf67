"""Dissertation §4.2: why a group whose members change has no leader, loses its leader, or commits nothing.

The tester asks each server from time to time which members it uses. A *report* is such an answer, ``MembersRead``.
"""

from collections.abc import Iterator

from raftkit.explain.cause import Cause, FailureContext, at, listed_servers, no_request, who
from raftkit.explain.from_trace._calls import acknowledges, announces_commit, first_answers
from raftkit.model import MS, SECOND, Configuration
from raftkit.model.paper_rules import AVAILABLE_MEMBERS, COMMIT
from raftkit.trace import Event, MembersRead, Started
from raftkit.trace.calls import Call, Handling
from raftkit.trace.history import RunHistory
from raftkit.trace.messages import field

LATELY_NS = 3 * SECOND
"""A standstill is explained by what servers have done, or not done, for so long."""
HEARD_NS = 150 * MS
"""No election timeout is shorter (Raft §5.2)."""
SETTLED_NS = 2 * SECOND
"""A leader has had enough time to act on a configuration after it has led with it for so long."""


def _is_voter(server: int, members: Configuration) -> bool:
    """Whether a server votes in a configuration. In a joint one, the old voters still do."""
    return server in members.voters or server in members.old_voters


def _last_change(history: RunHistory, server: int) -> MembersRead | None:
    """Return the report with which a server has begun to use its present members; None if they never changed."""
    return next((each for each in reversed(history.reports_of(server)) if each.is_new), None)


# -- no leader is elected ----------------------------------------------------------


def non_voter_blocks_election(context: FailureContext) -> Iterator[Cause]:
    """There is no leader, and a server that is no voter in its own configuration neither votes nor campaigns.

    Its configuration may be ahead of the others' or behind, so that they do need it. Therefore a server votes without
    looking at its configuration, and starts elections until its removal is committed (dissertation §4.1 and §4.2.2).
    """
    history = context.history
    lately = [call for call in history.calls if call.sent_ns > history.end_ns - LATELY_NS]
    if any(call.is_append for call in lately):
        return  # there is a leader
    for refusal in _needless_refusals(history, lately):
        server = refusal.call.target
        report = history.latest(MembersRead, server)
        if report is not None and not _is_voter(server, report.members):
            yield from _blocking_non_voter(history, refusal, report, lately[0].request)


def _needless_refusals(history: RunHistory, lately: list[Call]) -> Iterator[Handling]:
    """Yield the refusals of these calls, last first, by servers that had no later term and granted none of them."""
    granting = {call.target for call in lately if call.is_accepted}
    for handling in reversed(history.replies):
        is_refusal = handling.is_accepted is False and not handling.is_outdated
        if is_refusal and handling.call.target not in granting and handling.call in lately:
            yield handling


def _blocking_non_voter(
    history: RunHistory, refusal: Handling, report: MembersRead, since: Event
) -> Iterator[Cause]:
    """Decide by the logs what a non-voter should have done: grant this vote, or else start an election itself."""
    candidate_end = refusal.call.candidate_log_end
    if candidate_end is None:
        return
    sent, got = _appends_from_and_to(history, refusal.call.target)
    if all(_end_of(call) <= candidate_end for call in (*sent, *got)):
        # Nothing that it ever sent or was sent makes its log more up to date than the candidate's.
        # But the leader of the candidate's last term may have crashed with entries that it never sent.
        if not any(call.term == candidate_end[0] for call in sent):
            yield _non_voter_refuses_cause(history, refusal, report, since)
        return
    has_last_entry = sent and _end_of(sent[-1]) > candidate_end and not _has_later_leader(history, sent[-1])
    if has_last_entry and _may_be_open(history, report):
        # It has removed itself as the leader, and only it has that entry. So only it can win (Figure 4.6).
        yield _removed_server_starts_no_election_cause(history, refusal, report, since, sent[-1])


def _has_later_leader(history: RunHistory, append: Call) -> bool:
    """Whether a server has accepted a leader of a later term than that of a request."""
    return any(call.is_accepted and (call.term or 0) > (append.term or 0) for call in history.appends)


def _appends_from_and_to(history: RunHistory, server: int) -> tuple[list[Call], list[Call]]:
    """Return the readable AppendEntries with entries that a server has sent, and all those that have reached it."""
    readable = [call for call in history.appends if call.last_index is not None and call.term]
    sent = [call for call in readable if call.source == server and not call.is_heartbeat]
    got = [call for call in readable if call.target == server and call.handlings]
    return sent, got


def _end_of(append: Call) -> tuple[int, int]:
    """Return a request's term and its last index. No log that ends with its entries is more up to date than that."""
    return append.term or 0, append.last_index or 0


def _may_be_open(history: RunHistory, report: MembersRead) -> bool:
    """Whether no majority of a configuration uses it yet. After that, a removed server is not needed any more."""
    last_reports = (history.latest(MembersRead, server) for server in report.members.servers)
    users = {each.server for each in last_reports if each and each.members == report.members}
    return not report.members.is_majority(users)


# -- a leader is deposed -----------------------------------------------------------


def deposed_by_non_member(context: FailureContext) -> Iterator[Cause]:
    """A leader, or a server that had just heard one, adopted the term of a candidate that is no member.

    A removed server gets no heartbeats, and so begins elections. The others must ignore them (dissertation §4.2.3).
    """
    history = context.history
    for handling in history.replies:
        if not _adopts_candidates_term(history, handling):
            continue
        report = history.latest(MembersRead, handling.call.target, before=handling.delivery)
        if report is None or handling.call.source in report.members.servers:
            continue
        if heartbeat := _last_heartbeat(history, handling):
            yield _deposed_cause(handling, report, heartbeat)


def _adopts_candidates_term(history: RunHistory, handling: Handling) -> bool:
    """Whether a server was in a lower term than a request for a vote, and replies in the term of that request."""
    call, own = handling.call, history.term_before(handling)
    if not call.is_ballot or call.term is None or own is None:
        return False
    return own.term < call.term and handling.reply_term == call.term


def _last_heartbeat(history: RunHistory, handling: Handling) -> Call | None:
    """Return an accepted AppendEntries that a server sent or got within an election timeout before a request."""
    for event in reversed(history.of(handling.call.target, before=handling.delivery)):
        if event.at_ns < handling.delivery.at_ns - HEARD_NS:
            break
        if (call := history.call_of(event)) and call.is_append and call.is_accepted:
            return call
    return None


# -- a leader does not act on its configuration ------------------------------------


def majority_ignored(context: FailureContext) -> Iterator[Cause]:
    """A majority of the last leader's configuration has had a command of its term for a second, yet it is not applied.

    A leader may still wait for a voter that it has removed, or fail to count again when its members change.
    """
    history = context.history
    start = _first_unapplied_command(history)
    if start is None or (report := history.latest(MembersRead, start.server)) is None:
        return
    leader = start.server
    answers = _acknowledgements_unless_committed(history.appends_of(leader, start.term), start)
    if answers is None:
        return
    knows_since = max([start, _last_change(history, leader) or start, *answers.values()], key=history.line)
    if report.members.is_majority({leader, *answers}) and not history.is_recent(knows_since, SECOND):
        yield _majority_ignored_cause(start, report, answers, knows_since)


def _first_unapplied_command(history: RunHistory) -> Started | None:
    """Return the first command of the last leader's term that it has not applied, if it still runs in that term."""
    if not history.starts:
        return None
    leader, term = history.starts[-1].server, history.starts[-1].term
    if leader not in history.reached or history.highest_term(leader) > term:
        return None
    applied_index = history.applied_index(leader)
    return next((each for each in history.starts if each.term == term and each.index > applied_index), None)


def _acknowledgements_unless_committed(appends: list[Call], start: Started) -> dict[int, Event] | None:
    """Return by follower the first acknowledgement of a command; None if its leader has announced it as committed."""
    index = _index_in_messages(appends, start)
    if index is None:
        return {}  # a single voter may never have sent the command
    if any(announces_commit(call, index) for call in appends):
        return None
    return first_answers(call for call in appends if acknowledges(call, index))


def _index_in_messages(appends: list[Call], start: Started) -> int | None:
    """Return the index at which a leader has sent a command. Entries for changes shift it against that of start()."""
    for call in appends:
        if call.sent_ns >= start.at_ns:
            for index, entry in call.raw_entries().items():
                if field(entry, "command") == start.command:
                    return index
    return None


def leader_out_of_step(context: FailureContext) -> Iterator[Cause]:
    """The last leader does not act on its configuration: it stays after its removal, or leaves a member out."""
    history = context.history
    last = _last_request_of_settled_leader(history)
    if last is None:
        return
    leader = last.source
    report = _last_change(history, leader)
    if report is None or report.at_ns > history.end_ns - SETTLED_NS:
        return
    # A removed leader goes on until its removal is committed (§4.2.2). It is, if all that the leader sends is.
    is_all_committed = announces_commit(last, last.last_index or 0)
    if is_all_committed and not _is_voter(leader, report.members):
        yield _removed_leader_stays_cause(report, last)
    for member in set(report.members.servers) - {leader}:
        yield _member_left_out_cause(history, report, member)


def _last_request_of_settled_leader(history: RunHistory) -> Call | None:
    """Return the last AppendEntries of the highest term, if its leader has led for a while and sends up to the end."""
    terms = [call.term for call in history.appends if call.term is not None]
    if not terms:
        return None
    highest = max(terms)
    appends = [call for call in history.appends if call.term == highest]
    has_led_long = appends[0].sent_ns <= history.end_ns - SETTLED_NS
    return appends[-1] if has_led_long and history.is_recent(appends[-1].request, SECOND) else None


# -- wording -----------------------------------------------------------------------


def _non_voter_refuses_cause(
    history: RunHistory, refusal: Handling, report: MembersRead, since: Event
) -> Cause:
    """Say that a non-voter refused a candidate with an up-to-date log, and claim that it has sent nothing lately."""
    return Cause(
        "non_voter_refuses_vote",
        (report.server,),
        f"{who(refusal.last_event)}: it refused to vote for S{refusal.call.source}, whose log is up to date. It uses "
        f"{report.members}",
        "vote for a candidate whose log is up to date, unless the server has already voted for another candidate in "
        "that term",
        step=refusal.last_event,
        proofs=[report],
        absences=[no_request(history, report.server, lambda _: True, since)],
        rule=AVAILABLE_MEMBERS,
    )


def _removed_server_starts_no_election_cause(
    history: RunHistory, refusal: Handling, report: MembersRead, since: Event, last_sent: Call
) -> Cause:
    """Say that a removed server has an entry that the candidate lacks, and claim that it has sent nothing lately."""
    return Cause(
        "removed_server_does_not_stand",
        (report.server,),
        f"{who(refusal.last_event)}: it refused to vote for S{refusal.call.source}, which lacks the voter's index "
        f"{last_sent.last_index}. The voter uses {report.members}, and has not asked for votes itself",
        step=refusal.last_event,
        proofs=[report],
        absences=[no_request(history, report.server, lambda _: True, since)],
        rule=AVAILABLE_MEMBERS,
    )


def _deposed_cause(handling: Handling, report: MembersRead, heartbeat: Call) -> Cause:
    """Say that a server adopted the term of a non-member, and which leader it had at that moment."""
    call, reply = handling.call, handling.last_event
    return Cause(
        "deposed_by_non_member",
        (call.target,),
        f"{who(reply)}: it adopted term {call.term} from S{call.source}, which is not in its configuration, though "
        f"S{heartbeat.source} was leading term {heartbeat.term}",
        "ignore a RequestVote while the server is the leader, or has just heard from its leader",
        step=reply,
        proofs=[report, heartbeat.request],
        rule=AVAILABLE_MEMBERS,
    )


def _majority_ignored_cause(
    start: Started, report: MembersRead, answers: dict[int, Event], since: Event
) -> Cause:
    """Say since when a leader has known that a majority of its members has an entry."""
    leader = start.server
    return Cause(
        "majority_ignored",
        (leader,),
        f"S{leader} accepted index {start.index} at {at(start)}. Since {at(since)} it has used {report.members}, and "
        f"it knows that a majority has this entry: {listed_servers({leader, *answers})}. But it has not applied the "
        "entry",
        "commit and apply an entry of current_term as soon as a majority of the latest configuration has it",
        step=since,
        proofs=[start, report, *answers.values()],
        rule=COMMIT,
    )


def _uses_since_text(report: MembersRead) -> str:
    return f"S{report.server} has used {report.members} since {at(report)}"


def _removed_leader_stays_cause(report: MembersRead, last: Call) -> Cause:
    """Say that a server still leads, though it is no voter in its committed configuration."""
    return Cause(
        "removed_leader_stays",
        (report.server,),
        f"{_uses_since_text(report)}, and is still the leader at {at(last.request)}",
        "make a leader step down when the change that removes it is committed",
        step=last.request,
        proofs=[report],
        rule=AVAILABLE_MEMBERS,
    )


def _member_left_out_cause(history: RunHistory, report: MembersRead, member: int) -> Cause:
    """Claim that a leader has sent nothing to one of its members since it began to use this configuration."""
    return Cause(
        "member_left_out",
        (report.server,),
        f"{_uses_since_text(report)}, and has sent nothing to S{member}",
        proofs=[report],
        absences=[no_request(history, report.server, lambda call: call.target == member, report)],
        rule=AVAILABLE_MEMBERS,
    )
