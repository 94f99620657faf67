"""The match index and the commit index (Figure 2: the rules for leaders, and rule 5 of AppendEntries)."""

from collections.abc import Iterator

from raftkit.explain.history import APPEND, SNAPSHOT, VOTE
from raftkit.explain.watched.breaches import APPLYING, Breach
from raftkit.explain.watched.finding import STALL_NS, Finding, Flaw, Omitted, Taken, named, never
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, Place, TraceMark, Write
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.variables import Field, State
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import number

OLD_REPLY = "ignore a reply unless this server still leads, and the term of its request is still current_term"


def matches(history: History) -> Iterator[Finding]:
    """A match index names an entry that the follower has."""
    name = history.name(Field.MATCH)
    for change in history.changes:
        for write in change.writes if history.leads(change.writes[-1], change.after) else ():
            for peer, index in (write.new or {}).items() if write.variable is Field.MATCH else ():
                is_kept = write.concerns(peer) and (change.after.match or {}).get(peer) == index
                if is_kept and (why := _unfounded(history, write, change.after, peer)):
                    yield wrong_match(write, f"{name}[{peer}]", index, why)


def wrong_match(write: Write, slot: str, index: int, why: str) -> Finding:
    """Return the finding for a match index that is too high, with what the reply at hand shows."""
    text, got = f"{write.who} set {slot} to {index} {write.when}, but {why}", write.life.last_received(write)
    value, decision = Taken(write, flaw=Flaw.VALUE), Taken(write, flaw=Flaw.DECISION)
    if got is None or (call := got.answered) is None or call.kind is VOTE:
        return Finding(Breach.WRONG_MATCH, text, value)
    if call.term != write.state.term or call.accepts(call.reply_fields) is False:
        what = "is a refusal" if call.term == write.state.term else f"answers a request of term {call.term}"
        text += f". The reply {what}; {write.who} is in term {write.state.term}"
        return Finding(
            Breach.WRONG_MATCH,
            text,
            decision,
            inputs=None if call.term == write.state.term else (Field.TERM,),
            advice=None if call.term == write.state.term else OLD_REPLY,
        )
    text += f". The reply answers a request that ends at index {call.covered_index}"
    if index <= call.covered_index:  # the leader has only believed the reply
        return Finding(Breach.WRONG_MATCH, text, Taken(write, flaw=Flaw.UNKNOWN), advice="")
    return Finding(Breach.WRONG_MATCH, text, value)


def _unfounded(history: History, place: Place, state: State, peer: int) -> str:
    """What contradicts the leader's match index for a server; empty if nothing does."""
    index, log, follower = (state.match or {}).get(peer, 0), state.log, history.life_of(peer, place.position)
    if peer == place.server or follower is None or log is None or index <= max(log.base, 0):
        return ""
    if (term := log.term_at(index)) is None:
        return f"its own log ends at index {log.last}"
    theirs = follower.state_at(place.position).log
    if theirs is None or peer in history.holders(index, term, place.position):
        return ""
    return f"S{peer} has never had that entry of term {term}: its log {theirs.at(index)}"


def commits(history: History) -> Iterator[Finding]:
    """A leader commits an entry of its term that a majority has; a follower only what a leader has committed."""
    for life in history.lives:
        index, log = life.first.commit, life.first.log
        write = life.last_write(Field.COMMIT, life.born.position) if life.born else None
        if write and index is not None and log and index > max(log.base, 0):
            did = f"{write.who} started {write.when} with index {index} as committed, but"
            yield from _by_follower(history, write, log, index, did)
    for change in history.changes:
        state, write = change.after, change.write_of(Field.COMMIT)
        index, log = state.commit, state.log
        if index is None or log is None or index <= max(change.before.commit or 0, log.base, 0):
            continue
        known = history.committed_term(index, change.position)
        if known is None or known != log.term_at(index):
            did = f"{write.who} set {history.name(Field.COMMIT)} to {index} {write.when}, but"
            judge = _by_leader if history.has_won(write, state) else _by_follower
            yield from judge(history, write, log, index, did)


def _by_follower(history: History, write: Write, log: Log, index: int, did: str) -> Iterator[Finding]:
    breach, known = Breach.FOLLOWER_COMMITTED, history.committed_term(index, write.position)
    got = write.life.last_received(write)
    if got and got.answered and not history.is_committed(index, write.position):
        text = (
            f"{did} it handles a reply of term {got.answered.term}, and does not lead term {write.state.term}"
        )
        yield Finding(
            Breach.ACTED_AS_LEADER, text, Taken(write, flaw=Flaw.DECISION), only=breach.harm, advice=OLD_REPLY
        )
    elif not history.is_committed(index, write.position):
        yield Finding(
            breach,
            f"{did} it does not lead, and no leader has committed that index",
            Taken(write, flaw=Flaw.VALUE),
        )
    elif index > log.last:
        yield Finding(
            breach,
            f"{did} its log ends at index {log.last}",
            Taken(write, flaw=Flaw.VALUE),
            only=APPLYING,
        )
    elif known not in (None, log.term_at(index)):
        yield Finding(
            breach,
            f"{did} its log {log.at(index)}, and the committed entry has term {known}",
            Taken(write, flaw=Flaw.VALUE),
        )


def _by_leader(history: History, write: Write, log: Log, index: int, did: str) -> Iterator[Finding]:
    state, term = write.state, log.term_at(index)
    if term is None:
        yield Finding(
            Breach.COMMITTED_BY_FEW,
            f"{did} its log ends at index {log.last}",
            Taken(write, flaw=Flaw.VALUE),
        )
    elif not history.quorum.is_majority(holders := history.holders(index, term, write.position)):
        text = f"{did} only {named(holders)} of {history.quorum.size} servers had that entry"
        elected = write.life.last_write(Field.ROLE, write.position)
        for peer, match in (state.match or {}).items():
            if (
                elected
                and match >= index
                and peer not in holders
                and (elected.state.match or {}).get(peer) == match
            ):
                text += f". {history.name(Field.MATCH)}[{peer}] has been {match} since its election {elected.when}"
                yield Finding(
                    Breach.WRONG_MATCH,
                    text,
                    Omitted(elected, (Field.MATCH,), "^0$"),
                    advice="set every match_index to 0 after each election",
                )
        yield Finding(
            Breach.COMMITTED_BY_FEW,
            text,
            Taken(write, flaw=Flaw.VALUE, count=len(holders)),
        )
    elif term != state.term:
        text = f"{did} that entry is of term {term}, and it leads term {state.term}"
        yield Finding(
            Breach.OLD_TERM_COMMITTED,
            text,
            Taken(write, flaw=Flaw.DECISION),
        )


def acknowledgements(history: History) -> Iterator[tuple[TraceMark, PaperCall, int]]:
    """Yield each success that a leader gets in its term, and the index that it acknowledges."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call.accepts(call.reply_fields) and history.leads(got):
            yield got, call, call.acknowledged_by(call.reply_fields)


def due_on_leaders(history: History) -> Iterator[Finding]:
    """A leader commits what a majority has acknowledged. If it does not, a match index may be the reason."""
    known: dict[tuple[Life, int], dict[int, tuple[int, TraceMark]]] = {}
    stalled: set[tuple[Life, int]] = set()
    for got, call, index in acknowledgements(history):
        key, log = (got.life, call.term), got.state.log
        acknowledged = known.setdefault(key, {})
        if key in stalled or log is None or index <= acknowledged.get(call.target, (0,))[0]:
            continue
        acknowledged[call.target] = index, got
        replies = {peer: reply for peer, (has, reply) in acknowledged.items() if has >= index}
        is_due = log.term_at(index) == call.term and history.quorum.is_majority({got.server, *replies})
        if is_due and (delay := _never_committed(got, index)):
            stalled.add(key)
            yield _stalled(history, got, index, replies, delay)


def _never_committed(place: Place, index: int) -> int:
    return never(place, lambda state: state.commit is None or state.commit >= index)


def _never_matched(place: Place, peer: int, index: int) -> int:
    return never(place, lambda state: state.match is None or state.match.get(peer, 0) >= index)


def _stalled(
    history: History, got: TraceMark, index: int, replies: dict[int, TraceMark], delay: int
) -> Finding:
    for peer, reply in replies.items():
        if _never_matched(reply, peer, index):
            name = f"{history.name(Field.MATCH)}[{peer}]"
            text = (
                f"S{peer} acknowledged index {index} {reply.when}, but {got.who} did not raise {name} to it"
            )
            return Finding(
                Breach.MATCH_NOT_RAISED,
                text,
                Omitted(reply, (Field.MATCH,)),
                delay,
            )
    text = (
        f"{got.who} knew {got.when} that {named({got.server, *replies})} of {history.quorum.size} servers have "
        f"index {index}, which is of its own term {got.state.term}, and did not commit it"
    )
    return Finding(
        Breach.MAJORITY_IGNORED,
        text,
        Omitted(
            got,
            (Field.COMMIT,),
            within_ns=STALL_NS,
            idle=(got.at_ns, got.at_ns + delay),
            count=len(replies) + 1,
        ),
        delay,
    )


def due_on_followers(history: History) -> Iterator[Finding]:
    """A follower that accepts a request commits what the request says is committed."""
    stalled: set[tuple[Life, int]] = set()
    for place, request, call, fields, is_accepted in history.replies(APPEND):
        if not is_accepted or place.state.term != call.term or (place.life, call.term) in stalled:
            continue
        index = min(number(call.request.args, "commit") or 0, call.acknowledged_by(fields))
        if index > 0 and (delay := _never_committed(place, index)):
            stalled.add((place.life, call.term))
            text = (
                f"{place.who} accepted {place.named} {place.when}, by which index {index} is committed, "
                f"but did not raise {history.name(Field.COMMIT)} to it"
            )
            yield Finding(
                Breach.COMMIT_IGNORED,
                text,
                Omitted(request, (Field.COMMIT,)),
                delay,
            )
