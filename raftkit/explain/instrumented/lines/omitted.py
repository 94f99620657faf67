"""Finds the line for a step that was due and not taken.

A *target* is a statement that would take the step, such as ``commitIndex = n`` for a missing commit. The *own thread*
is the one in which the step became due, mostly because it got a message.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import islice, pairwise, takewhile
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines.targets import proven_targets, targets_of
from raftkit.explain.instrumented.lines.waits import cancelling, idle_thread
from raftkit.invariants.recording.execution import LONGEST, Execution, Statement
from raftkit.invariants.recording.field_values import name_in_source
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Place, TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import SiteKind
from raftkit.invariants.violation import Flaw, Omitted, Taken
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import RpcReplied, RpcSent, Started

MOST_SKIPPED = 2
"""How many statements are shown of those that a condition has kept from running."""
REACTION_NS = LATE_INDEX_NS // 2
"""What a thread does within this time after a message counts as its reaction to it."""
ROUND_NS = LATE_INDEX_NS // 10
"""Statements within this time belong to one round of a loop."""
_APPENDS = r"append|extend|^\+$"

# The condition that has kept a missing step from being taken.
#
# ``distances`` has the targets and the statements that call towards them, each with the number of calls between it and
# a target.


class BlockingCondition(NamedTuple):
    """A condition that went the other way, and the statements that it kept from running, the nearest first.

    Attributes:
        is_proved: Whether it was the only obstacle, or the last one.
    """

    condition: Statement
    skipped: list[int]
    is_proved: bool


class _Obstacle(NamedTuple):
    """One run of a condition has kept one statement from running.

    Attributes:
        distance: How many calls lie between that statement and a target.
        nesting: How many further conditions the statement would have had to pass.
    """

    condition: Statement
    skipped: int
    distance: int
    nesting: int


def find_blocking_condition(
    program: Program, distances: dict[int, int], statements: Sequence[Statement]
) -> BlockingCondition | None:
    """Return the condition among these statements at which a thread came nearest to a target, and turned away."""
    obstacles = sorted(
        _obstacles(program, distances, statements),
        key=lambda each: (each.distance, each.nesting, -each.condition.position),
    )
    if not obstacles:
        return None
    nearest = obstacles[0]
    skipped = [each.skipped for each in obstacles if each.condition is nearest.condition]
    equally_near = {each.condition.number for each in obstacles if each.distance == nearest.distance}
    is_decisive = len(equally_near) == 1 or nearest.nesting == 0
    has_run_anyway = nearest.skipped in {each.number for each in statements}
    has_cases = _has_cases(nearest.condition, statements)
    # Two calls away from a target, other conditions might have stopped the thread as well.
    is_proved = nearest.distance <= 1 and is_decisive and not (has_run_anyway or has_cases)
    return BlockingCondition(nearest.condition, [*dict.fromkeys(skipped)], is_proved)


def _has_cases(condition: Statement, statements: Sequence[Statement]) -> bool:
    """Whether the branch that was taken tells further cases apart. Then the step may be missing in one of those."""
    taken = [each for each in statements if each.site.parent == condition.number]
    if condition.site.syntax.form in (Form.LOOP, Form.RANGE):
        return False
    if {each.site.kind for each in taken} != {SiteKind.CONDITION}:
        return False
    return any(each.site.branch or (each.ran and each.ran.outcome) for each in taken)


def _obstacles(
    program: Program, distances: dict[int, int], statements: Sequence[Statement]
) -> Iterator[_Obstacle]:
    """Yield each time that a branch not taken, or an early exit, has skipped a statement on the way to a target."""
    last_run = {each.number: each.position for each in statements}
    entered = {each.site.parent for each in statements if each.site.branch}
    conditions: dict[int, Statement] = {}
    for statement in statements:
        site = statement.site
        missed = _not_reached_after(program, distances, last_run, statement)
        if site.kind is SiteKind.CONDITION and statement.ran:
            conditions[statement.number] = statement
            for number, nesting in _in_other_branch(program, statement, missed, statement.number in entered):
                yield _Obstacle(statement, number, distances[number], nesting)
        elif site.kind in (SiteKind.RETURN, SiteKind.JUMP) and site.parent in conditions:
            for number in _behind_exit(program, statement, missed):
                yield _Obstacle(conditions[site.parent], number, distances[number], nesting=1)


def _not_reached_after(
    program: Program, distances: dict[int, int], last_run: dict[int, int], statement: Statement
) -> list[int]:
    """Return the statements of the same function that are nearer to a target than any that has run after this one.

    If both branches of an ``if`` call ``broadcast()``, then the ``if`` is no obstacle.
    """
    on_the_way = [number for number in program.functions[statement.site.function] if number in distances]
    reached = (distances[number] for number in on_the_way if last_run.get(number, -1) > statement.position)
    nearest_reached = min(reached, default=END)
    return [number for number in on_the_way if distances[number] < nearest_reached]


def _in_other_branch(
    program: Program, condition: Statement, candidates: list[int], has_body_run: bool
) -> Iterator[tuple[int, int]]:
    """Yield the candidates that needed the other outcome of a condition, each with the conditions in between."""
    assert condition.ran is not None
    for number in candidates:
        for nesting, (around, needed) in enumerate(program.conditions_of(number)):
            went_the_other_way = around == condition.number and condition.ran.outcome != needed
            is_end_of_loop = needed and has_body_run  # every loop ends with a false test, which skips nothing
            if went_the_other_way and not is_end_of_loop:
                yield number, nesting


def _behind_exit(program: Program, early_exit: Statement, candidates: list[int]) -> Iterator[int]:
    """Yield the candidates that a ``return``, ``break`` or ``continue`` has jumped over."""
    outcomes = dict(program.conditions_of(early_exit.number))
    for number in candidates:
        is_in_other_branch = any(
            outcomes.get(around, needed) != needed for around, needed in program.conditions_of(number)
        )
        if program.sites[number].line > early_exit.site.line and not is_in_other_branch:
            yield number


def instead_of(history: History, execution: Execution, step: Omitted) -> Taken:
    """Return the statement to show for a missing step. The first of these explanations that fits is taken."""
    search = _OmissionSearch(history, execution, step)
    return (
        cancelling(history, execution, step)
        or search.blocked_in_own_thread()
        or search.handed_over()
        or search.ran_without_effect()
        or idle_thread(history, execution, step, search.distances)
        or search.blocked_in_other_thread()
        or search.missing_statement()
    )


class _OmissionSearch:
    """What the threads of a server did while a step was due.

    Attributes:
        distances: The targets and the statements that call towards them, each with its number of calls.
        own: What the own thread has run.
        target_run: The target among those statements, if one has run after all.
        are_targets_certain: False if only their words suggest the targets. Then no line counts as proved.
    """

    def __init__(self, history: History, execution: Execution, step: Omitted) -> None:
        self.history, self.program, self.execution, self.step = history, history.program, execution, step
        self.targets = targets_of(history, step)
        self.are_targets_certain = bool(step.variables or proven_targets(history, step))
        self.distances = self.program.leading_to(self.targets)
        # After a request, the missing step is the next request. The thread that waits for the reply does not owe it.
        self.follows_request = step.place.shows(RpcSent)
        # Nor does the constructor owe a step that may take time, such as the first election.
        born = step.place.life.born
        follows_start = born is not None and step.place.position <= born.position and step.within_ns > 0
        self.own = [] if self.follows_request or follows_start else reaction_to(execution, step.place)
        # Sending may move a next index again, so its first write is the one that answers the reply.
        in_order = self.own if step.variables == (Field.NEXT,) else reversed(self.own)
        self.target_run = next((each for each in in_order if each.number in self.targets), None)

    @cached_property
    def others(self) -> list[Statement]:
        """What ran while the step was due, except in the handlers of other requests, and in ``start``."""
        place, within_ns = self.step.place, self.step.within_ns
        if not within_ns:
            return []
        # What the reply to a request leads to is not the next heartbeat.
        since_ns = place.at_ns + (REACTION_NS if self.follows_request else 0)
        starters = {mark.thread for mark in place.life.emitted if mark.shows(Started)}
        handlers = (place.life.handler_threads() | starters) - {place.thread}
        since = max(place.position, place.life.born.position if place.life.born else 0)
        due = self.execution.after(since, None, place.at_ns + within_ns - 1)
        return [
            *islice((each for each in due if each.at_ns >= since_ns and each.thread not in handlers), LONGEST)
        ]

    def blocked_in_own_thread(self) -> Taken | None:
        """Return the condition that has turned the own thread away from a target."""
        blocking = find_blocking_condition(self.program, self.distances, self._remaining_statements())
        if blocking is None:
            return None
        if self.target_run is None:
            # A cut writes the log, too. But if an append is missing, it was right to skip the cut.
            skips_append = self.program.is_about(self.program.sites[blocking.skipped[0]], _APPENDS)
            may_be_right = self.step.variables == (Field.LOG,) and not skips_append
            return self._blame(blocking, self.are_targets_certain and not may_be_right)
        # One target has run. The condition matters only if it has skipped a second one in the same function, as when
        # a handler cuts its log and then does not append.
        is_same_function = blocking.condition.site.function == self.target_run.site.function
        if blocking.skipped[0] not in self.targets or not is_same_function:
            return None
        # After a write to the log, either that write or this condition may be wrong.
        return self._blame(blocking, self.are_targets_certain and Field.LOG not in self.step.variables)

    def _remaining_statements(self) -> list[Statement]:
        """Return the statements of the own thread at which it could still have taken the step."""
        place, ran = self.step.place, self.target_run
        later = [each for each in self.own if ran is None or each.position > ran.position]
        # A vote is cleared right where the term is raised, and not somewhere later in the handler.
        belongs_behind_write = isinstance(place, Write) and not self.step.within_ns
        if not belongs_behind_write:
            return later
        writer = {self.program.sites[number].function for number in place.stack[:1]}
        return [each for each in later if each.site.function in writer]

    def handed_over(self) -> Taken | None:
        """Explain a step that the own thread has left to a new one, which came too late or was turned away."""
        step, place = self.step, self.step.place
        is_due_at_once = step.otherwise is place
        if step.within_ns or (self.target_run and not is_due_at_once):
            return None  # other threads are searched anyway, or the own thread has tried it
        for start, statements in self._started_threads():
            has_target = self.distances.get(start.number, END) <= 1 or any(
                each.number in self.targets for each in statements
            )
            if is_due_at_once and has_target:
                remark = (
                    f". Line {start.site.line} starts a new thread for that work, but the thread had "
                    "not done it yet"
                )
                taken = Taken(place, flaw=_flaw_of_write(self.history, place), remark=remark)
            elif step.variables and (
                blocking := find_blocking_condition(self.program, self.distances, statements)
            ):
                taken = self._blame(blocking, self.are_targets_certain)
            else:
                continue
            return replace(taken, also=(start.number, *taken.also))
        return None

    def _started_threads(self) -> Iterator[tuple[Statement, list[Statement]]]:
        """Yield each statement by which the own thread has started another, with what that has run soon after.

        A thread that sends a request is left out. It may save or commit, too, but because of the reply.
        """
        place, life = self.step.place, self.step.place.life
        senders = {mark.thread for mark in life.emitted if mark.shows(RpcSent)}
        for thread, (parent, position) in life.parents.items():
            if parent != place.thread or position < place.position or thread in senders:
                continue
            if start := next((each for each in self.own if each.position > position), None):
                yield (
                    start,
                    [*islice(self.execution.after(position, thread, start.at_ns + REACTION_NS), LONGEST)],
                )

    def ran_without_effect(self) -> Taken | None:
        """Return what to blame if a target has run and the step is missing all the same: mostly the target's value."""
        step, ran = self.step, self.target_run
        if ran is None:
            return None
        if step.otherwise:
            flaw = _flaw_of_write(self.history, step.place) if step.otherwise is step.place else Flaw.UNKNOWN
            return Taken(step.otherwise, flaw=flaw, also=(ran.number,))
        if step.idle and step.shown_by:
            return None  # the event is due again and again, so one run of the target explains nothing
        place = self.execution.place_of(ran)
        if not step.variables:
            return Taken(place, flaw=Flaw.UNKNOWN)
        if undoing := self._undoing_write(ran):
            remark = (
                f". Line {ran.site.line} had lowered {self.history.name(Field.NEXT)}, but it was raised again"
            )
            return Taken(undoing, flaw=Flaw.STEP, also=(ran.number,), remark=remark)
        flaw = Flaw.MISSING if Field.LOG in step.variables else Flaw.VALUE
        return Taken(place, flaw=flaw, also=self._last_own_write())

    def _undoing_write(self, ran: Statement) -> Write | None:
        """Return the write by which the own thread has raised a next index again, just after it had lowered it.

        A leader may rightly do so when it sends the entries at once, so the thread must not send or start a sender.
        """
        place, life, end = self.step.place, self.step.place.life, self.own[-1].position
        call = place.answered if isinstance(place, TraceMark) else None
        if call is None or self.step.variables != (Field.NEXT,):
            return None
        first, last = (life.slot_write(Field.NEXT, call.target, at) for at in (ran.position, end))
        if first is None or last is None:
            return None
        if first.position < place.position or last.thread != place.thread:
            return None  # these writes are not this thread's answer to the refusal
        before, lowered, after = (
            (each or {}).get(call.target, 0) for each in (first.old, first.new, last.new)
        )
        is_undone = lowered < before <= after
        return last if is_undone and not self._may_have_sent_since(first.position) else None

    def _may_have_sent_since(self, position: int) -> bool:
        """Whether the own thread has sent a request after a position, or has started a thread that could."""
        place, life = self.step.place, self.step.place.life
        acts = [*life.parents.values(), *((mark.thread, mark.position) for mark in life.emitted if mark.sent)]
        return any(thread == place.thread and at > position for thread, at in acts)

    def _last_own_write(self) -> tuple[int, ...]:
        """Return the statement by which the own thread has last set a variable of the step, if there is one."""
        names = [self.history.name(variable) for variable in self.step.variables]
        writes = [
            each.number for name in names for each in self.own if self.program.sets_own(each.site, name)
        ]
        return tuple(writes[-1:])

    def blocked_in_other_thread(self) -> Taken | None:
        """Return the condition that has turned a background thread away, such as a loop that looks for commits."""
        blocking = find_blocking_condition(self.program, self.distances, self.others)
        if blocking is None:
            return None
        has_skipped_target = self.distances[blocking.skipped[0]] == 0
        # If the own thread has tested the variable, the statement may as well be missing there.
        names = {self.history.name(variable) for variable in self.step.variables}
        is_tested = any(
            each.site.kind is SiteKind.CONDITION and names & {*each.site.reads} for each in self.own
        )
        return self._blame(blocking, self.are_targets_certain and has_skipped_target and not is_tested)

    def _blame(self, blocking: BlockingCondition, is_target_certain: bool) -> Taken:
        """Return a condition as the violation. It counts as proved only if what it skipped would take the step."""
        skipped = tuple(blocking.skipped[:MOST_SKIPPED])
        writes_an_index = not {Field.COMMIT, Field.MATCH, Field.NEXT}.isdisjoint(self.step.variables)
        return Taken(
            self.execution.place_of(blocking.condition),
            flaw=Flaw.REFUSAL if blocking.is_proved and is_target_certain else Flaw.UNKNOWN,
            also=skipped,
            skipped=skipped if writes_an_index else (),
            count=self.step.count,
        )

    def missing_statement(self) -> Taken:
        """Return the place where a statement seems to be missing, given that nothing has kept one from running."""
        step, place = self.step, self.step.place
        own = _actions(self.program, _without_calls_and_predicates(self.own))
        last = _last_in_function(step.function, own) or _last_in_function(
            step.function, _actions(self.program, self.others)
        )
        if last is None and place.shows(Started):  # what it calls has other jobs, such as to send
            last = next((each for each in reversed(own) if each.depth == 1), None)
        if last is None and not isinstance(place, Write):
            last = _last_in_main_handler(own)
        if last:
            return Taken(self.execution.place_of(last), flaw=Flaw.UNKNOWN)
        if isinstance(place, Write) and not step.idle:  # the step belongs right behind this write
            return Taken(place, flaw=Flaw.MISSING if step.variables else _flaw_of_write(self.history, place))
        return Taken(place, flaw=Flaw.UNKNOWN)


def _flaw_of_write(history: History, place: Place) -> Flaw:
    """Say whether a write or its caller is shown for a step that should have followed it, such as a save.

    A function that writes a field of the server could have saved, too. A method of the field's own type could not,
    such as one of a log class or of an atomic number.
    """
    if not isinstance(place, Write) or not place.stack:
        return Flaw.STEP
    path, program = history.layout.paths[place.variable], history.program
    is_field_of_server = "." not in path and program.sets_own(
        program.sites[place.stack[0]], name_in_source(path)
    )
    return Flaw.EXACT if is_field_of_server else Flaw.STEP


def _without_calls_and_predicates(statements: list[Statement]) -> list[Statement]:
    """Leave out calls of the implementation's own functions, and functions such as ``killed()``, unless that is all."""
    calls = {
        each.position  # a call ends right after the last statement of its callee
        for previous, each in pairwise(statements)
        if each.site.kind is SiteKind.PLAIN and previous.depth > each.depth
    }
    predicates = {each.site.function for each in statements if _returns_flag(each)}
    rest = [
        each for each in statements if each.position not in calls and each.site.function not in predicates
    ]
    return rest or statements


def _returns_flag(statement: Statement) -> bool:
    return any(type(value) is bool for text, value in statement.values if text == "return")


def _actions(program: Program, statements: list[Statement]) -> list[Statement]:
    """Return the statements that are worth showing: no exits, prints, locks or unlocks."""
    return [
        each
        for each in statements
        if each.site.kind in (SiteKind.CONDITION, SiteKind.PLAIN)
        and not program.only_prints(each.site)
        and not program.is_about(each.site, "^(un)?lock$")
    ]


def _last_in_function(pattern: str, statements: list[Statement]) -> Statement | None:
    """Return how far a function that is named after the step, such as ``applier``, got in its first round."""
    named = [each for each in statements if mentions(pattern, [each.site.function])]
    first_round = [each for each in named if each.at_ns - named[0].at_ns < ROUND_NS]
    return max(first_round, key=lambda each: (each.depth, each.site.line), default=None)


def _last_in_main_handler(statements: list[Statement]) -> Statement | None:
    """Return the last statement of the function that handles a message, which is the one that has tested most."""
    conditions = {each.number: each.site for each in statements if each.site.kind is SiteKind.CONDITION}
    tests = Counter(site.function for site in conditions.values())
    return max(reversed(statements), key=lambda each: (tests[each.site.function], -each.depth), default=None)


def reaction_to(execution: Execution, place: Place) -> list[Statement]:
    """Return what the thread of a place did about it, up to its reply or its next message.

    The constructor and ``start`` show in the trace when they return. For them it is what the thread did before.
    """
    if place is place.life.born or place.shows(Started):
        earlier = reversed(execution.recent(place, place.thread))
        return [each for each in earlier if each.thread == place.thread]
    end = _end_of_reaction(place)
    later = execution.after(place.position, place.thread, place.at_ns + REACTION_NS)
    reaction = islice(takewhile(lambda each: each.position < end, later), LONGEST)
    return [each for each in reaction if each.number not in place.stack]


def _end_of_reaction(place: Place) -> int:
    """Return the position at which the thread of a place next replies, or gets another message."""
    life = place.life
    marks = [*life.received, *(mark for mark in life.emitted if mark.shows(RpcReplied))]
    later = (
        mark.position for mark in marks if mark.thread == place.thread and mark.position > place.position
    )
    return min(later, default=END)
