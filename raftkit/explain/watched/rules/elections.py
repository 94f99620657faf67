"""Terms and roles (Figure 2: the rules for all servers, and for candidates)."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from raftkit.explain import remedies
from raftkit.explain.by_kind import SAFETY
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Flaw, Omitted, Taken, overdue_ns, servers_text
from raftkit.explain.watched.history import APPEND, SNAPSHOT, VOTE, History, Reply
from raftkit.explain.watched.life import Life, Place, TraceMark, Write, Writes
from raftkit.explain.watched.rules.requests import TERM
from raftkit.explain.watched.variables import CANDIDATE, FOLLOWER, LEADER, NOBODY, Field
from raftkit.model import LATE_INDEX_NS, BugPattern
from raftkit.trace import RpcSent, Started, StateRead

COUNT_OF_VOTES = (
    "count a reply only if it grants the vote, and if the term of its request is still current_term"
)


def new_terms(history: History) -> Iterator[Finding]:
    """Yield the writes that lower a term, and those by which a follower takes a higher term than it was told."""
    name = history.name(Field.TERM)
    for change in history.changes:
        old, new = change.before.term, change.after.term
        if old is None or new is None or old == new:
            continue
        write = change.write_of(Field.TERM)
        if new < old:
            text = f"{write.who} lowered {name} from {old} to {new} {write.when}"
            yield Finding(Breach.TERM_WENT_BACK, text, Taken(write, flaw=Flaw.DECISION))
        elif change.after.role == FOLLOWER and (heard := _term_overshot(write, old, new)) is not None:
            text = f"{write.who} got term {heard} in a message, and set {name} to {new} {write.when}"
            yield Finding(Breach.TERM_IGNORED, text, Taken(write, flaw=Flaw.VALUE), only=SAFETY)


def _term_overshot(write: Write, old: int, new: int) -> int | None:
    """Return the term of the message at hand, if a write goes beyond it, as ``currentTerm = args.Term + 1`` does."""
    got = write.message_at_hand()
    if got is None or got.at_ns <= write.at_ns - LATE_INDEX_NS or got.term_heard is None:
        return None
    # Another thread may have brought the new term, perhaps in a message that cannot be read.
    recent = write.life.received_between(write.at_ns - LATE_INDEX_NS, write.at_ns)
    may_have_heard_new = any(each.call is None or each.term_heard == new for each in recent)
    return got.term_heard if old < got.term_heard < new and not may_have_heard_new else None


def unelected_leaders(history: History) -> Iterator[Finding]:
    """Yield the servers that act as the leader of a term before a majority has voted for them in it (Raft §5.2)."""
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
        if not is_elected and (finding := _how_it_came_to_lead(history, act, term)):
            yield finding


def _term_as_leader(history: History, act: TraceMark) -> int | None:
    """Return the term that a server claims to lead: to the tester, or by a request that only leaders send."""
    event = act.event
    if (type(event) is StateRead and event.leader) or (type(event) is Started and event.accepted):
        return event.term
    # ``act.call`` would miss a request whose other fields cannot be read.
    call = history.trace.call_of(event) if type(event) is RpcSent else None
    return call.term if call and (call.is_append or call.is_snapshot) else None


def _how_it_came_to_lead(history: History, act: TraceMark, term: int) -> Finding | None:
    """Return the wrong step because of which a server acts as the leader of a term that it has not won."""
    life = act.life
    promotion = _last_promotion(act)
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
    return _stayed_leader(term_write, term) if term_write else None


def _last_promotion(place: Place) -> Writes | None:
    """Return the last change before a place by which the server took the role of leader."""
    changes = reversed(place.life.changes_between(0, place.position))
    return next((each for each in changes if each.before.role != LEADER and each.after.role == LEADER), None)


def _has_won_previous_term(history: History, term_write: Write, promotion: Writes) -> bool:
    """Whether a server had a majority in its old term, and changed the term in the very step in which it took over."""
    last = promotion.writes[-1]
    is_same_step = (term_write.thread, term_write.at_ns) == (last.thread, last.at_ns)
    voters = history.voters(term_write.server, term_write.old or 0, term_write.position)
    return is_same_step and history.quorum.is_majority(voters)


def _acted_as_leader(act: TraceMark, term: int, role: str, *, has_led: bool) -> Finding:
    """Describe a server that acts as the leader of a term in which it has only had other roles."""
    text = f"{act.who} acted as the leader of term {term} {act.when}, but it is a {role} in that term"
    breach = Breach.ACTED_AS_LEADER
    if not act.shows(RpcSent):
        return Finding(breach, text, Taken(act))
    if not has_led:  # a test of the role is missing somewhere
        return Finding(breach, text, Taken(act, flaw=Flaw.UNKNOWN))
    # It has tested its role, was deposed, and has then read its new term for the request.
    pattern = BugPattern.DEPOSED_LEADER_SENDS
    return Finding(breach, text, Taken(act, TERM), advice=remedies.BUILD_AS_LEADER, pattern=pattern)


def builds_request_when_deposed(history: History, place: Place, inputs: Collection[str]) -> bool:
    """Whether a former leader uses a next index in a thread that handles no reply, and so is about to send.

    The new leader may have cut its log meanwhile. Then the thread crashes before it can send with the new term.
    """
    is_deposed = place.state.role in (FOLLOWER, CANDIDATE) and _last_promotion(place) is not None
    return is_deposed and history.name(Field.NEXT) in inputs and place.message_at_hand() is None


def _changed_term_on_winning(write: Write, term: int) -> Finding:
    """Describe a winner that has moved on to a term in which nobody voted for it."""
    text = f"{write.who} won term {write.old}, and changed its term to {term} as it became the leader {write.when}"
    advice = "keep current_term as it is when the election is won"
    return Finding(Breach.ELECTED_WITHOUT_MAJORITY, text, Taken(write, flaw=Flaw.EXACT), advice=advice)


def _stayed_leader(write: Write, term: int) -> Finding:
    """Describe a leader that has adopted a later term without stepping down."""
    text = f"{write.who} moved to term {term} {write.when}, and stayed the leader without an election"
    return Finding(Breach.STAYED_LEADER, text, Omitted(write, (Field.ROLE,), "follow|cand"))


def _elected_without_majority(history: History, write: Write, term: int) -> Finding:
    """Describe a win with too few votes. Blame the test of the last reply if that must not count; or else the count."""
    breach, voters = Breach.ELECTED_WITHOUT_MAJORITY, history.voters(write.server, term, write.position)
    text = f"{write.who} became the leader of term {term} {write.when}, but "
    if _has_stood(history, write, term):
        text += f"only {servers_text(voters)} of {history.quorum.size} servers had voted for it in that term"
    else:
        vote = "" if write.state.vote in (None, NOBODY) else f" and voted for S{write.state.vote}"
        text += f"never stood in it{vote}. Nobody voted for {write.who}"
    if remark := _miscounted_reply(write, term):
        step = Taken(write, flaw=Flaw.DECISION, remark=remark)
        return Finding(breach, text, step, inputs=("granted",), advice=COUNT_OF_VOTES)
    return Finding(breach, text, Taken(write, flaw=Flaw.DECISION, count=len(voters)), inputs=())


def _has_stood(history: History, win: Write, term: int) -> bool:
    """Whether a server has been a candidate in a term, and so has its own vote. It may only have adopted the term."""
    states = win.life.states_in(term, win.position)
    is_voted_for = len(history.voters(win.server, term, win.position)) > 1
    return is_voted_for or any(each.role == CANDIDATE or each.vote == win.server for each in states)


def _miscounted_reply(place: Place, term: int) -> str:
    """Return a sentence about the reply that the thread is handling, if it is no vote for this term."""
    got = place.message_at_hand()
    if got is None or (call := got.answered) is None:
        return ""
    if call.term != term:
        return f". The last reply answers a request of term {call.term}"
    is_refusal = call.accepts(call.reply_fields) is False
    return f". The last reply, from S{call.target}, is a refusal" if is_refusal else ""


def win_ignored(history: History) -> Iterator[Finding]:
    """Yield the candidates that get the votes of a majority, and do not become the leader of that term."""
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
                f"{history.quorum.size} servers, and did not become the leader"
            )
            step = Omitted(got, (Field.ROLE,), "lead", within_ns=delay_ns)
            finding = Finding(Breach.WIN_IGNORED, text, step, delay_ns)
            yield (
                _with_open_call(finding, history, got.server, call.term) if history.trace.is_app else finding
            )


def _with_open_call(finding: Finding, history: History, server: int, term: int) -> Finding:
    """Many apps count votes behind ``gather``. So if one can win at all, name the request without a reply."""
    asked = (each for each in history.trace.sent_by(server) if each.is_vote_request and each.term == term)
    silent = {each.target for each in asked if each.answer is None}
    if not silent or not history.trace.appends:
        return finding
    return replace(
        finding,
        text=f"{finding.text}. {servers_text(silent)} never answered its request",
        advice="count each vote when it comes, and lead at a majority, without waiting for the other replies",
    )


def terms_in_requests(history: History) -> Iterator[Finding]:
    """Yield the handlers that reply with a wrong term, or that do not follow the leader of a current term."""
    for reply in history.replies(VOTE, APPEND, SNAPSHOT):
        # Term 0 is a field that was never set. It matters only where an old leader had to be told, which comes next.
        if reply.term and (wrong := wrong_reply_term(reply)):
            # A term that is too low deposes no leader, so it can only delay.
            is_too_high = reply.term > (reply.place.state.term or 0)
            yield replace(wrong, only=SAFETY) if is_too_high else replace(wrong, delay_ns=ONCE_NS)
        elif not reply.call.is_vote_request:
            yield from _reply_to_leader(reply)


def _answered_text(reply: Reply) -> str:
    return f"{reply.place.who} answered {reply.place.request_text} {reply.place.when}"


def wrong_reply_term(reply: Reply) -> Finding | None:
    """Return a finding if a reply's term is neither that of the request, nor one that the server had in the handler."""
    if reply.term is None or reply.term == reply.call.term:
        return None
    if any(state.term in (reply.term, None) for state in reply.states()):
        return None
    text = f"{_answered_text(reply)} with term {reply.term}, but its term is {reply.place.state.term}"
    return Finding(Breach.WRONG_REPLY_TERM, text, Taken(reply.place, "^term$"))


def _reply_to_leader(reply: Reply) -> Iterator[Finding]:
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
        yield Finding(Breach.WRONG_REPLY_TERM, text, Taken(place, "^term$"), ONCE_NS)
    elif is_rival_candidate and overdue_ns(place, lambda later: later.role != CANDIDATE):
        step = Omitted(request, (Field.ROLE,), "follow")
        yield Finding(Breach.CANDIDATE_WENT_ON, f"{did}, and stayed a candidate in that term", step, ONCE_NS)


def _later_term_ignored(reply: Reply) -> Iterator[Finding]:
    """Describe a server that stays below its leader's term. That delays; and it is unsafe if it has taken entries.

    The server would still obey the leader of its old term, which may overwrite those entries.
    """
    text = f"{_answered_text(reply)}, and stayed in term {reply.place.state.term}"
    step = Omitted(reply.request, (Field.TERM,))
    if reply.is_yes and reply.call.brought_entries:
        yield Finding(Breach.TERM_IGNORED, text, step, only=SAFETY)
    yield Finding(Breach.TERM_IGNORED, text, step, ONCE_NS)


def terms_in_replies(history: History) -> Iterator[Finding]:
    """Yield the leaders that get a reply with a later term, and do not step down promptly (Raft §5.1)."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        has_later_term = call.reply_term is not None and call.reply_term > call.term
        if has_later_term and got.state.role == LEADER and _leads_until_ns(got) > got.at_ns + ONCE_NS:
            text = (
                f"{got.who} got a reply with term {call.reply_term} from S{call.target} {got.when}, "
                f"and stayed the leader of term {call.term}"
            )
            yield Finding(Breach.TERM_IGNORED, text, Omitted(got, (Field.TERM,)), ONCE_NS)


def _leads_until_ns(place: Place) -> int:
    """Return when a leader next gives up its role, or else when it ends."""
    changes = place.life.changes_after(place.position)
    return next(
        (change.writes[-1].at_ns for change in changes if change.after.role != LEADER), place.life.end_ns
    )
