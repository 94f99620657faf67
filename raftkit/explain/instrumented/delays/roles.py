"""A winner does not take over, or a leader does not step down."""

from collections.abc import Iterator

from raftkit.invariants.recording.history import APPEND, SNAPSHOT, VOTE, History
from raftkit.invariants.recording.incarnation import Life, Place
from raftkit.invariants.recording.variables import CANDIDATE, LEADER, Field
from raftkit.invariants.rule import rule
from raftkit.invariants.violation import ONCE_NS, Omitted, Violation, overdue_ns, servers_text
from raftkit.invariants.violation_kinds import ViolationKind


@rule(Field.TERM)
def win_ignored(history: History) -> Iterator[Violation]:
    """Yield the candidates that get the votes of a majority, and do not become the leader of that term."""
    if history.quorum.size == 1:
        yield from _own_vote_ignored(history)
    counted: dict[tuple[Life, int], set[int]] = {}
    for got, call in history.answers(VOTE):
        voters = counted.setdefault((got.life, call.term), {got.server})
        had_majority = history.quorum.is_majority(voters)
        if had_majority or got.state.role != CANDIDATE or not call.accepts(call.reply_fields):
            continue
        voters.add(call.target)
        if history.quorum.is_majority(voters) and (
            delay_ns := overdue_ns(got, lambda state: state.role == LEADER)
        ):
            text = (
                f"{got.who} had the votes of {servers_text(voters)} in term {call.term} {got.when}, a majority of "
                f"{history.quorum.size} servers, but did not become the leader"
            )
            # A candidate may wait for all replies before it counts, as with ``gather``.
            asked = (each for each in history.trace.sent_by(got.server) if each.term == call.term)
            if silent := {each.target for each in asked if each.is_vote_request and each.answer is None}:
                text += f". It got no reply from {servers_text(silent)}"
            step = Omitted(got, (Field.ROLE,), "lead", within_ns=delay_ns)
            yield Violation(ViolationKind.WIN_IGNORED, text, step, delay_ns)


def _own_vote_ignored(history: History) -> Iterator[Violation]:
    """Yield the elections that a single server does not win. It gets no reply at which it could count its votes."""
    for life in history.lives:
        for change in life.changes:
            if change.after.role != CANDIDATE or change.after.term == change.before.term:
                continue
            began = change.write_of(Field.ROLE, Field.TERM)
            if delay_ns := overdue_ns(began, lambda state: state.role == LEADER):
                text = (
                    f"{began.who} became a candidate in term {change.after.term} {began.when}, and did not become "
                    "the leader. As the only server, it has a majority with its own vote"
                )
                step = Omitted(began, (Field.ROLE,), "lead", within_ns=delay_ns)
                yield Violation(ViolationKind.WIN_IGNORED, text, step, delay_ns)


@rule(Field.TERM)
def terms_in_replies(history: History) -> Iterator[Violation]:
    """Yield the leaders that get a reply with a later term, and do not step down promptly (Raft §5.1)."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        has_later_term = call.reply_term is not None and call.reply_term > call.term
        if has_later_term and got.state.role == LEADER and _leads_until_ns(got) > got.at_ns + ONCE_NS:
            text = (
                f"{got.who} got a reply with term {call.reply_term} from S{call.target} {got.when}, but stayed the "
                f"leader of term {call.term}"
            )
            yield Violation(ViolationKind.TERM_IGNORED, text, Omitted(got, (Field.TERM,)), ONCE_NS)


def _leads_until_ns(place: Place) -> int:
    """Return when a leader next gives up its role, or else when it ends."""
    changes = place.life.changes_after(place.position)
    return next(
        (change.writes[-1].at_ns for change in changes if change.after.role != LEADER), place.life.end_ns
    )
