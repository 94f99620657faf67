"""Finds the last change of a field, or that a request's field was never set, and puts that into words."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterator
from itertools import pairwise, takewhile
from typing import NamedTuple

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.field_values import FieldWrite, field_text, line_of_write
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, TraceMark
from raftkit.invariants.recording.log import Entries, Field
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Site, TimeKind, TimeValue
from raftkit.model import FieldFact, seconds
from raftkit.trace import RpcSent
from raftkit.trace.messages import normalize_name

LONGEST_SETTER = 4
"""Statements of a function that only does what its caller says, such as ``resetTimer``; locks and prints aside."""
_LOCKING = frozenset({"Lock", "Unlock", "RLock", "RUnlock", "acquire", "release"})


class FieldAt(NamedTuple):
    """A field of one incarnation at a position of the recording. With ``slot``, only that element of a list."""

    life: Life
    path: str
    position: int = END
    slot: int | None = None

    @property
    def name(self) -> str:
        """``commitIndex``, ``nextIndex[2]``, or ``peers[2].next``."""
        if self.slot is None:
            return self.path
        return (
            self.path.replace("[]", f"[{self.slot}]", 1) if "[]" in self.path else f"{self.path}[{self.slot}]"
        )


class RecordedFields:
    """The writes of all fields in a run."""

    def __init__(self, history: History) -> None:
        self.history = history

    def of(self, life: Life) -> dict[str, list[FieldWrite]]:
        """Return the writes of an incarnation, by path."""
        return self.history.writes_of(life)

    def ever_changes(self, path: str) -> bool:
        """Whether a field changes on any server, after its constructor has returned."""
        return any(
            not is_of_constructor(life, writes[-1])
            for life in self.history.lives
            if (writes := self.of(life).get(path))
        )

    def writes_until(self, field: FieldAt) -> list[FieldWrite]:
        """Return the writes of a field up to its position."""
        writes = self._all_writes(field)
        return writes[: bisect_right(writes, field.position, key=lambda write: write.position)]

    def _all_writes(self, field: FieldAt) -> list[FieldWrite]:
        writes = self.of(field.life).get(field.path, [])
        return writes if field.slot is None else _writes_of_slot(writes, field.slot)

    def find_fact(self, field: FieldAt) -> FieldFact | None:
        """Return the last change of a field by its position; None if its value is not known."""
        if not (writes := self.writes_until(field)):
            return None
        last, before = writes[-1], writes[-2] if len(writes) > 1 else None
        if last.value is None and field.path != self.history.layout.likely_path(Field.VOTE):
            return None  # None also stands for a value that is not recorded, such as a task
        if is_of_constructor(field.life, last):
            return self._first_value(field, writes)
        is_needed_whole = field.path == self.history.layout.likely_path(Field.MATCH)  # to count a majority
        if before and not is_needed_whole and (slot := _only_changed_slot(before, last)) is not None:
            return self.find_fact(field._replace(slot=slot))
        return self.change(field, last, _back_and_forth(writes) or _change_text(before, last))

    def change(self, field: FieldAt, write: FieldWrite, text: str) -> FieldFact:
        """Return a fact about a write, with its time and its line."""
        site = self._deciding_site(write)
        return FieldFact(
            server=field.life.server,
            name=field.name,
            text=f"{text} at t={seconds(write.turn.at_ns)}",
            at_ns=write.turn.at_ns,
            file=site.file if site else "",
            line=line_of_write(site, field.path) if site else 0,
            function=site.function if site else "",
        )

    def _first_value(self, field: FieldAt, writes: list[FieldWrite]) -> FieldFact:
        """Tell of a value that is the constructor's. After a restart, it may differ from that before the crash."""
        lives = [life for life in self.history.lives if life.server == field.life.server]
        earlier_lives = lives[: lives.index(field.life)]
        lost = self._all_writes(field._replace(life=earlier_lives[-1])) if earlier_lives else []
        if lost and lost[-1].text != writes[-1].text:
            return self.change(field, writes[-1], f"{_change_text(lost[-1], writes[-1])} by the restart")
        start = "the restart" if earlier_lives else self._constructor(field.life)
        return FieldFact(
            server=field.life.server, name=field.name, text=self._unchanged_text(field, writes, start)
        )

    def _unchanged_text(self, field: FieldAt, writes: list[FieldWrite], start: str) -> str:
        """``0, unchanged since Make``. The recording has changes, not writes, so it cannot say "never written"."""
        value = writes[-1].text
        if later := self._all_writes(field)[len(writes) :]:
            return f"{value} from {start} until t={seconds(later[0].turn.at_ns)}"
        if not self.history.recording.is_complete:
            return f"{value} since {start}, as far as the recording goes"
        of_all = (self.of(life).get(field.path) for life in self.history.lives)
        is_everywhere = all(each and each[-1].text == value for each in of_all) and not self.ever_changes(
            field.path
        )
        if is_everywhere:
            return f"{value}, unchanged since {self._constructor(field.life)} on every server"
        return f"{value}, unchanged since {start}"

    def _constructor(self, life: Life) -> str:
        """Return the function in which a server's first field got its value: ``Make``, or ``__init__``."""
        first = min((writes[0] for writes in self.of(life).values()), key=lambda write: write.position)
        return self.history.program.sites[first.stack[-1]].function if first.stack else "the start"

    def _deciding_site(self, write: FieldWrite) -> Site | None:
        """Return the statement of a write; for a small setter, its call, which says more than ``rf.term = term``."""
        sites = [self.history.program.sites[number] for number in write.stack]
        return next((site for site in sites if not self._is_in_setter(site)), sites[-1] if sites else None)

    def _is_in_setter(self, write: Site) -> bool:
        program = self.history.program
        sites = [program.sites[number] for number in program.functions[write.function]]
        own = [site for site in sites if _LOCKING.isdisjoint(site.calls) and not program.only_prints(site)]
        return len(own) <= LONGEST_SETTER and not program.is_decided(write)


def change_at(history: History, life: Life, path: str, write: FieldWrite) -> FieldFact:
    """Return the fact that a write has changed a field."""
    fields, field = RecordedFields(history), FieldAt(life, path, write.position)
    return fields.find_fact(field) or fields.change(field, write, _change_text(None, write))


def is_of_constructor(life: Life, write: FieldWrite) -> bool:
    """Whether a write gives a field the value with which its server starts."""
    return life.born is not None and write.position < life.born.position


def _writes_of_slot(writes: list[FieldWrite], slot: int) -> list[FieldWrite]:
    own: list[FieldWrite] = []
    for write in writes:
        value = write.value.get(slot) if isinstance(write.value, dict) else None
        if value != (own[-1].value if own else None):
            own.append(write._replace(value=value))
    return own


def _only_changed_slot(before: FieldWrite, write: FieldWrite) -> int | None:
    old, new = before.value, write.value
    if not (isinstance(old, dict) and isinstance(new, dict)) or old.keys() != new.keys():
        return None
    changed = [slot for slot in new if old[slot] != new[slot]]
    return changed[0] if len(changed) == 1 else None


def _back_and_forth(writes: list[FieldWrite]) -> str:
    """Return ``length 7 → 2 → 3`` if the last step has moved a number both ways. ``2 → 3`` would hide the cut."""
    last = writes[-1].turn
    step = [
        *takewhile(
            lambda write: (write.turn.thread, write.turn.at_ns) == (last.thread, last.at_ns), reversed(writes)
        )
    ]
    values = [write.value for write in writes[-len(step) - 1 :]]
    numbers = [
        len(each) if isinstance(each, Entries) else each
        for each in values
        if isinstance(each, Entries) or type(each) is int
    ]
    if len(numbers) < len(values):
        return ""
    ends = numbers[0], numbers[-1]
    turning_point = next((each for each in (min(numbers), max(numbers)) if each not in ends), None)
    unit = "length " if isinstance(values[-1], Entries) else ""
    return "" if turning_point is None else f"{unit}{ends[0]} → {turning_point} → {ends[1]}"


def _change_text(before: FieldWrite | None, write: FieldWrite) -> str:
    """``2 → 3``, ``length 5 → 2``, or ``set to now + 350ms``."""
    if before is None or write.ahead_ns is not None:
        return f"set to {field_text(write.value)}"
    old, new = before.value or Entries(), write.value
    if isinstance(old, Entries) and isinstance(new, Entries):
        if None not in (old.first_index, new.first_index) and old.first_index != new.first_index:
            return f"first index {old.first_index} → {new.first_index}"
        if len(old) != len(new):
            return f"length {len(old)} → {len(new)}"
    return f"{before.text} → {write.text}"


# The write that last moved a server's election timer.
#
# The timer is a deadline, the time of the last heartbeat, a ``time.Timer``, a flag, or a counter of ticks.

_TIMER = "time|deadline|elapsed|heard|heartbeat|expir|tick|last.*(rec|contact|seen|active|reset)"
_ELECTION = "elect|deadline|timeout"


def timer_fields(
    fields: RecordedFields, life: Life, position: int, read: Collection[str]
) -> Iterator[FieldAt]:
    """Yield the likeliest timer at its last restart, and then the field with its length, if there is one.

    Args:
        read: The paths that the shown lines read.
    """
    known = {path: fields.writes_until(FieldAt(life, path, position)) for path in fields.of(life)}
    paths = [path for path, writes in known.items() if writes and is_time(path, writes[-1])]
    paths.sort(
        key=lambda path: (not fields.ever_changes(path), path not in read, not mentions(_ELECTION, [path]))
    )
    lengths = [path for path in paths if _is_length(path, known[path][-1])]
    for path in [path for path in paths if path not in lengths][:1]:
        yield FieldAt(life, path, _last_restart(known[path]).position)
    for path in [path for path in lengths if mentions(_ELECTION, [path])][:1]:
        yield FieldAt(life, path, position)


def is_time(path: str, write: FieldWrite) -> bool:
    """Whether a field is about time, by its type or else by its name."""
    is_number = isinstance(write.value, int | float)
    return isinstance(write.value, TimeValue) or (is_number and mentions(_TIMER, [path]))


def _is_length(path: str, write: FieldWrite) -> bool:
    if isinstance(write.value, TimeValue):
        return write.value.kind is TimeKind.DURATION
    return type(write.value) is not bool and mentions("(timeout|interval|duration)(ms|s)?$", [path])


def _last_restart(writes: list[FieldWrite]) -> FieldWrite:
    """Skip what the ticker itself does: it counts ticks, or clears the flag that a handler has set."""
    if type(writes[-1].value) is bool:
        return next((write for write in reversed(writes) if write.value), writes[-1])
    steps = [
        (new.value - old.value, new)
        for old, new in pairwise(writes)
        if type(old.value) is int and type(new.value) is int
    ]
    tick = next((step for step, _ in steps if abs(step) == 1), None)
    return next((write for step, write in reversed(steps) if step != tick), writes[-1])


# A field of a request that its sender has not set, such as the ``Term`` of a heartbeat.
#
# Replies are left out: a handler rightly leaves most of their fields at zero.

MOST_SENDERS = 20
"""Statements that send requests. A Raft has about five."""
LOG_WORDS = "log|index|commit|prev|includ"

_SentRequest = tuple[TraceMark, dict[str, object]]


def unset_request_fields(history: History) -> Iterator[FieldFact]:
    """Yield a fact for each statement that builds a request, and leaves a number at 0 which the receiver reads."""
    by_sender: dict[tuple[str, tuple[int, ...]], list[_SentRequest]] = defaultdict(list)
    for mark in history.emitted:
        if type(mark.event) is RpcSent and mark.call and isinstance(mark.event.args, dict):
            by_sender[mark.event.method, mark.stack].append((mark, mark.event.args))
    methods = {method for method, _ in by_sender}
    for (method, _), sent in [*by_sender.items()][:MOST_SENDERS]:
        zeros = [name for name in _always_zero(sent) if _matters(history, name, methods - {method})]
        if zeros and (fact := _find_unset(history, sent[-1][0], method, zeros)):
            yield fact


def _always_zero(sent: list[_SentRequest]) -> list[str]:
    """Return the numbers that are 0 in each of these requests. A flag that is always false is none."""
    numbers = (name for name, value in sent[-1][1].items() if type(name) is str and type(value) is int)
    return [name for name in numbers if all(args.get(name) == 0 for _, args in sent)]


def _matters(history: History, name: str, other_handlers: set[str]) -> bool:
    """Whether a wrong 0 can do harm. ``LeaderId`` is seldom used, and without commands, 0 is right for the log."""
    if not mentions("term|candidate|" + LOG_WORDS, [name]):
        return False
    if mentions(LOG_WORDS, [name]) and not history.trace.starts:
        return False
    # The `args.LeaderCommit` that AppendEntries reads is not a RequestVote's field of the same name.
    sites = (site for site in history.program.sites if site.function not in other_handlers)
    return any(name in site.reads and not history.program.only_prints(site) for site in sites)


def _find_unset(history: History, sent: TraceMark, method: str, zeros: list[str]) -> FieldFact | None:
    """Follow the sender back to where it built the request. Say nothing if it was built by another thread."""
    program = history.program
    earlier = Execution(history.recording, sent.life).recent(sent, sent.thread)
    way = [*(program.sites[number] for number in sent.stack), *(statement.site for statement in earlier)]
    built_at = next((at for at, site in enumerate(way) if _builds_request(program, site, method)), None)
    if built_at is None:
        return None
    builder = way[built_at]
    unset = _left_out(program, zeros, builder, functions={site.function for site in way[: built_at + 1]})
    if not unset:
        return None
    requests = (each.args for each in history.trace.all(RpcSent) if each.method == method)
    is_set_elsewhere = any(isinstance(args, dict) and args.get(unset[0]) for args in requests)
    return FieldFact(
        name=f"{method}.{unset[0]}",
        text="0, not set here" if is_set_elsewhere else "0, never set",
        file=builder.file,
        line=builder.line,
        function=builder.function,
    )


def _left_out(program: Program, names: list[str], builder: Site, functions: set[str]) -> list[str]:
    """Return the fields that get a value neither from a request's builder, nor in the functions on the way from it."""
    given = {part.name for part in builder.assigns}
    # A statement counts even if it did not run: `if prev > 0 { args.PrevLogTerm = ... }` means the 0.
    sites = [program.sites[number] for function in functions for number in program.functions[function]]
    return [name for name in names if name not in given and not any(_sets(site, name) for site in sites)]


def _builds_request(program: Program, site: Site, method: str) -> bool:
    """Whether a statement makes a value of the type of a handler's first parameter, or else of its usual name."""
    declared = [name for name in program.message_types(method)[:1] if name]
    wanted = {normalize_name(name) for name in declared or (f"{method}Args", f"{method}Request")}
    return any(
        normalize_name(node.callee or node.name) in wanted and not _unpacks(node)
        for node in site.syntax.all(Form.BUILD, Form.CALL)
    )


def _unpacks(call: SyntaxNode) -> bool:
    """Whether a call is like ``Args(**fields)``, of which the source does not tell what it sets."""
    return any(
        each.form is Form.OPERATOR and each.name == "*" and len(each.parts) == 1 for each in call.arguments
    )


def _sets(site: Site, name: str) -> bool:
    """Whether a statement may be ``args.Term = ...`` or ``fill(&args.Term)``. A literal, as of an entry, is not."""
    addresses = (node.first for node in site.syntax.all(Form.OPERATOR) if node.name == "&")
    targets = (target for target, _ in site.syntax.assigned())
    return any(each.container.field == name for each in (*addresses, *targets))
