"""Finds statements that bear on a step, and lie outside the calls that have led to it.

A panic at ``rf.log[i-rf.base]`` says little. The statement that last changed ``base`` says more, although another
thread has run it long before. None of these statements is proved to be wrong, so none gets a mark.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from itertools import islice, takewhile

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines.excerpt import Lead
from raftkit.explain.instrumented.lines.flow import Flow, ValueUse
from raftkit.explain.instrumented.lines.function_text import LooseEnds, fields_set_by, is_idle
from raftkit.explain.instrumented.lines.omitted import reaction_to
from raftkit.explain.instrumented.lines.targets import targets_of
from raftkit.invariants.recording.execution import LONGEST, Execution, Statement
from raftkit.invariants.recording.field_values import FieldWrite, name_in_source
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life, Place, Write
from raftkit.invariants.recording.log import OF_THE_LOG, Field
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.recording.records import Caught, Site, SiteKind, TimeValue, Waiting
from raftkit.invariants.violation import SENDS, Flaw, Omitted, Taken
from raftkit.model import RAISED, Code

FIRST, CLOSE, SOURCE, NEAR, FAR = -1.5, 0.0, 0.8, 1.5, 3.0
"""Distances in an excerpt. The step itself has 0, so the lines around a ``FIRST`` lead come before those around it."""
MOST_FIELDS = 2
_TOGETHER = ((Field.TERM, Field.VOTE, Field.ROLE), OF_THE_LOG, (Field.NEXT, Field.MATCH))
"""Variables that Raft mostly changes in one step."""
LAST_STATEMENTS = 5
_KINDS_OF_FIELD = (
    "^(peers|me|persister|applych.*)$",
    "commit|applied",
    "next|match",
    "cond|^mu|lock|wake",
    "time|tick|deadline",
    "term|vote|^logs?$|role|state",
    "ch(an)?$",
)
"""A constructor mostly sets the fields of one kind together."""


def _changed_together(missing: Omitted) -> list[Field]:
    """Return the variables that mostly change in one step with those of a missing step."""
    return [variable for group in _TOGETHER if {*group} & {*missing.variables} for variable in group]


class Leads:
    """The search for one step.

    ``use`` is the statement that is shown. ``missing`` is the step that was due, if that statement ran in its place.
    """

    def __init__(
        self, history: History, flow: Flow, step: Taken, use: ValueUse, missing: Omitted | None
    ) -> None:
        self._history, self._program, self._flow = history, history.program, flow
        self._step, self._use, self._missing = step, use, missing
        self._ends, self._life = LooseEnds(history.program), step.place.life

    def find(self) -> Iterator[Lead]:
        """Yield all leads."""
        yield from self.rivals
        yield from self._where_it_was_due()
        yield from self._dropped_value()
        yield from self._caught_error()
        yield from self._last_timer()
        yield from self._last_save()
        yield from self._start_of_thread()
        if self._step.flaw is Flaw.WAIT:
            yield from self._leads(self._flow.earlier[:1], CLOSE)
            return
        for steps, source in self._sources:
            if not self._is_getter(source):
                yield Lead(steps, self._flow.execution, source.statement, source.line)
        distance = SOURCE if self._step.flaw is Flaw.CRASH else FAR
        for rank, write in enumerate(self._last_writes()[:MOST_FIELDS]):
            yield from self._at(write, distance + rank * NEAR)

    @cached_property
    def rivals(self) -> list[Lead]:
        """The place, if any, at which a missing statement would explain the step as well as the shown line does."""
        searches = (self._typo, self._constructor, self._empty_branch, self._half_moved_log)
        return next(filter(None, ([*search()] for search in searches)), [])

    @property
    def has_timer(self) -> bool:
        """Whether a timer may explain why a leader has stopped sending."""
        return any(self._last_timer())

    def better_place(self) -> Statement | None:
        """Return where a missing step belongs, if that is not where the search for an obstacle has ended."""
        if self._missing is None:
            return None
        is_other_thread = self._step.place.thread != self._missing.place.thread and self._missing.variables
        leads = [*self.rivals, *(self._where_it_was_due() if is_other_thread else ())]
        return next((each.statement for each in leads if each.statement.ran), None)

    def _leads(self, statements: list[Statement], distance: float) -> Iterator[Lead]:
        return (Lead(distance, self._flow.execution, each) for each in statements)

    def _at(self, place: Place, distance: float) -> Iterator[Lead]:
        """Yield the statement of a place, and its caller."""
        execution = Execution(self._history.recording, place.life)
        for calls_up, statement in enumerate(execution.stack(place, has_ended=True)[:2]):
            yield Lead(distance + calls_up * NEAR, execution, statement)

    @cached_property
    def _sources(self) -> list[tuple[int, ValueUse]]:
        return [*self._flow.sources(self._use)]

    def _is_getter(self, use: ValueUse) -> bool:
        computes = use.syntax.all(Form.OPERATOR) or self._program.is_decided(use.site)
        return use.site.kind is SiteKind.RETURN and not computes

    @cached_property
    def _way(self) -> list[Statement]:
        """What the thread has run for this step, the latest first."""
        if self._missing:
            way = reaction_to(self._flow.execution, self._missing.place)[::-1]
        else:
            way = [*takewhile(lambda each: each.at_ns == self._flow.earlier[0].at_ns, self._flow.earlier)]
        return [each for each in way if not is_idle(self._program, each.site)]

    # -- a statement that is missing ---------------------------------------------------

    def _where_it_was_due(self) -> Iterator[Lead]:
        """Yield the write that has made a step due; or else where the thread came nearest to the step's variable."""
        if (missing := self._missing) is None:
            return
        if isinstance(missing.place, Write):
            yield from self._at(missing.place, CLOSE)
        names = {self._history.name(each) for each in missing.variables}
        others = {self._history.name(each) for each in _changed_together(missing)}
        writing = [
            each for each in self._way if any(self._program.sets_own(each.site, name) for name in others)
        ]
        testing = [
            each for each in self._way if each.site.kind is SiteKind.CONDITION and names & {*each.site.reads}
        ]
        entered = [each for each in testing if each.ran and each.ran.outcome]
        yield from self._leads(writing[:1] or entered[:1], CLOSE)
        # The last statement of a function that tests the variable is as far as the thread got towards writing it.
        function = (testing[0] if testing else self._use).site.function
        ends = [each for each in self._way if each.site.function == function]
        if not writing and ends:
            yield from self._leads([max(ends, key=lambda each: each.site.line)], CLOSE)

    def _typo(self) -> Iterator[Lead]:
        """Yield a statement that has run, and would have set a variable of the missing step but for a typo."""
        if self._missing is None or not self._missing.variables:
            return
        statements = [*self._way, *self._flow.execution.last_statements()]
        for name in map(self._history.name, (*self._missing.variables, *_changed_together(self._missing))):
            for statement in statements:
                if self._ends.fails_to_set(statement.site, name):
                    yield Lead(FIRST, self._flow.execution, statement)
                    return

    def _empty_branch(self) -> Iterator[Lead]:
        """Yield the latest condition on the way that has led into an empty branch."""
        statements = [*self._way]
        if (missing := self._missing) and missing.within_ns:
            due = self._flow.execution.after(
                missing.place.position, None, missing.place.at_ns + missing.within_ns
            )
            statements += islice(due, LONGEST)
        distinct = {(each.number, each.ran and each.ran.outcome): each for each in statements}.values()
        return self._leads([*filter(self._ends.takes_empty_branch, distinct)][:1], FIRST)

    def _dropped_value(self) -> Iterator[Lead]:
        """Yield the latest statement on the way whose result is not used, or whose function ignores an argument."""
        ends, own = self._ends, {each.number: each for each in self._way}.values()
        helpers = {each.site.function: each for each in own if each.depth > 1}.values()
        found = [each for each in own if ends.makes_unused_value(each.site)]
        found += [each for each in helpers if ends.ignores_argument(each.site)]
        return self._leads(found[:1], FIRST / 2 if self._missing or self._step.flaw is Flaw.UNKNOWN else NEAR)

    def _constructor(self) -> Iterator[Lead]:
        """Yield the place in the constructor for a field that is never set, or for a loop that is never started."""
        execution, program, sites = self._flow.execution, self._program, [self._use.site]
        if self._missing and self._missing.idle:
            towards = program.leading_to(targets_of(self._history, self._missing))
            if any(map(self._ends.is_never_started, {program.sites[each].function for each in towards})):
                yield from self._leads(constructor_statements(execution)[:1], FIRST)
        # A step that belongs right behind a recorded write, such as its save, waits for no other thread.
        missing = self._missing
        may_be_held_up = missing and (
            missing.within_ns or missing.idle or not isinstance(missing.place, Write)
        )
        if may_be_held_up:
            waits = self._history.records_of(self._life, Waiting)
            sites += [program.sites[number] for _, wait in waits for number in wait.stack[:1]]
        is_stopped = may_be_held_up or self._step.flaw in (Flaw.CRASH, Flaw.WAIT)
        if is_stopped and (unset := self._unset_fields(sites)):
            yield from self._leads(place_for_fields(execution, unset), FIRST)

    def _unset_fields(self, sites: list[Site]) -> set[str]:
        """Return the fields that these statements need, and that no statement has set."""
        # The server's constructor is not the place for a field of another class, such as its log.
        outline, constructor = self._program.outline, constructor_statements(self._flow.execution)[:1]
        classes = {outline.class_around(each.site.file, each.site.line) for each in constructor}
        own = [site for site in sites if classes <= {"", outline.class_around(site.file, site.line)}]
        needed = {name for site in own for name in self._ends.needed_fields(site)}
        writes = self._history.writes_of(self._life)
        needed -= {path.partition(".")[0] for path in writes if writes[path][-1].value not in (None, {})}
        ran = self._flow.execution.last_statements() if needed else []
        # Go often leaves a slice nil until a server leads. In Python, the constructor has to create each attribute.
        setters = [
            *(each.site for each in ran),
            *(site for site in self._program.sites if site.file.endswith(".go")),
        ]
        return needed.difference(*map(fields_set_by, setters))

    def _half_moved_log(self) -> Iterator[Lead]:
        if move := find_half_move(self._history, self._step.place):
            yield from self._at(move, FIRST)

    # -- where a value was made --------------------------------------------------------

    def _caught_error(self) -> Iterator[Lead]:
        """Yield the statement that has last raised, in this step or in one that has made its values."""
        places = (self._step.place, *self._last_writes()[:MOST_FIELDS])
        steps = {(each.thread, each.at_ns) for each in places}
        errors = [
            (at, error)
            for at, error in self._history.records_of(self._life, Caught)
            if (at.thread, at.at_ns) in steps and at.position < self._step.place.position and error.stack
        ]
        for at, error in errors[-1:]:
            statement = self._flow.execution.unrecorded(error.stack[0], at, len(error.stack))
            yield Lead(CLOSE, self._flow.execution, statement, note=f"{RAISED}{error.type}, which was caught")

    def _last_timer(self) -> Iterator[Lead]:
        """Yield the statement that has last set a timer, if a leader has stopped sending."""
        if self._missing is None or self._missing.what != SENDS or self._missing.idle is None:
            return
        # A timer that was set before the server took its present role is the election timer.
        promotion = self._life.last_write(Field.ROLE, self._missing.place.position)
        since_ns = promotion.at_ns if promotion else 0
        timers = [
            write
            for writes in self._history.writes_of(self._life).values()
            for write in writes[1:]
            if isinstance(write.value, TimeValue | float)
            and since_ns <= write.turn.at_ns <= self._missing.idle[0]
        ]
        if last := max(timers, key=lambda each: each.position, default=None):
            is_only_a_call = self._step.place is self._missing.place
            yield from self._at(place_of_write(self._life, last), FIRST if is_only_a_call else NEAR)

    def _last_save(self) -> Iterator[Lead]:
        """Yield the code that has encoded the state, if a restarted server has decoded it in vain."""
        missing, life = self._missing, self._life
        if missing is None or missing.place is not life.born or not mentions("^decode", self._use.site.calls):
            return
        lives = (each for each in self._history.lives if each.server == life.server)
        saves = [each.last_save for each in lives if each.incarnation < life.incarnation]
        if saves and (save := saves[-1]):
            execution = Execution(self._history.recording, save.life)
            encoding = [
                each for each in execution.recent(save, save.thread) if mentions("^encode", each.site.calls)
            ]
            yield from (Lead(CLOSE, execution, each) for each in encoding[:1])

    def _start_of_thread(self) -> Iterator[Lead]:
        """Yield the statement that has started a thread which crashed at once. What it needs belongs before that."""
        place, born = self._step.place, self._life.born
        spawn = self._life.parents.get(place.thread)
        if spawn and self._step.flaw is Flaw.CRASH and (born is None or place.at_ns <= born.at_ns):
            yield from self._leads(self._flow.execution.under_way(spawn[1], spawn[0])[:1], NEAR)

    def _last_writes(self) -> list[Place]:
        """Return the last change of each field that the statement's value comes from, the most direct first."""
        place, steps_to = self._step.place, {}
        for steps, use in reversed([(0, self._use), *self._sources]):
            steps_to.update({each.field: steps for each in self._program.fields_in(use.site, use.syntax)})
        found = []
        for path, writes in self._history.writes_of(place.life).items():
            if (name := name_in_source(path)) in steps_to:
                found += [(steps_to[name], each) for each in writes[1:] if each.position < place.position][
                    -1:
                ]
        found.sort(key=lambda each: (each[0], -each[1].position))
        return [place_of_write(place.life, write) for _, write in found]


# A step can move the start of a log, and leave one of the fields for that start behind.
#
# A Raft keeps that start in up to three fields, such as ``lastIncludedIndex``, ``lastIncludedTerm`` and ``log.offset``.
# If ``Snapshot`` forgets one of them, the failure shows much later, at a line that is right.

_LOG_START = "^(last(includ|snap).*|snap.*|base|first|start)(index|idx|term)$|^(log)?(base|offset)$"


def find_half_move(history: History, place: Place) -> Place | None:
    """Return the last write of such a field before a place, if another one still has its first value."""
    moved, is_any_left = [], False
    for path, all_writes in history.writes_of(place.life).items():
        writes = [each for each in all_writes if each.position <= place.position]
        if not (writes and mentions(_LOG_START, [name_in_source(path)]) and _is_of_log(path)):
            continue
        if writes[-1].value in (0, -1):
            is_any_left = is_any_left or all(each.value in (0, -1) for each in writes)
        elif writes[-1].stack and _has_moved(path, writes[-1].value):
            moved.append(writes[-1])
    if not (moved and is_any_left):
        return None
    move = place_of_write(place.life, max(moved, key=lambda each: each.position))
    is_under_way = (move.at_ns, move.thread) == (place.at_ns, place.thread)
    return None if is_under_way else move


def place_of_write(life: Life, write: FieldWrite) -> Place:
    """Return where a field was written, whether or not it is a variable of Figure 2."""
    return Place(life, write.turn.thread, write.position, write.turn.at_ns, write.turn.line, write.stack)


def _is_of_log(path: str) -> bool:
    """A snapshot that waits for the applier has such fields, too."""
    return not mentions("wait|pend|msg|arg|req|appl|install", [path])


def _has_moved(path: str, value: object) -> bool:
    """An index may begin at 1, and a term does not."""
    return type(value) is int and (value > 1 or mentions("term$", [path]))


def constructor_statements(execution: Execution) -> list[Statement]:
    """Return the statements that a constructor itself has run, the latest first. It may have crashed."""
    life = execution.life
    if life.born:
        statements = execution.before_in_thread(life.born.position, life.born.thread)
    else:
        statements = execution.before_in_thread(END, life.turns[0][1].thread if life.turns else -1)
    return [each for each in statements if each.depth == 1]


def place_for_fields(execution: Execution, names: set[str]) -> list[Statement]:
    """Return the constructor's statement beside which these fields would be set; none if it sets no field."""
    own = constructor_statements(execution)
    setting = [each for each in own if any(not part.is_local for part in each.site.assigns)]
    kind = next((each for each in _KINDS_OF_FIELD if mentions(each, names)), "")
    alike = [each for each in setting if mentions(kind, [part.name for part in each.site.assigns])] or setting
    return alike[len(alike) // 2 :][:1]


def with_end_of_constructor(history: History, code: Code) -> Code:
    """Add to the head of a function that nothing calls the lines where a Raft restores its state and starts loops."""
    ran = [
        each
        for life in history.lives[:1]
        for each in constructor_statements(Execution(history.recording, life))
    ]
    places = sorted({(each.site.file, each.site.line, each.site.function) for each in ran})[-LAST_STATEMENTS:]
    lines = (*code.lines[:2], *(history.program.line(*place) for place in places))
    excerpt = tuple(replace(line, rank=rank) for rank, line in enumerate(lines))
    return replace(code, excerpt=excerpt, in_full=excerpt)
