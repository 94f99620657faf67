"""Terms and roles (Figure 2: the rules for all servers, and for candidates)."""

from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.by_kind import SAFETY
from raftkit.explain.history import APPEND, SNAPSHOT, VOTE
from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Flaw, Omitted, Taken, named, never
from raftkit.explain.watched.history import History, Reply
from raftkit.explain.watched.life import Life, Place, TraceMark
from raftkit.explain.watched.variables import CANDIDATE, FOLLOWER, LEADER, Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import RpcSent, Started, StateRead
from raftkit.trace.messages import number

COUNT_OF_VOTES = (
    "count a reply only if it grants the vote, and if the term of its request is still current_term"
)


def new_terms(history: History) -> Iterator[Finding]:
    """A term never decreases, and a follower takes it from a message."""
    for change in history.changes:
        old, new = change.before.term, change.after.term
        if old is not None and new is not None and new < old:
            write = change.write_of(Field.TERM)
            text = f"{write.who} lowered {history.name(Field.TERM)} from {old} to {new} {write.when}"
            yield Finding(
                Breach.TERM_LOWERED,
                text,
                Taken(write, flaw=Flaw.DECISION),
            )
        elif old is not None and new is not None and new > old and change.after.role == FOLLOWER:
            write = change.write_of(Field.TERM)
            got = write.life.last_received(write)
            if got and (call := got.call) and got.at_ns > write.at_ns - LATE_INDEX_NS:
                told = number(call.reply_fields, "term") if got.answered else call.term
                if told is not None and old < told < new and not _has_seen(write, new):
                    text = (
                        f"{write.who} got term {told} in a message, and set {history.name(Field.TERM)} to "
                        f"{new} {write.when}"
                    )
                    yield Finding(
                        Breach.TERM_IGNORED,
                        text,
                        Taken(write, flaw=Flaw.VALUE),
                        only=SAFETY,
                    )


def _has_seen(place: Place, term: int) -> bool:
    """Whether another thread may have brought this term."""
    return any(
        got.call is None or term == (number(got.call.reply_fields, "term") if got.answered else got.call.term)
        for got in place.life.received_between(place.at_ns - LATE_INDEX_NS, place.at_ns)
    )


def unelected_leaders(history: History) -> Iterator[Finding]:
    """Only a server with the votes of a majority acts as the leader of a term."""
    judged: set[tuple[Life, int]] = set()
    for act in history.emitted if history.reads_votes else ():
        if (term := _term_as_leader(history, act)) is not None and (act.life, term) not in judged:
            judged.add((act.life, term))
            if not history.quorum.is_majority(history.voters(act.server, term, act.position)):
                yield from _unelected(history, act, term)


def _term_as_leader(history: History, act: TraceMark) -> int | None:
    event = act.event
    if (type(event) is StateRead and event.leader) or (type(event) is Started and event.accepted):
        return event.term
    call = (
        history.trace.call_of(event) if type(event) is RpcSent else None
    )  # its other fields need not be readable
    return call.term if call and (call.is_append or call.is_snapshot) else None


def _unelected(history: History, act: TraceMark, term: int) -> Iterator[Finding]:
    life = act.life
    roles = [state.role for state in life.states_in(term, act.position)]
    changes = reversed(life.changes_between(0, act.position))
    took = next((each for each in changes if each.before.role != LEADER == each.after.role), None)
    if roles and roles[0] and LEADER not in roles:
        text = f"{act.who} acted as the leader of term {term} {act.when}, but it is a {roles[0]} in that term"
        yield Finding(
            Breach.ACTED_AS_LEADER,
            text,
            _unchecked(act, took is not None),
        )
    elif (
        (began := life.last_write(Field.TERM, act.position, lambda each: each.new == term))
        and took
        and began.thread == took.writes[-1].thread
        and began.at_ns == took.writes[-1].at_ns
        and history.quorum.is_majority(history.voters(act.server, began.old or 0, began.position))
    ):
        text = f"{began.who} won term {began.old}, and changed its term to {term} as it became the leader {began.when}"
        yield Finding(
            Breach.ELECTED_BY_FEW,
            text,
            Taken(began, flaw=Flaw.EXACT),
            advice="keep current_term as it is when the election is won",
        )
    elif took and took.after.term == term:
        write = took.write_of(Field.ROLE)
        voters, miscounted = history.voters(act.server, term, write.position), _miscounted(write, term)
        text = (
            f"{write.who} became the leader of term {term} {write.when}, but only {named(voters)} of "
            f"{history.quorum.size} servers had voted for it in that term{miscounted}"
        )
        step = Taken(write, flaw=Flaw.DECISION, count=None if miscounted else len(voters))
        yield Finding(
            Breach.ELECTED_BY_FEW,
            text,
            step,
            inputs=("granted",) if miscounted else (),
            advice=COUNT_OF_VOTES if miscounted else None,
        )
    elif took and began:
        text = f"{began.who} moved to term {term} {began.when}, and stayed the leader without an election"
        yield Finding(
            Breach.STAYED_LEADER,
            text,
            Omitted(began, (Field.ROLE,), "follow|cand"),
        )


def _unchecked(act: TraceMark, has_led: bool) -> Taken:
    """A former leader has read its new term after the test of its role. Any other server has not tested its role."""
    if type(act.event) is not RpcSent:
        return Taken(act)
    return Taken(act, "^term$") if has_led else Taken(act, flaw=Flaw.UNKNOWN)


def _miscounted(place: Place, term: int) -> str:
    """A sentence about the reply that the thread is handling, if that reply must not count."""
    got = place.life.last_received(place)
    if got is None or (call := got.answered) is None:
        return ""
    if call.term != term:
        return f". The last reply answers a request of term {call.term}"
    is_refusal = call.accepts(call.reply_fields) is False
    return f". The last reply, from S{call.target}, is a refusal" if is_refusal else ""


def due_leaders(history: History) -> Iterator[Finding]:
    """A candidate that has the votes of a majority becomes the leader."""
    counted: dict[tuple[Life, int], set[int]] = {}
    for got, call in history.answers(VOTE):
        voters = counted.setdefault((got.life, call.term), {got.server})
        if (
            not call.accepts(call.reply_fields)
            or got.state.role != CANDIDATE
            or history.quorum.is_majority(voters)
        ):
            continue
        voters.add(call.target)
        if history.quorum.is_majority(voters) and (delay := never(got, lambda state: state.role == LEADER)):
            text = (
                f"{got.who} had the votes of {named(voters)} in term {call.term} {got.when}, a majority of "
                f"{history.quorum.size} servers, and did not become the leader"
            )
            yield Finding(
                Breach.WIN_IGNORED,
                text,
                Omitted(got, (Field.ROLE,), "lead", within_ns=delay),
                delay,
            )


def terms_in_requests(history: History) -> Iterator[Finding]:
    """A server adopts the term of a leader and follows it, and tells a leader of an earlier term its own."""
    for reply in history.replies(VOTE, APPEND, SNAPSHOT):
        if (wrong := wrong_reply_term(reply)) and (told := number(reply.fields, "term")):
            # A term that is too low deposes no leader, so it can only delay.
            is_high = told > (reply.place.state.term or 0)
            yield replace(wrong, only=SAFETY) if is_high else replace(wrong, delay_ns=ONCE_NS)
        elif reply.call.kind is not VOTE:
            yield from _followed(reply)


def wrong_reply_term(reply: Reply) -> Finding | None:
    """Return the finding for a reply whose term is neither its server's nor that of the request."""
    place, told = reply.place, number(reply.fields, "term")
    terms = {state.term for state in place.life.states_between(reply.request, place)}
    if told is None or told == reply.call.term or not terms.isdisjoint({told, None}):
        return None
    text = f"{place.who} answered {place.named} {place.when} with term {told}, but its term is {place.state.term}"
    return Finding(Breach.WRONG_REPLY_TERM, text, Taken(place, "^term$"))


def _followed(reply: Reply) -> Iterator[Finding]:
    place, request, call = reply.place, reply.request, reply.call
    before, state, told = request.state.term, place.state, number(reply.fields, "term")
    if before is None or state.term is None:
        return
    did = f"{place.who} answered {place.named} {place.when}"
    if state.term < call.term and never(place, lambda later: later.term != state.term):
        text, step = f"{did}, and stayed in term {state.term}", Omitted(request, (Field.TERM,))
        if reply.is_yes and call.brought_entries:
            yield Finding(Breach.TERM_IGNORED, text, step, only=SAFETY)
        yield Finding(Breach.TERM_IGNORED, text, step, ONCE_NS)
    elif told is not None and told <= call.term < before:
        text = f"{did} with term {told}, although its own term is {state.term}"
        yield Finding(
            Breach.WRONG_REPLY_TERM,
            text,
            Taken(place, "^term$"),
            ONCE_NS,
        )
    elif (
        state.term == call.term
        and state.role == CANDIDATE
        and never(place, lambda later: later.role != CANDIDATE)
    ):
        step = Omitted(request, (Field.ROLE,), "follow")
        yield Finding(
            Breach.STAYED_CANDIDATE,
            f"{did}, and stayed a candidate in that term",
            step,
            ONCE_NS,
        )


def terms_in_replies(history: History) -> Iterator[Finding]:
    """A leader that sees a later term in a reply adopts it."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        told = number(call.reply_fields, "term")
        if told is None or told <= call.term or got.state.role != LEADER:
            continue
        left = next(
            (each for each in got.life.changes_after(got.position) if each.after.role != LEADER), None
        )
        if (left.writes[-1].at_ns if left else got.life.end_ns) > got.at_ns + ONCE_NS:
            text = (
                f"{got.who} got a reply with term {told} from S{call.target} {got.when}, "
                f"and stayed the leader of term {call.term}"
            )
            yield Finding(
                Breach.TERM_IGNORED,
                text,
                Omitted(got, (Field.TERM,)),
                ONCE_NS,
            )
