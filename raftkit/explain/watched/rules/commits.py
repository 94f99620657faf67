"""The match index and the commit index (Figure 2: the rules for leaders, and rule 5 of AppendEntries)."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain import remedies
from raftkit.explain.watched.breaches import APPLYING, Breach
from raftkit.explain.watched.finding import STALL_NS, Finding, Flaw, Omitted, Taken, overdue_ns, servers_text
from raftkit.explain.watched.history import APPEND, SNAPSHOT, History
from raftkit.explain.watched.life import Life, Place, TraceMark, Write, Writes
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.variables import Field, State
from raftkit.model import BugPattern
from raftkit.trace.calls import PaperCall

OLD_REPLY = (
    "ignore a reply unless this server still leads, and the term of its request is still current_term; "
    "but first adopt a higher term in it"
)
RESET_MATCH = "set every match_index to 0 after each election"


def wrong_match(history: History) -> Iterator[Finding]:
    """Yield the writes by which a leader sets a match index to an entry that the follower has never had."""
    for change in history.changes:
        if not history.leads(change.writes[-1], change.after):
            continue
        for write, peer, index in _new_matches(change):
            if why := _contradiction_of_match(history, write, change.after, peer):
                yield match_too_high(write, history.slot_name(Field.MATCH, peer), index, why)


def _new_matches(change: Writes) -> Iterator[tuple[Write, int, int]]:
    """Yield write, follower and value for each match index that a change sets, and does not overwrite at once."""
    for write in change.writes:
        if write.variable is not Field.MATCH:
            continue
        for peer, index in (write.new or {}).items():
            if write.concerns(peer) and (change.after.match or {}).get(peer) == index:
                yield write, peer, index


def _contradiction_of_match(history: History, place: Place, state: State, peer: int) -> str:
    """Say what contradicts the leader's match index for a follower; empty if nothing does, or if it cannot be told."""
    index, log, follower = (state.match or {}).get(peer, 0), state.log, history.life_of(peer, place.position)
    if peer == place.server or follower is None or log is None:
        return ""
    if index <= max(log.base, 0):
        return ""  # the leader's snapshot hides the term of that entry
    if (term := log.term_at(index)) is None:
        return f"its own log ends at index {log.last}"
    followers_log = follower.state_at(place.position).log
    if followers_log is None or peer in history.holders(index, term, place.position):
        return ""
    return f"S{peer} has never had that entry of term {term}: its log {followers_log.text_at(index)}"


def match_too_high(write: Write, slot: str, index: int, why: str) -> Finding:
    """Describe a match index that is too high. The reply that the thread is handling decides what is blamed."""
    text, got = f"{write.who} set {slot} to {index} {write.when}, but {why}", write.message_at_hand()
    value, decision = Taken(write, flaw=Flaw.VALUE), Taken(write, flaw=Flaw.DECISION)
    if got is None or (call := got.answered) is None:
        return Finding(Breach.WRONG_MATCH, text, value)
    if call.is_vote_request:
        return Finding(Breach.WRONG_MATCH, text, value, advice=RESET_MATCH)
    term = write.state.term
    if call.term != term:
        text += f". The reply answers a request of term {call.term}; {write.who} is in term {term}"
        return Finding(Breach.WRONG_MATCH, text, decision, inputs=(Field.TERM,), advice=OLD_REPLY)
    if call.accepts(call.reply_fields) is False:
        return Finding(
            Breach.WRONG_MATCH, f"{text}. The reply is a refusal; {write.who} is in term {term}", decision
        )
    text += f". The reply answers a request that ends at index {call.covered_index}"
    if index <= call.covered_index:  # the leader has only believed the reply
        return Finding(Breach.WRONG_MATCH, text, Taken(write, flaw=Flaw.UNKNOWN), advice="")
    return Finding(Breach.WRONG_MATCH, text, value)


class _Commit(NamedTuple):
    """A write has raised a server's commit index to ``new_index``. ``text`` says so, and goes on with "but"."""

    write: Write
    log: Log
    new_index: int
    text: str


def wrong_commits(history: History) -> Iterator[Finding]:
    """Yield the commits that Figure 2 forbids.

    A leader may commit an entry of its own term that a majority has, and a follower only what a leader has committed.
    """
    for life in history.lives:
        if commit := _commit_at_start(life):
            yield from _by_follower(history, commit)
    for change in history.changes:
        state, write = change.after, change.write_of(Field.COMMIT)
        index, log = state.commit, state.log
        if index is None or log is None or index <= max(change.before.commit or 0, log.base, 0):
            continue  # nothing new is committed, apart from a snapshot
        committed_term = history.committed_term(index, change.position)
        if committed_term is not None and committed_term == log.term_at(index):
            continue  # a leader has committed this very entry before, and was judged then
        text = f"{write.who} set {history.name(Field.COMMIT)} to {index} {write.when}, but"
        judge = _by_leader if history.has_won(write, state) else _by_follower
        yield from judge(history, _Commit(write, log, index, text))


def _commit_at_start(life: Life) -> _Commit | None:
    """Return the constructor's write of a commit index beyond the snapshot, as in a Raft that saves that index."""
    index, log = life.first.commit, life.first.log
    write = life.last_write(Field.COMMIT, life.born.position) if life.born else None
    if write is None or index is None or log is None or index <= max(log.base, 0):
        return None
    return _Commit(
        write, log, index, f"{write.who} started {write.when} with index {index} as committed, but"
    )


def _by_follower(history: History, commit: _Commit) -> Iterator[Finding]:
    """Check that a server that does not lead commits only an entry which it has, and which a leader has committed."""
    write, log, index, did = commit
    breach, step = Breach.FOLLOWER_COMMITTED, Taken(write, flaw=Flaw.VALUE)
    committed_term = history.committed_term(index, write.position)
    if not history.is_committed(index, write.position):
        got = write.message_at_hand()
        if got and got.answered:  # a deposed leader still counts the replies to its old requests
            text = f"{did} it handles a reply of term {got.answered.term}, and does not lead term {write.state.term}"
            decision = Taken(write, flaw=Flaw.DECISION)
            yield Finding(Breach.ACTED_AS_LEADER, text, decision, only=breach.harm, advice=OLD_REPLY)
        else:
            yield Finding(breach, f"{did} it does not lead, and no leader has committed that index", step)
    elif index > log.last:  # the index is committed, so only applying it can go wrong
        yield Finding(breach, f"{did} its log ends at index {log.last}", step, only=APPLYING)
    elif committed_term not in (None, log.term_at(index)):
        text = f"{did} its log {log.text_at(index)}, and the committed entry has term {committed_term}"
        yield Finding(breach, text, step)


def _by_leader(history: History, commit: _Commit) -> Iterator[Finding]:
    """Check that a leader commits only an entry that a majority has (Raft §5.3), and of its own term (§5.4.2)."""
    write, log, index, did = commit
    if (term := log.term_at(index)) is None:
        text = f"{did} its log ends at index {log.last}"
        yield Finding(Breach.COMMITTED_WITHOUT_MAJORITY, text, Taken(write, flaw=Flaw.VALUE))
    elif not history.quorum.is_majority(holders := history.holders(index, term, write.position)):
        yield from _without_majority(history, commit, holders)
    elif term != write.state.term:
        text = f"{did} that entry is of term {term}, and it leads term {write.state.term}"
        yield Finding(Breach.COMMITTED_OLD_TERM, text, Taken(write, flaw=Flaw.DECISION))


def _without_majority(history: History, commit: _Commit, holders: set[int]) -> Iterator[Finding]:
    """Describe the commit of an entry that too few have. A match index that the election did not reset comes first."""
    write = commit.write
    text = f"{commit.text} only {servers_text(holders)} of {history.quorum.size} servers had that entry"
    election = write.life.last_write(Field.ROLE, write.position)
    for peer, match in (write.state.match or {}).items():
        is_counted_wrongly = match >= commit.new_index and peer not in holders
        if election and is_counted_wrongly and (election.state.match or {}).get(peer) == match:
            text += f". {history.slot_name(Field.MATCH, peer)} has been {match} since its election {election.when}"
            yield Finding(
                Breach.WRONG_MATCH, text, Omitted(election, (Field.MATCH,), "^0$"), advice=RESET_MATCH
            )
    yield too_few_copies(history, write, text, len(holders))


def too_few_copies(history: History, commit: Write, text: str, copies: int) -> Finding:
    """Describe a wrong count of an entry's copies. Exactly half comes from a median that only suits odd numbers."""
    finding = Finding(Breach.COMMITTED_WITHOUT_MAJORITY, text, Taken(commit, flaw=Flaw.VALUE, count=copies))
    if 2 * copies != (size := history.quorum.size):
        return finding
    return replace(
        finding,
        text=f"{text}. Half of an even number is no majority",
        advice=remedies.more_than_half(size),
        pattern=BugPattern.HALF_AS_MAJORITY,
    )


def acknowledgements(history: History) -> Iterator[tuple[TraceMark, PaperCall, int]]:
    """Yield each success that a leader gets in its term, and the index that it acknowledges."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call.accepts(call.reply_fields) and history.leads(got):
            yield got, call, call.acknowledged_by(call.reply_fields)


def due_on_leaders(history: History) -> Iterator[Finding]:
    """Yield the first entry of each leader's own term that a majority has acknowledged, and that it never commits."""
    # By leader and term, and then by follower: the highest index that it has acknowledged, and that reply.
    acknowledged: dict[tuple[Life, int], dict[int, tuple[int, TraceMark]]] = defaultdict(dict)
    reported: set[tuple[Life, int]] = set()
    for got, call, index in acknowledgements(history):
        leadership, log = (got.life, call.term), got.state.log
        highest = acknowledged[leadership]
        is_news = index > highest.get(call.target, (0,))[0]
        if leadership in reported or log is None or not is_news:
            continue
        highest[call.target] = index, got
        replies = {peer: reply for peer, (reached, reply) in highest.items() if reached >= index}
        is_due = log.term_at(index) == call.term and history.quorum.is_majority({got.server, *replies})
        if is_due and (delay_ns := _commit_overdue_ns(got, index)):
            reported.add(leadership)
            unraised = _match_not_raised(history, index, replies, delay_ns)
            yield unraised or _majority_ignored(history, got, index, set(replies), delay_ns)


def _commit_overdue_ns(place: Place, index: int) -> int:
    """Return for how long the commit index stays below an index, if it never gets there; otherwise 0."""
    return overdue_ns(place, lambda state: state.commit is None or state.commit >= index)


def _match_overdue_ns(place: Place, peer: int, index: int) -> int:
    """Return for how long a follower's match index stays below an index, if it never gets there; otherwise 0."""
    return overdue_ns(place, lambda state: state.match is None or state.match.get(peer, 0) >= index)


def _match_not_raised(
    history: History, index: int, replies: dict[int, TraceMark], delay_ns: int
) -> Finding | None:
    """Explain a missing commit by a follower whose acknowledgement never reached its match index, if there is one."""
    for peer, got in replies.items():
        if _match_overdue_ns(got, peer, index) and _uses_match(history):
            slot = history.slot_name(Field.MATCH, peer)
            text = f"S{peer} acknowledged index {index} {got.when}, but {got.who} did not raise {slot} to it"
            return Finding(Breach.MATCH_NOT_RAISED, text, Omitted(got, (Field.MATCH,)), delay_ns)
    return None


def _uses_match(history: History) -> bool:
    """Whether a match index can decide anything. Some Rafts declare it, and count each round's replies instead."""
    program, name = history.program, history.name(Field.MATCH)
    return any(
        name in site.reads and not (program.only_prints(site) or program.sets_own(site, name))
        for site in program.sites
    )


def _majority_ignored(
    history: History, got: TraceMark, index: int, followers: set[int], delay_ns: int
) -> Finding:
    """Describe a leader that has had a majority for an index since the reply ``got``, and has not committed it."""
    text = (
        f"{got.who} knew {got.when} that {servers_text({got.server, *followers})} of {history.quorum.size} servers "
        f"have index {index}, which is of its own term {got.state.term}, and did not commit it"
    )
    idle = got.at_ns, got.at_ns + delay_ns
    step = Omitted(got, (Field.COMMIT,), within_ns=STALL_NS, idle=idle, count=len(followers) + 1)
    return Finding(Breach.MAJORITY_IGNORED, text, step, delay_ns)


def commit_ignored(history: History) -> Iterator[Finding]:
    """Yield the first request in each term that a follower accepts, and whose commit index it never takes over."""
    reported: set[tuple[Life, int]] = set()
    for reply in history.replies(APPEND):
        place, call = reply.place, reply.call
        if not reply.is_yes or place.state.term != call.term or (place.life, call.term) in reported:
            continue
        index = min(
            call.leader_commit or 0, call.acknowledged_by(reply.fields)
        )  # Figure 2, AppendEntries, rule 5
        if index > 0 and (delay_ns := _commit_overdue_ns(place, index)):
            reported.add((place.life, call.term))
            text = (
                f"{place.who} accepted {place.request_text} {place.when}, by which index {index} is committed, "
                f"but did not raise {history.name(Field.COMMIT)} to it"
            )
            yield Finding(Breach.COMMIT_IGNORED, text, Omitted(reply.request, (Field.COMMIT,)), delay_ns)
