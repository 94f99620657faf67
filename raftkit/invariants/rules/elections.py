"""Only the winner of an election leads (Figure 2, the rules for candidates)."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Life, Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import CANDIDATE, LEADER, NOBODY, OTHER_ROLE, Field
from raftkit.invariants.rule import RunSort, rule
from raftkit.invariants.rules.requests import TERM
from raftkit.invariants.violation import Flaw, Omitted, Taken, Violation, servers_text
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import BugPattern, remedies
from raftkit.trace import RpcSent, Started, StateRead

COUNT_OF_VOTES = "count a reply only if it grants the vote and the request's term is still current_term"


@rule(Field.TERM, Field.ROLE, not_with=RunSort.UNREAD_VOTES)
def unelected_leaders(history: History) -> Iterator[Violation]:
    """A server acts as the leader of a term only after a majority has voted for it in that term (Raft §5.2)."""
    if not history.reads_votes:
        return
    judged: set[tuple[Life, int]] = set()
    for act in history.emitted:
        term = _term_as_leader(history, act)
        if term is None or (act.life, term) in judged:
            continue
        judged.add((act.life, term))
        if history.names_term_never_led(act, term):
            continue  # the server rightly leads, and only the number that it names is wrong
        is_elected = history.quorum.is_majority(history.voters(act.server, term, act.position))
        if not is_elected and (wrong := _how_it_came_to_lead(history, act, term)):
            yield replace(wrong, led_term=term)
        elif is_elected and (write := _term_taken_as_leader(history, act, term)):
            yield replace(_stayed_leader(write, term), may_be_safe=True, led_term=term)


def _term_taken_as_leader(history: History, act: TraceMark, term: int) -> Write | None:
    """Return where a leader has moved to a term and has stayed in its role, whatever votes came afterwards."""
    if history.trace.is_app:
        return None  # it may have stood and won between two looks at its fields
    write = act.life.last_write(Field.TERM, act.position, lambda write: write.new == term)
    role = act.life.last_write(Field.ROLE, act.position)
    has_stayed = write and role and role.state.role == LEADER and role.state.term != term
    return write if has_stayed else None


def _term_as_leader(history: History, act: TraceMark) -> int | None:
    """Return the term that a server claims to lead: to the tester, or by a request that only leaders send."""
    event = act.event
    if (type(event) is StateRead and event.leader) or (type(event) is Started and event.accepted):
        return event.term
    # ``act.call`` would miss a request whose other fields cannot be read.
    call = history.trace.call_of(event) if type(event) is RpcSent else None
    return call.term if call and (call.is_append or call.is_snapshot) else None


def _how_it_came_to_lead(history: History, act: TraceMark, term: int) -> Violation | None:
    """Return the violation because of which a server acts as the leader of a term that it has not won."""
    life = act.life
    promotion = last_promotion(act)
    roles = [state.role for state in life.states_in(term, act.position)]
    if roles and roles[0] and LEADER not in roles:
        return _acted_as_leader(act, term, roles[0], has_led=promotion is not None)
    if promotion is None:
        return None
    term_write = life.last_write(Field.TERM, act.position, lambda write: write.new == term)
    if term_write and _has_won_previous_term(history, term_write, promotion):
        return _changed_term_on_winning(term_write, term)
    if promotion.after.term == term:
        return _elected_without_majority(history, promotion.write_of(Field.ROLE), term)
    if roles and roles[0] and roles[0] != LEADER:  # it has stepped down, if only just after it took the term
        return _acted_as_leader(act, term, roles[0], has_led=True)
    has_unknown_role = bool(roles) and roles[0] is None
    return _stayed_leader(term_write, term) if term_write and not has_unknown_role else None


def last_promotion(place: Place) -> Writes | None:
    """Return the last change before a place by which the server took the role of leader."""
    changes = reversed(place.life.changes_between(0, place.position))
    return next((each for each in changes if each.before.role != LEADER and each.after.role == LEADER), None)


def _has_won_previous_term(history: History, term_write: Write, promotion: Writes) -> bool:
    """Whether a server had a majority in its old term, and changed the term in the very step in which it took over."""
    last = promotion.writes[-1]
    is_same_step = (term_write.thread, term_write.at_ns) == (last.thread, last.at_ns)
    voters = history.voters(term_write.server, term_write.old or 0, term_write.position)
    return is_same_step and history.quorum.is_majority(voters)


def _acted_as_leader(act: TraceMark, term: int, role: str, *, has_led: bool) -> Violation:
    """Describe a server that acts as the leader of a term in which it has only had other roles."""
    truth = "it is not the leader of" if role == OTHER_ROLE else f"it is a {role} in"
    text = f"{act.who} acted as the leader of term {term} {act.when}, but {truth} that term"
    kind = ViolationKind.ACTED_AS_LEADER
    if not act.shows(RpcSent):
        return Violation(kind, text, Taken(act))
    if not has_led:  # a test of the role is missing somewhere
        return Violation(kind, text, Taken(act, flaw=Flaw.UNKNOWN))
    # It has tested its role, was deposed, and has then read its new term for the request.
    pattern = BugPattern.DEPOSED_LEADER_SENDS
    return Violation(kind, text, Taken(act, TERM), advice=remedies.BUILD_AS_LEADER, pattern=pattern)


def _changed_term_on_winning(write: Write, term: int) -> Violation:
    """Describe a winner that has moved on to a term in which nobody voted for it."""
    text = f"{write.who} won term {write.old}, and changed its term to {term} as it became the leader {write.when}"
    advice = "do not change current_term when the server wins the election"
    return Violation(
        ViolationKind.ELECTED_WITHOUT_MAJORITY, text, Taken(write, flaw=Flaw.EXACT), advice=advice
    )


def _stayed_leader(write: Write, term: int) -> Violation:
    """Describe a leader that has adopted a later term without stepping down."""
    text = f"{write.who} moved to term {term} {write.when}, and stayed the leader without an election"
    return Violation(ViolationKind.STAYED_LEADER, text, Omitted(write, (Field.ROLE,), "follow|cand"))


def _elected_without_majority(history: History, write: Write, term: int) -> Violation:
    """Describe a win with too few votes. Blame the test of the last reply if that must not count; or else the count."""
    kind, voters = ViolationKind.ELECTED_WITHOUT_MAJORITY, history.voters(write.server, term, write.position)
    text = f"{write.who} became the leader of term {term} {write.when}, but "
    if _has_stood(history, write, term):
        text += f"only {servers_text(voters)} of {history.quorum.size} servers had voted for it in that term"
    elif write.state.vote in (None, NOBODY):  # it may have stood and won between two looks at its fields
        text += "no other server had voted for it in that term"
    else:
        text += (
            f"it was never a candidate in that term, and voted for S{write.state.vote}. Nobody voted "
            f"for {write.who}"
        )
    if remark := _miscounted_reply(write, term):
        step = Taken(write, flaw=Flaw.DECISION, remark=remark)
        return Violation(kind, text, step, inputs=("granted",), advice=COUNT_OF_VOTES)
    return Violation(kind, text, Taken(write, flaw=Flaw.DECISION, count=len(voters)), inputs=())


def _has_stood(history: History, win: Write, term: int) -> bool:
    """Whether a server has been a candidate in a term, and so has its own vote. It may only have adopted the term."""
    states = win.life.states_in(term, win.position)
    is_voted_for = len(history.voters(win.server, term, win.position)) > 1
    return is_voted_for or any(each.role == CANDIDATE or each.vote == win.server for each in states)


def _miscounted_reply(place: Place, term: int) -> str:
    """Return a sentence about the reply that the thread is handling, if it is no vote for this term."""
    if (call := place.reply_at_hand()) is None:
        return ""
    if call.term != term:
        return f". The last reply answers a request of term {call.term}"
    is_refusal = call.accepts(call.reply_fields) is False
    return f". The last reply, from S{call.target}, is a refusal" if is_refusal else ""
