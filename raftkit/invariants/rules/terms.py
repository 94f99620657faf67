"""A term only grows, and a server adopts a later one (Figure 2, the rules for all servers)."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.invariants.harm import SAFETY
from raftkit.invariants.recording.history import APPEND, SNAPSHOT, VOTE, History, Reply
from raftkit.invariants.recording.incarnation import Write
from raftkit.invariants.recording.log import CANDIDATE, FOLLOWER, Field
from raftkit.invariants.rule import Certainty, rule
from raftkit.invariants.violation import ONCE_NS, Flaw, Omitted, Taken, Violation, overdue_ns
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import LATE_INDEX_NS


@rule(Field.TERM, certainty=Certainty.BY_ITSELF)
def new_terms(history: History) -> Iterator[Violation]:
    """A term never falls, and a follower takes exactly the term that it is told."""
    name = history.name(Field.TERM)
    for change in history.changes:
        old, new = change.before.term, change.after.term
        if old is None or new is None or old == new:
            continue
        write = change.lowering(Field.TERM) if new < old else change.write_of(Field.TERM)
        if new < old:
            text = f"{write.who} lowered {name} from {write.old} to {write.new} {write.when}"
            yield Violation(
                ViolationKind.TERM_WENT_BACK,
                text,
                Taken(write, flaw=Flaw.DECISION),
                may_be_safe=not write.first_showing(lambda state: state.term),
            )
        elif change.after.role == FOLLOWER and (heard := _term_overshot(write, old, new)) is not None:
            text = f"{write.who} got term {heard} in a message, and set {name} to {new} {write.when}"
            yield Violation(
                ViolationKind.TERM_IGNORED, text, Taken(write, flaw=Flaw.VALUE), only=SAFETY, may_be_safe=True
            )


def _term_overshot(write: Write, old: int, new: int) -> int | None:
    """Return the term of the message at hand, if a write goes beyond it, as ``currentTerm = args.Term + 1`` does."""
    got = write.message_at_hand()
    if got is None or got.at_ns <= write.at_ns - LATE_INDEX_NS or got.term_heard is None:
        return None
    # Another thread may have brought the new term, perhaps in a message that cannot be read.
    recent = write.life.received_between(write.at_ns - LATE_INDEX_NS, write.at_ns)
    may_have_heard_new = any(each.call is None or each.term_heard == new for each in recent)
    return got.term_heard if old < got.term_heard < new and not may_have_heard_new else None


@rule(Field.TERM)
def terms_in_requests(history: History) -> Iterator[Violation]:
    """A server that gets a request of a later term adopts that term, follows, and replies with its own term."""
    for reply in history.replies(VOTE, APPEND, SNAPSHOT):
        # Term 0 is a field that was never set. It matters only where an old leader had to be told, which comes next.
        if reply.term and (wrong := wrong_reply_term(reply)):
            # A term that is too low deposes no leader, so it can only delay.
            is_too_high = reply.term > (reply.place.state.term or 0)
            yield (
                replace(wrong, only=SAFETY, may_be_safe=True)
                if is_too_high
                else replace(wrong, delay_ns=ONCE_NS)
            )
        elif not reply.call.is_vote_request:
            yield from _reply_to_leader(reply)


def _answered_text(reply: Reply) -> str:
    return f"{reply.place.who} answered {reply.place.request_text} {reply.place.when}"


def wrong_reply_term(reply: Reply) -> Violation | None:
    """Return a step if a reply's term is neither the request's, nor one that the server had in the handler."""
    if reply.term is None or reply.term == reply.call.term:
        return None
    if any(state.term in (reply.term, None) for state in reply.states()):
        return None
    text = f"{_answered_text(reply)} with term {reply.term}, but its term is {reply.place.state.term}"
    return Violation(ViolationKind.WRONG_REPLY_TERM, text, Taken(reply.place, "^term$"))


def _reply_to_leader(reply: Reply) -> Iterator[Violation]:
    """Check that a server adopts a leader's later term, tells an old leader its own, and gives up its candidacy."""
    place, request, call = reply.place, reply.request, reply.call
    term_before, state = request.state.term, place.state
    if term_before is None or state.term is None:
        return
    did = _answered_text(reply)
    hides_own_term = term_before > call.term and reply.term is not None and reply.term <= call.term
    is_rival_candidate = state.term == call.term and state.role == CANDIDATE
    # Another thread may change term or role a little later, so only a change that never comes is missing.
    if state.term < call.term and overdue_ns(place, lambda later: later.term != state.term):
        yield from _later_term_ignored(reply)
    elif hides_own_term:
        text = f"{did} with term {reply.term}, although its own term is {state.term}"
        yield Violation(ViolationKind.WRONG_REPLY_TERM, text, Taken(place, "^term$"), ONCE_NS)
    elif is_rival_candidate and overdue_ns(place, lambda later: later.role != CANDIDATE):
        step = Omitted(request, (Field.ROLE,), "follow")
        yield Violation(
            ViolationKind.CANDIDATE_WENT_ON, f"{did}, and stayed a candidate in that term", step, ONCE_NS
        )


def _later_term_ignored(reply: Reply) -> Iterator[Violation]:
    """Describe a server that stays below its leader's term. That delays; and it is unsafe if it has taken entries.

    The server would still obey the leader of its old term, which may overwrite those entries.
    """
    text = f"{_answered_text(reply)}, and stayed in term {reply.place.state.term}"
    step = Omitted(reply.request, (Field.TERM,))
    if reply.is_yes and reply.call.brought_entries:
        yield Violation(ViolationKind.TERM_IGNORED, text, step, only=SAFETY)
    yield Violation(ViolationKind.TERM_IGNORED, text, step, ONCE_NS)
