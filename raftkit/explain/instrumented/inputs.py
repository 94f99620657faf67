"""Goes from a statement that uses a wrong value to the write that has made it.

A field can be out of range for long without harm: a leader may clamp ``nextIndex`` where it reads it. So these checks
are no rules. They are asked only about the fields that a crash, or a violation, depends on.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.delays.commits import acknowledgements
from raftkit.explain.instrumented.lines import Origin, origin_of
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History, Reply
from raftkit.invariants.recording.incarnation import Place, TraceMark, Write, Writes
from raftkit.invariants.recording.log import LEADER, Field, Log, State
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.rules.commits import too_few_copies
from raftkit.invariants.rules.elections import COUNT_OF_VOTES
from raftkit.invariants.rules.matches import match_too_high
from raftkit.invariants.rules.terms import wrong_reply_term
from raftkit.invariants.violation import ONCE_NS, Flaw, Omitted, Taken, Violation, servers_text
from raftkit.invariants.violation_kinds import ViolationKind
from raftkit.trace import Applied
from raftkit.trace.calls import PaperCall
from raftkit.trace.messages import MessageKind

_RANGES: dict[Field, Callable[[Log], tuple[int, int]]] = {
    Field.NEXT: lambda log: (min(log.base, 0) + 1, log.last + 1),
    Field.APPLIED: lambda log: (log.base, log.last),
    Field.COMMIT: lambda log: (-1, log.last),
}
"""The lowest and the highest value. A next index may lie in the snapshot, and so may a commit index after a restart."""


def wrong_input(history: History, origin: Origin, kind: str = "") -> Violation | None:
    """Return the step that has made a wrong value which a statement depends on.

    ``kind`` is that of the failure, if an oracle has convicted this very statement.
    """
    return next(_wrong_inputs(history, origin, kind), None)


def _wrong_inputs(history: History, origin: Origin, kind: str) -> Iterator[Violation]:
    """Ask each check that fits the statement, the most specific first."""
    place, has_true_indexes = origin.step.place, history.layout.counts_commands
    yield from _never_made(history, origin)
    yield from _wrong_term_in_reply(history, origin)
    if kind == "CommittedWithoutMajority" and has_true_indexes:
        yield from _unacknowledged(history, place)
    if kind == "UnknownCommand":
        yield from _entry_without_command(history, place)
    writes_role = isinstance(place, Write) and place.variable is Field.ROLE
    if kind == "ElectedWithoutMajority" or (writes_role and not kind):
        deciding_call = origin_of(history, replace(origin.step, flaw=Flaw.UNKNOWN))
        yield from _miscounted_votes(history, deciding_call or origin)
    if has_true_indexes:
        yield from _indexes_out_of_range(history, origin)


def _never_made(history: History, origin: Origin) -> Iterator[Violation]:
    """Explain a crash at ``rf.nextIndex[peer]`` by the list never having been given elements."""
    place = origin.step.place
    if origin.step.flaw is not Flaw.CRASH or place.life.born is None:
        return
    indexed = (node.owner for node in origin.use.syntax.all(Form.INDEX, Form.SLICE))
    for name in (each.field for each in indexed if each.field and each.owner.form is Form.RECEIVER):
        is_log = mentions("logs?$|entries$", [name])  # a log is rightly empty at first
        if not is_log and _has_stayed_empty(history, place.life.born, name):
            text = (
                f"{place.who} used an element of {name} {place.when}, but {_why_empty(history, place, name)}"
            )
            yield Violation(ViolationKind.NEVER_MADE, text, origin.step)


def _why_empty(history: History, place: Place, name: str) -> str:
    """Name the function that would have made a list, if the server has not run it."""
    ran = {
        statement.site.function for statement in Execution(history.recording, place.life).last_statements()
    }
    running = {history.program.sites[number].function for number in place.stack}
    for site in history.program.sites:
        assigns_whole_list = any(target.field == name for target, _ in site.syntax.assigned())
        if assigns_whole_list and site.function not in ran | running:
            return f"it had not yet run {site.function}, which initializes {name}"
    return f"no statement has ever added elements to {name}"


def _has_stayed_empty(history: History, born: TraceMark, name: str) -> bool:
    """Whether a field is an empty list or map that no statement has assigned since the constructor."""
    life = born.life
    statements = Execution(history.recording, life).after(-1, None, life.end_ns)
    assigned_at = [
        statement.position
        for statement in statements
        if any(part.name == name and not part.is_local for part in statement.site.assigns)
    ]
    if not assigned_at:  # Go's recorder reports a nil slice by no value at all
        return bool(life.fields.get(name, {}) == {})
    return assigned_at[-1] < born.position and life.fields.get(name) == {}


def _entry_without_command(history: History, place: Place) -> Iterator[Violation]:
    """Explain an applied entry that nobody asked for by the leader that appended it, as the paper's no-op is (§8)."""
    log = place.state.log
    if not isinstance(place, TraceMark) or type(place.event) is not Applied or log is None:
        return
    if history.layout.begins_at_zero:
        return  # the service's index is that of the next entry
    index, term = place.event.index, log.term_at(place.event.index)
    if term is None or (index, term) in {(start.index, start.term) for start in history.trace.starts}:
        return
    if append := _first_append_by_leader(history, index, term):
        text = (
            f"{append.who} appended index {index} {append.when}, "
            f"and start() has never returned that index in term {term}"
        )
        advice = "append only commands passed to start(): the lab's tests do not allow a no-op entry"
        yield Violation(ViolationKind.WRONG_ENTRY, text, Taken(append), advice=advice)


def _first_append_by_leader(history: History, index: int, term: int) -> Write | None:
    """Return the write that first put an entry into any log, provided that its server was leading."""
    for change in history.changes:
        if change.after.log and change.after.log.term_at(index) == term:
            write = change.write_of_entry(index)
            return write if history.leads(write, change.after) else None
    return None


def _reply_at_hand(history: History, place: Place) -> Reply | None:
    """Where the other server gave the reply that the thread of a place is handling."""
    got = place.message_at_hand()
    call = got and got.answered
    replies = history.replies(*MessageKind) if call else ()
    return next(
        (each for each in replies if each.call is call and each.fields is each.call.reply_fields), None
    )


def _wrong_term_in_reply(history: History, origin: Origin) -> Iterator[Violation]:
    """Blame the sender of a reply with a wrong term, if the statement has compared that very term."""
    reply = _reply_at_hand(history, origin.step.place)
    if reply and (wrong := wrong_reply_term(reply)):
        has_compared_its_value = any(value == reply.term for _, value in origin.use.statement.values)
        if has_compared_its_value and mentions("term$", origin.inputs):
            yield wrong


def _miscounted_votes(history: History, origin: Origin) -> Iterator[Violation]:
    """Explain a wrong win by a refusal, or a vote of an earlier term, whose thread got as far as counting votes."""
    win = origin.step.place
    if win.state.role != LEADER:
        return
    execution, term = Execution(history.recording, win.life), win.state.term
    # Old votes come first: many Rafts compare their count after each reply, also if it has added nothing.
    for got, call in sorted(_replies_that_are_no_votes(win), key=lambda each: _is_refused(each[1])):
        statements = execution.after(got.position, got.thread, got.at_ns + ONCE_NS)
        if counting := next((each for each in statements if each.number in origin.tested), None):
            what = "a refusal" if _is_refused(call) else f"a vote of term {call.term}"
            text = f"{got.who} counted {what} from S{call.target} {got.when}, as a candidate of term {term}"
            step = Taken(execution.place_of(counting), flaw=Flaw.DECISION)
            yield Violation(
                ViolationKind.ELECTED_WITHOUT_MAJORITY, text, step, inputs=("granted",), advice=COUNT_OF_VOTES
            )


def _replies_that_are_no_votes(win: Place) -> Iterator[tuple[TraceMark, PaperCall]]:
    """Yield the replies to RequestVote that a server got in the election which it won, and that must not count."""
    term = win.state.term
    for got in win.life.received:
        call = got.answered
        if call is None or not call.is_vote_request:
            continue
        is_in_this_election = got.position <= win.position and got.state.term == term
        if is_in_this_election and (call.term != term or _is_refused(call)):
            yield got, call


def _is_refused(call: PaperCall) -> bool:
    return call.accepts(call.reply_fields) is False


def _unacknowledged(history: History, place: Place) -> Iterator[Violation]:
    """Explain a commit without a majority by a match index above its acknowledgements, or else by the count itself."""
    acknowledged = _acknowledged_so_far(history, place)
    matches = place.state.match if Field.MATCH in history.variables else None
    for peer, index in (matches or {}).items():
        write = place.life.slot_write(Field.MATCH, peer, place.position)
        if write and peer != place.server and index > acknowledged.get(peer, 0):
            why = f"S{peer} has acknowledged only index {acknowledged.get(peer, 0)} in this term"
            yield match_too_high(write, history.slot_name(Field.MATCH, peer), index, why)
    if isinstance(place, Write) and place.variable is Field.COMMIT and not history.trace.changes_members:
        yield from _committed_on_few_replies(history, place, acknowledged)


def _acknowledged_so_far(history: History, place: Place) -> dict[int, int]:
    """Return by follower the highest index that it has acknowledged to a leader in its present term.

    A success counts for its whole request, as it does for the check. A lower number in the reply may be a field that
    only refusals set.
    """
    acknowledged: dict[int, int] = {}
    for got, call, _ in acknowledgements(history):
        if got.life is place.life and call.term == place.state.term and got.position < place.position:
            acknowledged[call.target] = max(call.covered_index, acknowledged.get(call.target, 0))
    return acknowledged


def _committed_on_few_replies(
    history: History, commit: Write, acknowledged: dict[int, int]
) -> Iterator[Violation]:
    """Yield a violation if the leader and the followers that have acknowledged a committed index are no majority."""
    holders = {commit.server, *(peer for peer, index in acknowledged.items() if index >= commit.new)}
    if not history.quorum.is_majority(holders):
        text = (
            f"{commit.who} committed index {commit.new} {commit.when}, but as far as it knew, that entry was only on "
            f"{servers_text(holders)}"
        )
        yield too_few_copies(history, commit, text, len(holders))


def _index_in(state: State, variable: Field, peer: int | None) -> int | None:
    value = getattr(state, variable.value)
    index: int | None = value if peer is None else (value or {}).get(peer)
    return index


def _outside(state: State, variable: Field, peer: int | None) -> bool:
    """Whether an index, or a peer's slot, is known to lie outside the log's range."""
    if (value := _index_in(state, variable, peer)) is None or state.log is None:
        return False
    lowest, highest = _RANGES[variable](state.log)
    return not lowest <= value <= highest


def _indexes_out_of_range(history: History, origin: Origin) -> Iterator[Violation]:
    """Yield the cause of each index that a statement depends on, and that lies outside the log."""
    is_crash = origin.step.flaw is Flaw.CRASH
    for variable in _RANGES:
        if variable not in history.layout.paths or history.name(variable) not in origin.inputs:
            continue
        place = origin.step.place
        if variable is Field.APPLIED and is_crash:
            place = _before_increment(place)
        for peer in _slots(place, variable):
            if _outside(place.state, variable, peer):
                yield from _left_range(history, place, variable, peer, is_crash=is_crash)


def _slots(place: Place, variable: Field) -> list[int | None]:
    """Return the followers for the next index, and a single None for a variable that is one number."""
    return (
        [peer for peer in place.state.next or () if peer != place.server]
        if variable is Field.NEXT
        else [None]
    )


def _before_increment(crash: Place) -> Place:
    """Go back before a ``lastApplied++`` of the crashed thread that has brought the field just into its range.

    With a snapshot up to index 9, 8 becomes 9. That is a sound value, but no entry that can be applied.
    """
    write = crash.life.last_write(Field.APPLIED, crash.position)
    if write is None or write.thread != crash.thread or write.new - 1 != write.old:
        return crash
    before = replace(crash, position=write.position - 1)
    return before if _outside(before.state, Field.APPLIED, None) else crash


def _left_range(
    history: History, place: Place, variable: Field, peer: int | None, *, is_crash: bool
) -> Iterator[Violation]:
    """Blame the change since which an index has been out of range: a restart, its own write, or one of the log."""
    life, slot = place.life, history.slot_name(variable, peer)
    if life.born is None:
        return
    changes = reversed(life.changes_between(0, place.position))
    change = next((each for each in changes if not _outside(each.before, variable, peer)), None)
    state = change.after if change else life.first
    value = _index_in(state, variable, peer) or 0
    if change is None:
        text = f"{place.who} restarted {life.born.when} with {slot} = {value}, but {_range_text(state.log)}"
        yield Violation(ViolationKind.OUT_OF_RANGE, text, Omitted(life.born, (variable,)))
    elif (write := life.slot_write(variable, peer, change.writes[-1].position)) and write in change.writes:
        text = f"{write.who} set {slot} to {value} {write.when}, but {_range_text(state.log)}"
        yield Violation(ViolationKind.OUT_OF_RANGE, text, Taken(write, flaw=Flaw.VALUE))
    elif variable is Field.APPLIED and is_crash:
        # An applier may catch up with a new snapshot by itself. Only a crash proves that this one does not.
        yield from _left_behind_snapshot(change, slot, value)


def _range_text(log: Log | None) -> str:
    assert log is not None  # no index is out of range without a log
    return f"its log starts after index {log.base} and ends at index {log.last}"


def _left_behind_snapshot(change: Writes, slot: str, last_applied: int) -> Iterator[Violation]:
    """Yield a violation if a change has moved the start of the log beyond ``lastApplied``."""
    write, log = change.move_of_log_start(), change.after.log
    if log and last_applied < log.base:
        text = (
            f"{write.who} moved the start of its log to index {log.base} {write.when}, "
            f"and left {slot} at {last_applied}"
        )
        yield Violation(ViolationKind.OUT_OF_RANGE, text, Omitted(write, (Field.APPLIED,)))
