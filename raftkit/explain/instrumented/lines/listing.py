"""Chooses the lines that are shown, and writes their values beside them."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import filterfalse

from raftkit.explain.instrumented.lines.excerpt import (
    LINES_OF_A_STATEMENT,
    Excerpt,
    Lead,
    MarkedPass,
    values_text,
)
from raftkit.explain.instrumented.lines.flow import Flow, ValueUse, is_rpc
from raftkit.explain.instrumented.lines.omitted import instead_of
from raftkit.explain.instrumented.lines.related_statements import Leads
from raftkit.explain.instrumented.lines.taken import Trail, find_deciding_call, path_to_origin
from raftkit.invariants.recording.execution import DEEPEST, Execution, Statement
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import Place, TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.program import ends_thread, mentions
from raftkit.invariants.recording.records import Caught, SiteKind
from raftkit.invariants.violation import Flaw, Omitted, Taken
from raftkit.invariants.violation_kinds import Inputs
from raftkit.model import Code, CodeBasis, CodeMoment, SourceLine
from raftkit.trace import Applied, Persisted, RpcSent, SnapshotApplied
from raftkit.trace.messages import key_of

MOST_LINES = 7
"""Of the statements that have led to a step."""
SAME_PLACE = 2
"""Lines that a reader takes in together with a marked one."""
NEXT_RELATED = 1.3
"""In an excerpt, each of these lines is so much farther from the step than the one before."""
EFFECT = 2.0
"""The distance of a statement at which the step has shown later."""
RECENT = 30
"""Statements before a step that count as its way: a handler, or one round of a loop."""
_BASES = {Flaw.CRASH: CodeBasis.CRASH, Flaw.WAIT: CodeBasis.WAIT}
_TIMES = "^(sleep|wait|after|reset|newtimer|newticker)$|uniform|randint|intn"
"""Calls whose constants are shown, too: ``time.Sleep(heartbeat)`` says nothing without the value of ``heartbeat``."""


def origin_of(history: History, step: Taken | Omitted, inputs: Inputs = ()) -> "Origin | None":
    """Return the statement to blame for a step, or else its place. ``inputs`` are what its rule decides by."""
    program, execution = history.program, Execution(history.recording, step.place.life)
    taken = step if isinstance(step, Taken) else instead_of(history, execution, step)
    names = _source_names(history, step.place, inputs)
    flow = Flow(program, execution, taken.place, has_ended=taken.flaw not in (Flaw.CRASH, Flaw.WAIT))
    trail = path_to_origin(flow, taken, names, _written_name(history, step, taken.place))

    # The thread that applies may only pass on a message that another one has built and put into a queue.
    is_built_elsewhere = taken.place.shows(Applied) and taken.value and len(trail.path) == 1
    if is_built_elsewhere and (builder := _builder_of_apply_msg(execution, taken)):
        flow = Flow(program, execution, execution.place_of(builder), has_ended=False)
        trail = path_to_origin(flow, taken, names, "")
    if taken.flaw is Flaw.DROPPED and any(use.statement.thread != taken.place.thread for use in trail.path):
        # Each message that another thread has built may have its right index, and the sender may have skipped one.
        flow = Flow(program, execution, taken.place)
        trail = Trail(flow.stack[:1], is_proved=False)
    missing = step if isinstance(step, Omitted) else None
    if not trail.path:
        return None
    origin = Origin(history, flow, taken, trail, names, missing).at_best_place()
    return None if origin.is_only_last_request else origin


def _written_name(history: History, step: Taken | Omitted, place: Place) -> str:
    """Return what the source calls the variable that a step writes, or should have written; empty if none."""
    if isinstance(place, Write):
        return history.name(place.variable)
    return history.name(step.variables[0]) if isinstance(step, Omitted) and step.variables else ""


def _builder_of_apply_msg(execution: Execution, step: Taken) -> Statement | None:
    """Return the latest statement of any thread that has set both a command and the field that is wrong."""
    for statement in execution.recent(step.place, None):
        assigns = statement.site.assigns
        sets_wrong_field = mentions(str(step.value), [part.name for part in assigns if not part.is_local])
        if sets_wrong_field and mentions("command", [part.name for part in assigns]):
            return statement
    return None


def _source_names(history: History, place: Place, inputs: Inputs) -> set[str]:
    """Return what the source calls a rule's inputs: variables, and fields of the message that the thread handles."""
    got, message = place.message_at_hand(), None
    if got and got.call:
        message = got.call.reply_fields if got.answered else got.call.request.args
    names = set()
    for each in inputs:
        if isinstance(each, Field):
            if each in history.layout.paths:
                names.add(history.name(each))
        elif type(key := key_of(message, each)) is str:
            names.add(key)
    return names


class Origin:
    """The statement to blame, and how it led to the step.

    Attributes:
        use: The statement to blame. It may be a condition or a computation long before the step.
        marked: The statement that a report marks: the recorded one that has made the wrong write, reply or save.
    """

    def __init__(
        self,
        history: History,
        flow: Flow,
        step: Taken,
        trail: Trail,
        inputs: set[str],
        missing: Omitted | None,
    ) -> None:
        self._history, self._missing = history, missing
        self.flow, self._execution, self._path, self._inputs = flow, flow.execution, trail.path, inputs
        self.step, self.use = step, trail.path[-1]
        self._is_proved = trail.is_proved
        # A step that was not taken has no recorded line, so there the line to blame has the mark.
        self.marked = trail.made_by if trail.made_by and missing is None else self.use

    @cached_property
    def basis(self) -> CodeBasis:
        """What the run proves. A line is not blamed if a statement that is missing elsewhere may have misled it."""
        if self.step.flaw in _BASES:
            return _BASES[self.step.flaw]
        site = self.use.site
        rivals = self._far_leads.rivals[:1] if self._is_proved and self.step.flaw is not Flaw.EXACT else ()
        places = (each.statement.site for each in rivals)
        has_rival = any(each.file != site.file or abs(each.line - site.line) > SAME_PLACE for each in places)
        # A write that is not saved is right in itself. It only shows where the missing step belongs.
        precedes_missing = self._missing is not None and self.step.place is self._missing.place
        return CodeBasis.RULE if self._is_proved and not (has_rival or precedes_missing) else CodeBasis.PATH

    @cached_property
    def _far_leads(self) -> Leads:
        return Leads(self._history, self.flow, self.step, self._with_assertion()[-1], self._missing)

    def at_best_place(self) -> "Origin":
        """Move a missing step to where it belongs, unless a line is proved."""
        is_open = self._missing and self.basis is CodeBasis.PATH and not self.step.remark
        if not is_open or (statement := self._far_leads.better_place()) is None:
            return self
        also = () if self._far_leads.rivals else (self.use.statement.number,)
        step = Taken(self._execution.place_of(statement), flaw=Flaw.MISSING, also=also)
        flow = Flow(self.flow.program, self._execution, step.place)
        return Origin(
            self._history, flow, step, Trail(flow.stack[:1], is_proved=False), self._inputs, self._missing
        )

    @property
    def is_only_last_request(self) -> bool:
        """Whether the search for a missing request has found only the request before it, which was right."""
        place = self.step.place
        if self._missing is None or place is not self._missing.place or not place.shows(RpcSent):
            return False
        return not self._far_leads.has_timer

    def _with_assertion(self) -> list[ValueUse]:
        """The statement; and for a ``panic`` or a ``raise``, which reads nothing itself, the condition around it."""
        is_assertion = self.step.flaw is Flaw.CRASH and ends_thread(self.use.site)
        return [self.use, *self.flow.conditions(self.use)[:1]] if is_assertion else [self.use]

    @property
    def act(self) -> ValueUse:
        """The statement that takes the step. For a message, it makes the wrong value: to send late is allowed."""
        if isinstance(self.step.place, Write) or self.step.value == "":
            return self._path[0]
        return self._path[:2][-1] if self.step.flaw is Flaw.DECISION else self.use

    @property
    def built_in(self) -> str:
        """The function that has put the step's value into its message."""
        return self._path[:2][-1].site.function

    @property
    def tested(self) -> set[int]:
        """The step, and the nearest condition that has let it run."""
        return {each.statement.number for each in (*self._path, *self.flow.tests(self._path[0])[:1])}

    @cached_property
    def inputs(self) -> set[str]:
        """The names of all fields and variables that its value depends on."""
        uses = [
            each
            for use in self._with_assertion()
            for each in (use, *(source for _, source in self.flow.sources(use)))
        ]
        return {name for each in uses for name in each.reads}

    @property
    def uses_reply(self) -> bool:
        """Whether its value comes from the result of an RPC."""
        return any(map(is_rpc, (self.use, *(source for _, source in self.flow.sources(self.use)))))

    @property
    def remark(self) -> str:
        """A sentence for the cause, if no statement has set the field of a message that is wrong."""
        place, value = self.step.place, self.step.value
        is_reply = isinstance(place, TraceMark) and place.request is not None
        is_unset = is_reply and value == "^term$" and len(self._path) == 1
        is_go = self.use.site.file.endswith(".go")
        return ". No statement that ran has set that field" if is_unset and is_go else self.step.remark

    @property
    def functions(self) -> list[str]:
        """The functions whose results it uses, and then those on the way to it, the nearest first."""
        uses = [*(each for _, each in self.flow.sources(self.use)), *self.flow.callers(self.use)]
        return [*dict.fromkeys(each.site.function for each in uses)]

    @property
    def called(self) -> list[str]:
        """The functions that its value has come from; if no line is proved, also those that its thread has called."""
        program, uses = self.flow.program, [self.use, *(each for _, each in self.flow.sources(self.use))]
        sites = [each.site for each in uses]
        if self.basis is not CodeBasis.RULE:
            sites += [each.site for each in self.flow.earlier[:RECENT]]
            sites += [program.sites[number] for number in self.step.also]
        return [
            *dict.fromkeys(name for site in sites if not program.only_prints(site) for name in site.calls)
        ]

    def _related(self) -> Iterator[ValueUse]:
        """Yield the statements to show, the most telling first. The excerpt takes as many as fit."""
        flow, step = self.flow, self.step
        to_partner = flow.stack[1 : flow.stack.index(self._partner) + 1] if self._partner else []
        if step.flaw is Flaw.CRASH:  # the lines around the call say more than those of an accessor
            yield from reversed(to_partner)
        yield self.marked
        yield self.use
        yield from reversed(to_partner)
        yield from self._way_from_step()
        yield from (flow.use(self._execution.unrecorded(number, step.place), 0) for number in step.also)
        use = self._with_assertion()[-1]
        yield use
        if self.basis is CodeBasis.PATH:
            yield from self._taken_path()
        yield from self._telling_sources(use)
        tests = self._tests(use)
        yield from tests[:2]
        if step.flaw is Flaw.RESULT and tests:
            yield from self._helpers_of(tests[0])
        caller = flow.caller(use)
        if caller and caller.statement.thread == use.statement.thread:
            yield from (caller, *self._tests(caller)[:1])

    @cached_property
    def _partner(self) -> ValueUse | None:
        """The line without which the marked one would mislead. Even the shortest excerpt has both.

        For a write, a save or a crash in a small helper, that is the call. For a marked call, it is the write.
        """
        place, stack = self.step.place, self.flow.stack
        if self.step.flaw is Flaw.CRASH:
            return next(iter(self._caller_of_accessor), None)
        if self.marked.statement is stack[0].statement:
            return (
                find_deciding_call(self.flow) if isinstance(place, Write) or place.shows(Persisted) else None
            )
        is_wrong_write = isinstance(place, Write) and self._missing is None
        return stack[0] if is_wrong_write and self.marked in stack else None

    @cached_property
    def _caller_of_accessor(self) -> list[ValueUse]:
        """For a crash in ``termAt(index)``, the line that has asked for that index."""
        stack = self.flow.stack if self.step.flaw is Flaw.CRASH else []
        is_rejection = stack and ends_thread(stack[0].site) and self.flow.program.only_checks(stack[0].site)
        if is_rejection and (caller := self._caller_of_class(stack)):
            return [caller]
        outside = [each for each in stack if not self.flow.program.is_accessor(each.site)] or stack[-1:]
        return [each for each in outside[:1] if each is not stack[0]]

    def _caller_of_class(self, stack: Sequence[ValueUse]) -> ValueUse | None:
        """Return the call into the class of the innermost frame, such as a ``Log`` that has rejected an index."""
        outline = self.flow.program.outline
        classes = [outline.class_around(use.site.file, use.site.line) for use in stack]
        for use, name in zip(stack, classes, strict=True):
            if name != classes[0]:
                return use
        return None

    def _way_from_step(self) -> list[ValueUse]:
        """The statements between the step and the blamed one: those at the step, then the rest from the far end."""
        place = self.step.place
        is_request = isinstance(place, TraceMark) and place.sent is not None
        if is_request and len(self._path) > 1:  # the line with ``Call`` is the same for every request
            return [self._path[1], *reversed(self._path[1:])]
        return [*self._path[:2], *reversed(self._path)]

    def _telling_sources(self, use: ValueUse) -> Iterator[ValueUse]:
        """Yield the near statements that a value has come from. For a crash, farther ones count, too."""
        is_crash = self.step.flaw is Flaw.CRASH
        most_steps = 4 if is_crash else 2
        for steps, source in self.flow.sources(use, with_slots=is_crash):
            is_getter = source.site.kind is SiteKind.RETURN and not self.flow.program.is_decided(source.site)
            is_the_whole_value = steps == 1 and len(use.reads) == 1
            is_telling = (is_the_whole_value or not is_getter) and not self._is_routine(source)
            if is_telling and steps <= most_steps:
                yield source

    def _taken_path(self) -> Iterator[ValueUse]:
        """Yield the thread's way, for when no line is proved: the calls and their nearest tests, then other tests."""
        callers = self.flow.callers(self.use)
        tests_so_far: list[ValueUse] = []
        for calls_up, caller in enumerate(callers):
            tests = self._tests(caller)
            if (
                calls_up < 2 or not tests_so_far
            ):  # farther callers matter only until one has decided something
                yield from (caller, *tests[: 1 if calls_up else 2])
            tests_so_far += tests
        if tests_so_far:
            yield from self._helpers_of(tests_so_far[0])
        for caller in callers:
            if caller.statement.thread == self.use.statement.thread:
                yield from filterfalse(self._is_routine, self.flow.branches(caller))

    def _helpers_of(self, test: ValueUse) -> Iterator[ValueUse]:
        """Yield the statements that have given a condition its answer, in the functions that it calls."""
        return (each for _, each in self.flow.sources(test) if each.site.function in test.site.calls)

    def _tests(self, use: ValueUse) -> list[ValueUse]:
        """The conditions that have let a statement run: first those that read the rule's inputs, then the nearest."""
        tests = [
            each
            for each in (*self.flow.conditions(use), *self.flow.guards(use))
            if not self._is_routine(each)
        ]
        return sorted(tests, key=lambda each: self._inputs.isdisjoint(each.reads))

    def _is_routine(self, use: ValueUse) -> bool:
        """Whether a statement only tells that the server is alive, hands over a whole message, or is ``min``."""
        return (
            mentions("^(killed|isdead|dead|call|min|max)$", [*use.reads, use.site.function]) or not use.reads
        )

    def code(self, headline: str, extra: tuple["Origin", ...] = ()) -> Code:
        """Return the excerpt. ``extra`` are the statements, of any server, at which the step has shown."""
        site = self.marked.site
        # The rule has proved a forbidden step, even if no single condition before it can be blamed.
        is_forbidden = self.step.flaw is Flaw.DECISION and self._missing is None
        partner = next(self._lines(self._partner)) if self._partner else None
        code = Code(
            file=site.file,
            line=self._numbers(self.marked)[0],
            function=site.function,
            lines=_in_reading_order(self._lines_that_fit(extra)),
            basis=CodeBasis.RULE if is_forbidden else self.basis,
            headline=headline,
            moment=self.moment_of(self.marked.statement),
            led_by=self._led_by(),
            caller=partner if self.step.flaw is Flaw.CRASH else None,
        )
        raised = {number for _, each in self._history.records_of(None, Caught) for number in each.stack}
        begun = {*raised, *self.step.place.stack}
        excerpt = Excerpt(self.flow.program, code, [*self._leads(extra)], begun, self._pass)
        lines = excerpt.ranked_lines(partner)
        return replace(code, excerpt=lines, in_full=excerpt.whole_function(lines))

    @cached_property
    def _pass(self) -> MarkedPass:
        callers = [use.statement for use in self.flow.callers(self.marked, DEEPEST)]
        return MarkedPass(self._execution, callers, self.step.place)

    def _led_by(self) -> SourceLine | None:
        """Return the line to blame, if that is proved, and is not the marked one."""
        blamed, marked = next(self._lines(self.use)), next(self._lines(self.marked))
        is_elsewhere = (blamed.file, blamed.line) != (marked.file, marked.line)
        return blamed if is_elsewhere and self.basis is CodeBasis.RULE else None

    def _leads(self, extra: tuple["Origin", ...]) -> Iterator[Lead]:
        """Yield the statements around which the excerpt grows."""
        related: dict[tuple[str, int], Statement] = {}
        for use in self._related():
            related.setdefault((use.site.file, self._numbers(use)[0]), use.statement)
        for rank, ((_, line), statement) in enumerate([*related.items()][:MOST_LINES]):
            yield Lead(rank * NEXT_RELATED, self._execution, statement, line)
        for other in extra:
            yield Lead(EFFECT, other._execution, other.use.statement, other._numbers(other.use)[0])
        yield from self._far_leads.find()

    def moment_of(self, statement: Statement) -> CodeMoment | None:
        """Return when a statement on the way to the step ran."""
        return self._execution.moment_of(statement, self.step.place)

    def _lines_that_fit(self, extra: tuple["Origin", ...]) -> list[tuple[tuple[int, int], SourceLine]]:
        """Return the lines of the most telling statements, each with its rank. A statement fits whole or not at all."""
        marked, blamed = (self, self.marked), (self, self.use)
        related = [(self, use) for use in self._related()]
        effects = [(other, use) for other in extra for use in (other._path[0], other.use)]
        shown: dict[tuple[str, int], tuple[tuple[int, int], SourceLine]] = {}
        for origin, use in (marked, blamed, *effects, *related):
            when = self._pass.when(origin._execution.life, use.statement)
            lines = [replace(line, when=when) if line.function else line for line in origin._lines(use)]
            new = {(line.file, line.line): (origin._order(use, extra), line) for line in lines}
            if len(shown.keys() | new.keys()) <= MOST_LINES:
                shown = new | shown  # a line keeps the values with which it was first shown
        return [*shown.values()]

    def _order(self, use: ValueUse, extra: tuple["Origin", ...]) -> tuple[int, int]:
        """Callers come before their callees, and the statements at which the step has shown come last."""
        return self in extra, use.statement.depth

    def _numbers(self, use: ValueUse) -> range:
        """Return the numbers of the lines to show for a statement. A long one is cut, unless it is a condition."""
        site = use.site
        if crash_line := dict(self.step.lines).get(use.statement.number, 0):
            return range(crash_line, crash_line + 1)
        if use.line > site.line:  # one field of a literal
            return range(use.line, use.line + 1)
        length = max(site.last_line - site.line + 1, 1)
        if length > LINES_OF_A_STATEMENT:
            length = LINES_OF_A_STATEMENT if site.kind is SiteKind.CONDITION else 1
        return range(site.line, site.line + length)

    def _lines(self, use: ValueUse) -> Iterator[SourceLine]:
        """Yield the source lines of a statement with its values, and the constants of a sleep or a timer."""
        program, site, numbers = self.flow.program, use.site, self._numbers(use)
        values = self._values_text(use)
        for number in numbers:
            yield program.line(site.file, number, site.function, values if number == numbers[0] else "")
        if mentions(_TIMES, site.calls):
            constants = filter(
                None, (program.outline.definition(name, site.file) for name in use.syntax.keys)
            )
            yield from [program.line(file, number, "") for file, number in constants][:2]

    def _values_text(self, use: ValueUse) -> str:
        """Return the values to write beside a statement, spelled as in its language."""
        place, is_go = self.step.place, use.site.file.endswith(".go")
        if isinstance(place, Write) and use.statement is self._path[0].statement:
            return values_text(place.life, use.statement, place)
        if is_go and place.shows(Applied, SnapshotApplied):
            # A goroutine goes on to its next entry before the trace shows that the service has taken this one.
            return ""
        return values_text(place.life, use.statement)


def _in_reading_order(ranked: list[tuple[tuple[int, int], SourceLine]]) -> tuple[SourceLine, ...]:
    """Keep the lines of each function together and in source order, and order the functions by their lowest rank."""
    function_ranks: dict[str, tuple[int, int]] = {}
    for rank, line in ranked:
        function_ranks[line.function] = min(rank, function_ranks.get(line.function, rank))
    lines = (line for _, line in ranked)
    return tuple(
        sorted(lines, key=lambda line: (function_ranks[line.function], line.function, line.file, line.line))
    )
