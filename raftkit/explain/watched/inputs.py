"""Goes from a statement that uses a wrong value to the write that has made it.

A field can be out of range for long without harm: a leader may clamp ``nextIndex`` where it reads it. So these checks
are no rules. They are asked only about the fields that a crash, or a wrong step, depends on.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace

from raftkit.explain.watched.breaches import Breach
from raftkit.explain.watched.finding import ONCE_NS, Finding, Flaw, Omitted, Taken, named
from raftkit.explain.watched.history import History, Reply
from raftkit.explain.watched.life import Place, TraceMark, Write
from raftkit.explain.watched.lines import Origin, origin_of
from raftkit.explain.watched.lines.execution import Execution
from raftkit.explain.watched.log import Log
from raftkit.explain.watched.program import mentions
from raftkit.explain.watched.rules.commits import acknowledgements, wrong_match
from raftkit.explain.watched.rules.elections import COUNT_OF_VOTES, wrong_reply_term
from raftkit.explain.watched.variables import LEADER, OF_THE_LOG, Field, State
from raftkit.trace import Applied
from raftkit.trace.messages import MessageKind, normalize_name, number, places_to_retry

_RANGES: dict[Field, Callable[[Log], tuple[int, int]]] = {
    Field.NEXT: lambda log: (min(log.base, 0) + 1, log.last + 1),
    Field.APPLIED: lambda log: (log.base, log.last),
    Field.COMMIT: lambda log: (-1, log.last),
}
"""The lowest and the highest value. A next index may lie in the snapshot, and so may a commit index after a restart."""
_IN_RANGE = {
    Field.NEXT: "keep next_index between 1 and one beyond the last index of the log",
    Field.APPLIED: "keep last_applied between the snapshot's index and commit_index",
    Field.COMMIT: "never set commit_index beyond the last index of the log",
}


def wrong_input(history: History, origin: Origin, kind: str = "") -> Finding | None:
    """Return the step that has made a wrong value which a statement depends on.

    ``kind`` is that of the failure, if an oracle has convicted this very statement.
    """
    place = origin.step.place
    found = [*_never_made(history, origin), *_reply_term(history, origin), *_lowered_commit(history, origin)]
    if kind == "CommittedWithoutMajority" and history.layout.counts_commands:
        found += _unacknowledged(history, place)
    if kind == "UnknownCommand":
        found += _own_entry(history, place)
    if kind == "ElectedWithoutMajority" or (
        isinstance(place, Write) and place.variable is Field.ROLE and not kind
    ):
        decided = origin_of(history, replace(origin.step, flaw=Flaw.UNKNOWN))
        found += _late_votes(history, decided or origin)
    for variable in _RANGES if history.layout.counts_commands else ():
        if variable in history.layout.paths and history.name(variable) in origin.inputs:
            found += _out_of_range(history, place, variable, origin.step.flaw is Flaw.CRASH)
    return next(iter(found), None)


def _never_made(history: History, origin: Origin) -> Iterator[Finding]:
    """A crash at an element of a field that is empty, and that no statement has written since its first value."""
    place = origin.step.place
    if origin.step.flaw is not Flaw.CRASH or place.life.born is None:
        return
    ran = Execution(history.recording, place.life).after(-1, None, place.life.end_ns)
    writers = {part.name: each for each in ran for part in each.site.assigns if not part.is_local}
    for name in re.findall(r"\b(?:rf|self)\.(\w+)\[", origin.use.text):
        if mentions("logs?$|entries$", [name]):  # a log is rightly empty at first
            continue
        is_constructed = name not in writers or writers[name].position < place.life.born.position
        # Go's recorder reports a nil slice by no value at all.
        if is_constructed and place.life.fields.get(name, None if name in writers else {}) == {}:
            text = (
                f"{place.who} used an element of {name} {place.when}, but no statement has ever given "
                f"{name} elements"
            )
            yield Finding(Breach.NEVER_MADE, text, replace(origin.step, flaw=Flaw.EXACT))


def _own_entry(history: History, place: Place) -> Iterator[Finding]:
    """An applied entry that a leader has appended by itself, as the paper's no-op after an election is."""
    event = place.event if isinstance(place, TraceMark) else None
    if (
        type(event) is not Applied
        or (term := place.state.log and place.state.log.term_at(event.index)) is None
    ):
        return
    if any((each.index, each.term) == (event.index, term) for each in history.trace.starts):
        return
    change = next(
        (each for each in history.changes if each.after.log and each.after.log.term_at(event.index) == term),
        None,
    )
    if change and history.leads(write := change.write_of(Field.LOG), change.after):
        text = f"{write.who} appended index {event.index} {write.when}, and "
        text += f"start() has never returned that index in term {term}"
        advice = "append only the commands of start(): the lab's tests allow no no-op entry"
        yield Finding(Breach.WRONG_ENTRY, text, Taken(write), advice=advice)


def _reply_at_hand(history: History, place: Place) -> Reply | None:
    """Where the other server gave the reply that the thread of a place is handling."""
    got = place.life.last_received(place)
    call = got and got.answered
    replies = history.replies(*MessageKind) if call else ()
    return next(
        (each for each in replies if each.call is call and each.fields is each.call.reply_fields), None
    )


def _reply_term(history: History, origin: Origin) -> Iterator[Finding]:
    """A condition that has gone by the term of a reply, which its sender has not set."""
    reply = _reply_at_hand(history, origin.step.place)
    if reply and (wrong := wrong_reply_term(reply)):
        told, values = number(reply.fields, "term"), origin.use.statement.values
        if any(value == told and normalize_name(text).endswith("term") for text, value in values):
            yield wrong


def _lowered_commit(history: History, origin: Origin) -> Iterator[Finding]:
    """A commit index may fall, or begin below the snapshot, without harm, unless entries are applied from it."""
    place, name = origin.step.place, history.name(Field.COMMIT)
    if isinstance(place, TraceMark) and type(event := place.event) is Applied and name in origin.inputs:
        write = place.life.last_write(Field.COMMIT, place.position, lambda each: each.new < (each.old or 0))
        born, restored = place.life.born, history.restored(place.life)
        if born and (place.life.first.commit or 0) + 1 == event.index <= restored:
            text = (
                f"{born.who} restarted {born.when} with {name} = {event.index - 1}, and a snapshot up to "
                f"index {restored}"
            )
            yield Finding(
                Breach.SNAPSHOT_NOT_COUNTED,
                text,
                Omitted(born, (Field.COMMIT,)),
            )
        elif write and write.new + 1 == event.index:
            text = f"{write.who} lowered {name} from {write.old} to {write.new} {write.when}"
            yield Finding(
                Breach.WRONG_APPLY, text, Taken(write, flaw=Flaw.VALUE), advice="never lower commit_index"
            )


def _late_votes(history: History, origin: Origin) -> Iterator[Finding]:
    """A refusal, or a vote of an earlier term, whose thread has reached the statements that count this election."""
    place, execution = origin.step.place, Execution(history.recording, origin.step.place.life)
    for got in place.life.received if place.state.role == LEADER else ():
        call, term = got.answered, got.state.term
        if (
            call is None
            or not call.is_vote_request
            or term != place.state.term
            or got.position > place.position
        ):
            continue
        if call.term == term and call.accepts(call.reply_fields) is not False:
            continue
        statements = execution.after(got.position, got.thread, got.at_ns + ONCE_NS)
        if counts := next((each for each in statements if each.number in origin.tested), None):
            what = "a refusal" if call.term == term else f"a vote of term {call.term}"
            text = f"{got.who} counted {what} from S{call.target} {got.when}, as a candidate of term {term}"
            step = Taken(execution.place_of(counts), flaw=Flaw.DECISION)
            yield Finding(Breach.ELECTED_BY_FEW, text, step, inputs=("granted",), advice=COUNT_OF_VOTES)


def _unacknowledged(history: History, place: Place) -> Iterator[Finding]:
    """A match index above all that the follower has acknowledged in this term."""
    heard: dict[int, int] = {}
    for got, call, index in acknowledgements(history):
        if got.life is place.life and call.term == place.state.term and got.position < place.position:
            heard[call.target] = max(index, heard.get(call.target, 0))
    for peer, index in (place.state.match or {}).items():
        write = _last_write(place, Field.MATCH, peer)
        if write and peer != place.server and index > heard.get(peer, 0):
            why = f"S{peer} has acknowledged only index {heard.get(peer, 0)} in this term"
            yield wrong_match(write, f"{history.name(Field.MATCH)}[{peer}]", index, why)
    if isinstance(place, Write) and place.variable is Field.COMMIT and not history.trace.changes_members:
        holders = {place.server, *(peer for peer, index in heard.items() if index >= place.new)}
        if not history.quorum.is_majority(holders):
            text = f"{place.who} committed index {place.new} {place.when}, but knew it to be only on {named(holders)}"
            yield Finding(Breach.COMMITTED_BY_FEW, text, Taken(place, flaw=Flaw.VALUE, count=len(holders)))


def _last_write(place: Place, variable: Field, peer: int | None) -> Write | None:
    return place.life.last_write(variable, place.position, lambda each: peer is None or each.concerns(peer))


def _outside(state: State, variable: Field, peer: int | None) -> tuple[int, str] | None:
    """The value of a field or of one slot, and what it should be; None if it is in range."""
    value = getattr(state, variable.value)
    value = value if peer is None else (value or {}).get(peer)
    if value is None or state.log is None:
        return None
    lowest, highest = _RANGES[variable](state.log)
    return (
        (value, f"at least {lowest}")
        if value < lowest
        else (value, f"at most {highest}")
        if value > highest
        else None
    )


def _out_of_range(history: History, place: Place, variable: Field, is_crash: bool) -> Iterator[Finding]:
    """The change since which a field has been out of range: a write of the field, or of the log without it."""
    life = place.life
    counted = _last_write(place, variable, None) if variable is Field.APPLIED and is_crash else None
    if counted and (counted.thread, counted.new - 1) == (place.thread, counted.old):
        # `lastApplied++` before the crash may have brought the field just into its range.
        before = replace(place, position=counted.position - 1)
        place = before if _outside(before.state, variable, None) else place
    peers: list[int | None] = [each for each in place.state.next or () if each != place.server]
    for peer in peers if variable is Field.NEXT else [None]:
        if not _outside(place.state, variable, peer) or life.born is None:
            continue
        changes = reversed(life.changes_between(0, place.position))
        change = next((each for each in changes if not _outside(each.before, variable, peer)), None)
        state = change.after if change else life.first
        write = change.write_of(*OF_THE_LOG) if change else None
        value, due = _outside(state, variable, peer) or (0, "")
        slot = history.name(variable) + ("" if peer is None else f"[{peer}]")
        log = state.log and f"its log has the indexes after {state.log.base}, up to {state.log.last}"
        if write is None:
            text = f"{place.who} restarted {life.born.when} with {slot} = {value}, but {log}"
            yield Finding(
                Breach.OUT_OF_RANGE,
                text,
                Omitted(life.born, (variable,)),
                advice=f"after a restart, set {slot} to {due}",
            )
        elif (own := change and change.write_of(variable)) and own.variable is variable:
            text = f"{own.who} set {slot} to {value} {own.when}, but {log}"
            found = Finding(
                Breach.OUT_OF_RANGE, text, Taken(own, flaw=Flaw.VALUE), advice=_IN_RANGE[variable]
            )
            yield _from_sender(history, found, value) if variable is Field.NEXT else found
        elif variable is Field.APPLIED and is_crash and state.log and value < state.log.base:
            text = (
                f"{write.who} moved the start of its log to index {state.log.base} {write.when}, and left "
                f"{slot} at {value}"
            )
            yield Finding(
                Breach.OUT_OF_RANGE,
                text,
                Omitted(write, (variable,)),
                advice=Breach.SNAPSHOT_NOT_COUNTED.advice,
            )


def _from_sender(history: History, found: Finding, value: int) -> Finding:
    """Blame the follower for a next index that it has asked for."""
    reply = _reply_at_hand(history, found.step.place)
    hints = places_to_retry(reply.fields) if reply and not reply.is_yes else {}
    key = next((key for key, hint in hints.items() if hint == value), None)
    if reply is None or key is None:
        return found
    place: TraceMark = reply.place
    text = f"{found.text}. {place.who} had sent that value as {key} in its refusal {place.when}"
    return replace(found, text=text, step=Taken(place, f"^{normalize_name(key)}$"))
