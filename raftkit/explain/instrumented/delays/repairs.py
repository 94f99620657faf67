"""A follower stays behind: by its next index, entries that are kept from it, a refused snapshot, or a slow pace.

The next index must go back after a refusal, and forward after a success (Figure 2, the rules for leaders).
"""

from collections import defaultdict
from collections.abc import Iterator
from itertools import takewhile
from statistics import median_low
from typing import NamedTuple

from raftkit.explain.instrumented.delays.commits import acknowledgements
from raftkit.invariants.recording.history import APPEND, SNAPSHOT, History
from raftkit.invariants.recording.incarnation import END, Life, TraceMark, Write
from raftkit.invariants.recording.log import LEADER, OF_THE_LOG, Field, Log
from raftkit.invariants.rule import rule
from raftkit.invariants.rules.requests import COMMIT, ENTRIES, PREV_INDEX
from raftkit.invariants.violation import STALL_NS, Flaw, Omitted, Taken, Violation, overdue_ns
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.model import LATE_INDEX_NS, SECOND, seconds
from raftkit.trace import RpcAnswered
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import normalize_name, places_to_retry

SEVERAL, MANY = 4, 12
"""So many refusals in a row are no accident; and so many are a standstill, however quickly they come."""
MANY_STEPS = 12
"""So many steps of one in a row are no accident."""
LAST_STEP_NS = SECOND
"""A field that has not moved for this long before the end does not creep: it stands still."""
_ADVICE = {
    (
        Field.NEXT,
        -1,
    ): "after a refusal, move next_index back by a whole term, or to the end of the follower's log",
    (Field.NEXT, 1): "send all entries from next_index onward in one request",
    (Field.COMMIT, 1): "commit the highest index that can be committed, not just the next index",
    (Field.APPLIED, 1): "apply all committed entries before waiting again",
}
"""By field and direction."""


class _Refusal(NamedTuple):
    """A leader gets a refusal of its own term. ``call.named_index`` is the request's ``prevLogIndex``."""

    got: TraceMark
    call: PaperCall


@rule(Field.TERM)
def endless_refusals(history: History) -> Iterator[Violation]:
    """Yield the followers that refuse a leader up to the end of its term, because it never gets back far enough."""
    accepted: dict[tuple[int, int, int], int] = defaultdict(lambda: -1)  # by leader, term and follower
    for reply in history.replies(APPEND):
        if reply.is_yes:  # this counts also where the network has lost the reply
            key = reply.call.source, reply.call.term, reply.place.server
            accepted[key] = max(accepted[key], reply.call.covered_index)
    for (leader, term, peer), streak in _final_refusals(history).items():
        if not streak or accepted[leader.server, term, peer] >= streak[-1].call.named_index:
            continue
        if _goes_back_one_by_one(streak) or _stays_at_lowest(streak):
            yield _blame_for_refusals(history, streak)


def _final_refusals(history: History) -> dict[tuple[Life, int, int], list[_Refusal]]:
    """Return by leader, term and follower the refusals that no later success has made up for."""
    streaks: dict[tuple[Life, int, int], list[_Refusal]] = {}
    # A lab of part 2A may follow each heartbeat, and leave Success unset. Its false is then no refusal.
    confirms_heartbeats = any(
        each.is_yes and not each.call.brought_entries for each in history.replies(APPEND)
    )
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call.is_append and not call.brought_entries and not confirms_heartbeats:
            continue
        streak = streaks.setdefault((got.life, call.term, call.target), [])
        is_accepted = call.accepts(call.reply_fields)
        is_for_old_term = (call.reply_term or 0) > call.term  # such a refusal says nothing of the log
        # A success below the refused index, as of a heartbeat at index 0, has repaired nothing.
        if is_accepted and streak and call.covered_index >= streak[-1].call.named_index:
            streak.clear()
        elif is_accepted is False and not is_for_old_term:
            streak.append(_Refusal(got, call))
    return streaks


def _goes_back_one_by_one(streak: list[_Refusal]) -> bool:
    """Whether many of the refused requests lie just one index below another."""
    indexes = {refusal.call.named_index for refusal in streak}
    return sum(index + 1 in indexes for index in indexes) >= MANY


def _stays_at_lowest(streak: list[_Refusal]) -> bool:
    """Whether a leader is refused several times after it knew that its lowest index was still too high.

    It is not to blame if it has tried a lower index, and that request went unanswered.
    """
    got, lowest = min(streak, key=lambda refusal: (refusal.call.named_index, refusal.got.position))
    for mark in got.life.emitted_between(got.at_ns, got.life.end_ns):
        call = mark.sent
        if call and call.is_append and (call.term, call.target) == (lowest.term, lowest.target):
            is_unanswered = call.reply_fields is None
            if is_unanswered and call.named_index < lowest.named_index:
                return False
    return sum(refusal.call.sent_ns > got.at_ns for refusal in streak) >= SEVERAL - 1


def _blame_for_refusals(history: History, streak: list[_Refusal]) -> Violation:
    """Describe endless refusals. They are the follower's fault if its hint leads nowhere, and else the leader's."""
    lowest = min(refusal.call.named_index for refusal in streak[-SEVERAL:])
    got, call = next(refusal for refusal in streak if refusal.call.named_index == lowest)
    reply = next((each.place for each in history.replies(APPEND) if each.call is call), None)
    log = reply.state.log if reply else None
    text = _refusals_text(streak, lowest, log)
    delay_ns = max(streak[-1].got.at_ns - streak[0].got.at_ns, STALL_NS if len(streak) >= MANY else 0)
    if reply and log and (hint := _useless_hint(call, log)):
        field, index = hint
        text += f". Its refusal asks for index {index}, which is no closer to the point where the logs match"
        return Violation(
            ViolationKind.USELESS_HINT, text, Taken(reply, f"^{normalize_name(field)}$"), delay_ns
        )
    if (other := _last_other_reply(history, got, call.target)) is not None:
        # A leader that repairs a log by a snapshot may well let its heartbeats be refused meanwhile.
        text += f". S{call.target} has also answered requests of another kind, the last one {other.when}"
        return Violation(
            ViolationKind.REFUSALS_REPEAT, text, Omitted(other, (Field.NEXT,)), delay_ns, advice=""
        )
    advice = "" if log and lowest < log.base else None  # to go back further into a snapshot does not help
    return Violation(
        ViolationKind.REFUSALS_REPEAT, text, _step_after_refusal(got, call), delay_ns, advice=advice
    )


def _last_other_reply(history: History, refusal: TraceMark, peer: int) -> TraceMark | None:
    """Return the last reply of a follower since a refusal, to a request that raftkit cannot read."""
    for got in reversed(refusal.life.received_between(refusal.at_ns, refusal.life.end_ns)):
        call = history.trace.call_of(got.event) if got.shows(RpcAnswered) and got.call is None else None
        if call and call.target == peer and not (call.is_append or call.is_vote_request):
            return got
    return None


def _refusals_text(streak: list[_Refusal], lowest: int, followers_log: Log | None) -> str:
    """Say how often a follower has refused, how far back the leader went, and what the follower has there."""
    first, peer = streak[0].got, streak[0].call.target
    text = (
        f"S{peer} refused {len(streak)} requests from {first.who} in a row, starting at t={seconds(first.at_ns)}. The "
        f"requests go back to index {lowest}"
    )
    if followers_log is None:
        return text
    if lowest < followers_log.base:
        return f"{text}, and the log of S{peer} begins after index {followers_log.base}"
    return f"{text}, and the log of S{peer} {followers_log.text_at(lowest)}"


def _useless_hint(call: PaperCall, followers_log: Log) -> tuple[str, int] | None:
    """Return a field and its value, if every index that a refusal suggests leads the leader the wrong way.

    After a request inside the follower's snapshot, the leader has to go forward. After any other, it has to go back.
    """
    hints = places_to_retry(call.reply_fields)
    if call.named_index < followers_log.base:
        helps = any(index > call.named_index + 1 for index in hints.values())
    else:
        helps = any(index <= call.named_index for index in hints.values())
    return None if helps else next(iter(hints.items()), None)


def _step_after_refusal(got: TraceMark, refused: PaperCall) -> Taken | Omitted:
    """Blame the next request if it ignores a next index that was lowered; or else the missing write of that index."""
    peer, refused_index = refused.target, refused.named_index
    for mark in got.life.emitted:
        if mark.position > got.position and (call := mark.sent) and call.target == peer:
            was_lowered = (mark.state.next or {}).get(peer, refused_index + 1) <= refused_index
            if was_lowered and call.named_index >= refused_index:
                return Taken(mark, PREV_INDEX)
            break
    return Omitted(got, (Field.NEXT,))


@rule(Field.TERM)
def next_not_raised(history: History) -> Iterator[Violation]:
    """Yield the successes after which a leader never moves the next index behind what the follower acknowledged."""
    reported: set[tuple[Life, int, int]] = set()
    for got, call, index in acknowledgements(history):
        key = got.life, call.term, call.target
        is_heartbeat = call.is_append and not call.brought_entries  # a leader may ignore the replies to these
        if key in reported or is_heartbeat:
            continue
        if delay_ns := _next_overdue_ns(got, call.target, index):
            reported.add(key)
            slot = history.slot_name(Field.NEXT, call.target)
            text = f"S{call.target} acknowledged index {index} {got.when}, but {got.who} did not move {slot} beyond it"
            yield Violation(ViolationKind.NEXT_NOT_RAISED, text, Omitted(got, (Field.NEXT,)), delay_ns)


def _next_overdue_ns(got: TraceMark, peer: int, index: int) -> int:
    """Return for how long a follower's next index stays at or below an index, if it never passes it; otherwise 0."""
    return overdue_ns(got, lambda state: state.next is None or state.next.get(peer, 0) > index)


class _Shortfall(NamedTuple):
    """How far a request goes, in its entries or in its commit index, and how far it could have gone."""

    place: TraceMark
    sent_index: int
    due_index: int


@rule(Field.TERM)
def not_sent(history: History) -> Iterator[Violation]:
    """Yield the leaders that keep entries, or their commit index, from a follower that accepts their requests.

    One short request proves nothing: a leader may limit its batches. So the requests must stay at the same index.
    Nor does a request fall short of what the follower has accepted before: TinyKV's heartbeats all name index 0.
    """
    places = {place.sent: place for place in history.emitted if place.sent}
    streaks: dict[tuple[Life, int, int, str], list[_Shortfall]] = {}
    accepted: dict[tuple[Life, int, int, str], int] = {}
    for got, call in history.answers(APPEND, SNAPSHOT):
        if call not in places:
            continue
        for what, request in _reach_of(places[call], call):
            key = got.life, call.term, call.target, what
            streak = streaks.setdefault(key, [])
            if streak and request.sent_index > streak[0].sent_index:
                streak.clear()  # also by a refused request: its heartbeats may rightly be empty
            if call.accepts(call.reply_fields):
                accepted[key] = max(request.sent_index, accepted.get(key, request.sent_index))
                if accepted[key] < request.due_index:
                    streak.append(request._replace(sent_index=accepted[key]))
    for (_, term, peer, what), streak in streaks.items():
        if streak and (delay_ns := streak[-1].place.at_ns - streak[0].place.at_ns) > LATE_INDEX_NS:
            # The first request may have been built before more was due.
            yield _not_sent(streak[1], term, peer, what, delay_ns)


def _reach_of(place: TraceMark, call: PaperCall) -> Iterator[tuple[str, _Shortfall]]:
    """Yield how far a request's entries reach, and how far its commit index does, if it has one."""
    state = place.state
    if state.log is None:
        return
    yield ENTRIES, _Shortfall(place, call.covered_index, state.log.last)
    if call.leader_commit is not None:  # a leader need not announce more than the request covers
        yield COMMIT, _Shortfall(place, call.leader_commit, min(state.commit or 0, call.covered_index))


def _not_sent(request: _Shortfall, term: int, peer: int, what: str, delay_ns: int) -> Violation:
    """Describe a leader whose requests have fallen short since this one. ``what`` is ``ENTRIES`` or ``COMMIT``."""
    place, sent_index, due_index = request
    since = f"t={seconds(place.at_ns)}"
    if what == COMMIT:
        sent = f"no commit index above {sent_index}, although it has committed index {due_index}"
    else:
        sent = f"nothing after index {sent_index}, although its own log ends at index {due_index}"
    text = (
        f"{place.who}, the leader of term {term}, sent S{peer} {sent}, in all answered requests since {since}"
    )
    is_append = place.sent and place.sent.is_append  # a snapshot has no such field
    step = Taken(place, what) if is_append else Taken(place, flaw=Flaw.UNKNOWN)
    return Violation(ViolationKind.NOT_SENT, text, step, delay_ns)


@rule(Field.TERM)
def snapshot_ignored(history: History) -> Iterator[Violation]:
    """Yield the first snapshot in each term that a follower needed, as it lacks its last entry, and never installed."""
    reported: set[tuple[Life, int]] = set()
    for reply in history.replies(SNAPSHOT):
        place, call, log = reply.place, reply.call, reply.place.state.log
        if log is None or place.state.term != call.term or (place.life, call.term) in reported:
            continue
        if delay_ns := _install_overdue_ns(place, call):
            reported.add((place.life, call.term))
            text = (
                f"{place.who} got {place.request_text} {place.when}, and did not install it. The snapshot ends at "
                f"index {call.named_index} with term {call.named_term}, and its own log {log.text_at(call.named_index)}"
            )
            step = Omitted(reply.request, OF_THE_LOG, within_ns=STALL_NS)
            yield Violation(ViolationKind.SNAPSHOT_IGNORED, text, step, delay_ns)


def _install_overdue_ns(place: TraceMark, call: PaperCall) -> int:
    """Return for how long a log lacks a snapshot's last entry, if it never gets it: an install may come later."""
    return overdue_ns(
        place, lambda state: state.log is None or state.log.has(call.named_index, call.named_term)
    )


class _Goal(NamedTuple):
    """The value that a variable has to reach. ``peer`` names the slot of a next index."""

    variable: Field
    peer: int | None
    wanted: int

    def before_and_after(self, write: Write) -> tuple[int, int]:
        """Return the old and the new value of this variable or slot."""
        if self.peer is None:
            return write.old or 0, write.new or 0
        return (write.old or {}).get(self.peer) or 0, (write.new or {}).get(self.peer) or 0

    def moved_by(self, write: Write) -> int:
        old, new = self.before_and_after(write)
        return new - old


@rule(Field.TERM)
def too_slow(history: History) -> Iterator[Violation]:
    """Yield the indexes that still moved by one at the end of the run, and had not got where they had to.

    A leader that lowers a next index by one for each heartbeat needs 50 seconds to go back 500 entries.
    """
    for life in history.lives:
        if life.end_ns < history.events[-1].at_ns:
            continue  # it has crashed
        for goal in _goals(history, life):
            steps = _last_single_steps(life, goal)
            is_creeping = len(steps) >= MANY_STEPS and steps[-1].at_ns - steps[0].at_ns >= LAST_STEP_NS
            if is_creeping and (goal.variable, goal.moved_by(steps[-1])) in _ADVICE:
                yield _too_slow(history, goal, steps)


def _goals(history: History, life: Life) -> Iterator[_Goal]:
    """Yield where a server's indexes have to get, by the state of all servers at the end of the run."""
    state = life.state_at(END)
    if state.log is None:
        return
    peers = [peer for peer in state.next or () if peer != life.server] if state.role == LEADER else []
    for peer in peers:  # back to where the logs agree
        yield _Goal(Field.NEXT, peer, _agreed(history, life, peer) + 1)
    yield _Goal(Field.APPLIED, None, state.commit or 0)
    for peer in peers:  # and then forward to the end of the leader's log
        yield _Goal(Field.NEXT, peer, state.log.last + 1)
    if state.role == LEADER:
        yield _Goal(Field.COMMIT, None, _held_by_majority(history, life))


def _held_by_majority(history: History, leader: Life) -> int:
    """Return the highest index up to which a majority has the leader's log, at the end."""
    return median_low(_agreed(history, leader, server) for server in history.quorum.members)


def _last_single_steps(life: Life, goal: _Goal) -> list[Write]:
    """Return the last writes of a variable that each moved it by one towards its goal; none if it has stopped."""
    writes = [write for write in life.writes[goal.variable] if goal.peer is None or write.concerns(goal.peer)]
    if not writes or writes[-1].at_ns < life.end_ns - LAST_STEP_NS:
        return []
    _, reached = goal.before_and_after(writes[-1])
    if reached == goal.wanted:
        return []
    direction = 1 if goal.wanted > reached else -1
    return [*takewhile(lambda write: goal.moved_by(write) == direction, reversed(writes))][::-1]


def _too_slow(history: History, goal: _Goal, steps: list[Write]) -> Violation:
    """Describe an index that creeps towards its goal by these writes."""
    first, last = steps[0], steps[-1]
    direction, took_ns = goal.moved_by(last), last.at_ns - first.at_ns
    per_second = (len(steps) - 1) * SECOND / took_ns
    text = (
        f"{last.who} {'raises' if direction > 0 else 'lowers'} {history.slot_name(goal.variable, goal.peer)} by one "
        f"at a time, {per_second:.0f} times a second: from {goal.before_and_after(first)[0]} to "
        f"{goal.before_and_after(last)[1]} since t={seconds(first.at_ns)}. It has to reach {goal.wanted}"
    )
    advice = _ADVICE[goal.variable, direction]
    return Violation(ViolationKind.TOO_SLOW, text, Taken(last, flaw=Flaw.EXACT), took_ns, advice=advice)


def _agreed(history: History, leader: Life, peer: int) -> int:
    """The last index at which a server's log agrees with the leader's, at the end."""
    other = history.life_of(peer, END)
    own, theirs = leader.state_at(END).log, other.state_at(END).log if other else None
    if own is None or theirs is None:
        return 0
    return next((index for index, _ in own.lacking_in(theirs)), own.last + 1) - 1
