"""What is committed does not reach the commit index, or the service."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from raftkit.invariants.recording.history import APPEND, SNAPSHOT, History
from raftkit.invariants.recording.incarnation import END, Life, Place, TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.rule import RunSort, rule
from raftkit.invariants.rules.applying import given_to_service
from raftkit.invariants.violation import STALL_NS, Flaw, Omitted, Taken, Violation, overdue_ns, servers_text
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace import Applied
from raftkit.trace.calls import PaperCall


def acknowledgements(history: History) -> Iterator[tuple[TraceMark, PaperCall, int]]:
    """Yield each success that a leader gets in its term, and the index that it acknowledges."""
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call.accepts(call.reply_fields) and history.leads(got):
            yield got, call, call.acknowledged_by(call.reply_fields)


@rule(Field.TERM)
def due_on_leaders(history: History) -> Iterator[Violation]:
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
) -> Violation | None:
    """Explain a missing commit by a follower whose acknowledgement never reached its match index, if there is one."""
    for peer, got in replies.items():
        if _match_overdue_ns(got, peer, index) and _uses_match(history):
            slot = history.slot_name(Field.MATCH, peer)
            text = f"S{peer} acknowledged index {index} {got.when}, but {got.who} did not raise {slot} to it"
            return Violation(ViolationKind.MATCH_NOT_RAISED, text, Omitted(got, (Field.MATCH,)), delay_ns)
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
) -> Violation:
    """Describe a leader that has had a majority for an index since the reply ``got``, and has not committed it."""
    text = (
        f"{got.who} knew {got.when} that {servers_text({got.server, *followers})} of {history.quorum.size} servers "
        f"have index {index}, which is from its own term {got.state.term}, but did not commit it"
    )
    idle = got.at_ns, got.at_ns + delay_ns
    step = Omitted(got, (Field.COMMIT,), within_ns=STALL_NS, idle=idle, count=len(followers) + 1)
    return Violation(ViolationKind.MAJORITY_IGNORED, text, step, delay_ns)


@rule(Field.TERM)
def commit_ignored(history: History) -> Iterator[Violation]:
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
                f"{place.who} accepted {place.request_text} {place.when}, which says that index {index} is committed, "
                f"but did not raise {history.name(Field.COMMIT)} to it"
            )
            yield Violation(
                ViolationKind.COMMIT_IGNORED, text, Omitted(reply.request, (Field.COMMIT,)), delay_ns
            )


@rule(Field.TERM, not_with=RunSort.SERVICE)
def not_applied(history: History) -> Iterator[Violation]:
    """Yield for each server the first commit, or installed snapshot, that never reaches its service."""
    if not history.layout.counts_commands:
        return  # the service's indexes cannot be held against the log
    for life in history.lives:
        reached = max([history.restored(life), *(event.index for _, event in given_to_service(life))])
        for change in life.changes:
            if (log := change.after.log) is None:
                continue
            due_index = max(min(change.after.commit or 0, log.last), log.base)
            if due_index > reached:
                yield _not_applied(history, change.write_of(Field.COMMIT, Field.BASE), due_index, reached)
                break


def _not_applied(history: History, commit: Write, index: int, reached: int) -> Violation:
    """Describe a committed index that the service lacks. If ``lastApplied`` has passed it, the send belongs there."""
    life = commit.life
    text = f"{commit.who} committed index {index} {commit.when}, but its service stays at index {reached}"
    step = Omitted(commit, "^put|applych", function="appl", shown_by=lambda mark: mark.shows(Applied))
    counted = life.last_write(Field.APPLIED, END)
    if counted and counted.position < commit.position and counted.new >= index and _is_beyond_commit(counted):
        return _counted_too_far(history, text, counted)
    if counted and counted.position > commit.position and counted.new >= index:
        text += f", although it has set {history.name(Field.APPLIED)} to {counted.new}"
        step = replace(step, place=counted)
    else:
        step = replace(step, within_ns=STALL_NS, idle=(commit.at_ns, life.end_ns))
    return Violation(ViolationKind.NOT_APPLIED, text, step, life.end_ns - commit.at_ns)


def _is_beyond_commit(counted: Write) -> bool:
    """Whether ``lastApplied`` has passed the commit index. One that starts above it stands for the next entry."""
    first, state = counted.life.first, counted.state
    if state.commit is None or state.log is None or (first.applied or 0) > (first.commit or 0):
        return False
    return bool(counted.new > max(state.commit, state.log.base))


def _counted_too_far(history: History, effect: str, counted: Write) -> Violation:
    """Blame an entry that the service lacks on the write which has counted it as applied before it was committed."""
    text = (
        f"{effect}. It had set {history.name(Field.APPLIED)} to {counted.new} {counted.when}, "
        f"when {history.name(Field.COMMIT)} was only {counted.state.commit}"
    )
    advice = "set last_applied to the index of the last entry that was applied"
    delay_ns = counted.life.end_ns - counted.at_ns
    return Violation(
        ViolationKind.NOT_APPLIED, text, Taken(counted, flaw=Flaw.VALUE), delay_ns, advice=advice
    )
