"""Chooses the lines that are shown, and writes their values beside them."""

import re
from collections.abc import Iterator
from functools import cached_property

from raftkit.explain.watched.breaches import Inputs
from raftkit.explain.watched.finding import Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import Life, Place, TraceMark, Write
from raftkit.explain.watched.lines.execution import Execution, Statement
from raftkit.explain.watched.lines.flow import Flow, ValueUse
from raftkit.explain.watched.lines.omitted import instead_of
from raftkit.explain.watched.lines.taken import Trail, path_to_origin
from raftkit.explain.watched.log import Entries
from raftkit.explain.watched.program import LONGEST_LINE, mentions
from raftkit.explain.watched.records import SiteKind
from raftkit.explain.watched.variables import Field
from raftkit.model import Code, CodeBasis, SourceLine
from raftkit.trace import Applied, SnapshotApplied
from raftkit.trace.messages import key_of

MOST_LINES = 7
"""With the cause and the list of defects, more do not fit on a screen of 24 lines."""
RECENT = 30
"""Statements before a step that count as its way: a handler, or one round of a loop."""
LINES_OF_A_STATEMENT = 3
MOST_VALUES = 4
_GO = {"True": "true", "False": "false", "None": "nil"}
_BASES = {Flaw.CRASH: CodeBasis.CRASH, Flaw.WAIT: CodeBasis.WAIT}
_TIMES = "^(sleep|wait|after|reset|newtimer|newticker)$|uniform|randint|intn"
"""Calls whose constants are shown, too: ``time.Sleep(heartbeat)`` says nothing without the value of ``heartbeat``."""


def origin_of(history: History, step: Taken | Omitted, inputs: Inputs = ()) -> "Origin | None":
    """Return the statement to blame for a step, or else its place. ``inputs`` are what its rule decides by."""
    execution = Execution(history.recording, step.place.life)
    taken = step if isinstance(step, Taken) else instead_of(history, execution, step)
    if taken is None:
        return None
    names = _names(history, step.place, inputs)
    flow = Flow(history.program, execution, taken.place, has_ended=taken.flaw not in (Flaw.CRASH, Flaw.WAIT))
    variables = (taken.place.variable,) if isinstance(taken.place, Write) else getattr(step, "variables", ())
    trail = path_to_origin(flow, taken, names, history.name(variables[0]) if variables else "")
    is_applied = isinstance(getattr(taken.place, "event", None), Applied)
    if len(trail.path) == 1 and taken.value and is_applied:
        # Another thread has built the message, and has handed it over in a queue.
        for each in execution.recent(taken.place, None):
            if any(
                not part.is_local
                and mentions(str(taken.value), [part.name])
                and mentions("command", [p.name for p in each.site.assigns])
                for part in each.site.assigns
            ):
                flow = Flow(history.program, execution, execution.place_of(each), has_ended=False)
                trail = path_to_origin(flow, taken, names, "")
                break
    if taken.flaw is Flaw.DROPPED and any(each.statement.thread != taken.place.thread for each in trail.path):
        # Each message that another thread has built may have its right index, and the sender may have skipped one.
        flow = Flow(history.program, execution, taken.place)
        trail = Trail(flow.stack[:1], is_proved=False)
    return Origin(flow, execution, taken, trail, names) if trail.path else None


def _names(history: History, place: Place, inputs: Inputs) -> set[str]:
    """What the source calls these variables, and these fields of the message that the thread of a place handles."""
    got = place.life.last_received(place)
    call = got and got.call
    message = call and (call.reply_fields if got and got.answered else call.request.args)
    variables = {
        history.name(each) for each in inputs if isinstance(each, Field) and each in history.layout.paths
    }
    keys = (key_of(message, each) for each in inputs if not isinstance(each, Field))
    return variables | {key for key in keys if type(key) is str}


class Origin:
    """The statement to blame, and how it led to the step."""

    def __init__(self, flow: Flow, execution: Execution, step: Taken, trail: Trail, inputs: set[str]) -> None:
        self._flow, self._execution, self._path, self._inputs = flow, execution, trail.path, inputs
        self.step, self.use = step, trail.path[-1]
        self.basis = _BASES.get(step.flaw, CodeBasis.RULE if trail.is_proved else CodeBasis.PATH)

    def _asked(self) -> list[ValueUse]:
        """The statement; and for a ``panic`` or a ``raise``, which reads nothing itself, the condition around it."""
        is_assertion = self.step.flaw is Flaw.CRASH and re.match(
            r"\s*(panic|raise|log\.(Fatal|Panic)\w*)\b", self.use.text
        )
        return [self.use, *self._flow.conditions(self.use)[: bool(is_assertion)]]

    @property
    def built_in(self) -> str:
        """The function that has put the step's value into its message."""
        return self._path[:2][-1].site.function

    @property
    def tested(self) -> set[int]:
        """The step, and the nearest condition that has let it run."""
        return {each.statement.number for each in (*self._path, *self._flow.tests(self._path[0])[:1])}

    @cached_property
    def inputs(self) -> set[str]:
        """The names of all fields and variables that its value depends on."""
        uses = [
            each
            for use in self._asked()
            for each in (use, *(source for _, source in self._flow.sources(use)))
        ]
        return {name for each in uses for name in each.reads}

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
        uses = [*(each for _, each in self._flow.sources(self.use)), *self._flow.callers(self.use)]
        return [*dict.fromkeys(each.site.function for each in uses)]

    @property
    def called(self) -> list[str]:
        """The functions that its value has come from; if no line is proved, also those that its thread has called."""
        program, uses = self._flow.program, [self.use, *(each for _, each in self._flow.sources(self.use))]
        sites = [each.site for each in uses]
        if self.basis is not CodeBasis.RULE:
            sites += [each.site for each in self._flow.earlier[:RECENT]]
            sites += [program.sites[number] for number in self.step.also]
        return [
            *dict.fromkeys(name for site in sites if not program.only_prints(site) for name in site.calls)
        ]

    def _related(self) -> Iterator[ValueUse]:
        """Yield the statements to show, the most telling first."""
        flow, use, step = self._flow, self.use, self.step
        program = flow.program
        is_crash = step.flaw is Flaw.CRASH
        is_call = isinstance(step.place, TraceMark) and step.place.sent is not None and len(self._path) > 1
        yield from (use, *self._path[is_call:2], *reversed(self._path[is_call:]))
        yield from (flow.use(self._execution.unrecorded(number, step.place), 0) for number in step.also)
        yield (use := self._asked()[-1])
        if self.basis is CodeBasis.PATH:
            yield from self._taken_path()
        for steps, each in flow.sources(use, with_slots=is_crash):
            is_getter = each.site.kind is SiteKind.RETURN and not program.is_decided(each.site)
            is_the_value = steps == 1 and len(use.reads) == 1
            if (
                (is_the_value or not is_getter)
                and steps <= (4 if is_crash else 2)
                and not self._is_routine(each)
            ):
                yield each
        yield from self._tests(use)[:2]
        for test in self._tests(use)[: step.flaw is Flaw.RESULT]:
            yield from self._helpers_of(test)
        caller = flow.caller(use)
        if caller and caller.statement.thread == use.statement.thread:
            yield from (caller, *self._tests(caller)[:1])

    def _taken_path(self) -> Iterator[ValueUse]:
        """Yield the calls that led to the statement, each with its nearest condition; then the other conditions."""
        callers = self._flow.callers(self.use)
        tests = [self._tests(each) for each in callers]
        for at, (caller, own) in enumerate(zip(callers, tests, strict=True)):
            if at < 2 or not any(tests[:at]):
                yield from (caller, *own[: 1 if at else 2])
        for test in [each for own in tests for each in own][:1]:
            yield from self._helpers_of(test)
        for caller in (each for each in callers if each.statement.thread == self.use.statement.thread):
            yield from (each for each in self._flow.branches(caller) if not self._is_routine(each))

    def _helpers_of(self, test: ValueUse) -> Iterator[ValueUse]:
        """Yield the statements that have given a condition its answer, in the functions that it calls."""
        return (each for _, each in self._flow.sources(test) if each.site.function in test.site.calls)

    def _tests(self, use: ValueUse) -> list[ValueUse]:
        """The conditions that have let a statement run: first those that read the rule's inputs, then the nearest."""
        tests = [
            each
            for each in (*self._flow.conditions(use), *self._flow.guards(use))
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
        shown: dict[tuple[str, int], tuple[tuple[int, int], SourceLine]] = {}
        related = [(self, each) for each in self._related()]
        related[1:1] = [(other, each) for other in extra for each in (other._path[0], other.use)]
        for origin, use in related:
            new = {(line.file, line.line): line for line in origin._lines(use)}
            if len(shown.keys() | new.keys()) <= MOST_LINES:
                shown = {key: (origin._order(use, extra), line) for key, line in new.items()} | shown
        began: dict[str, tuple[int, int]] = {}
        for order, line in shown.values():
            began[line.function] = min(order, began.get(line.function, order))
        lines = sorted(
            (line for _, line in shown.values()),
            key=lambda e: (began[e.function], e.function, e.file, e.line),
        )
        site = self.use.site
        return Code(
            file=site.file,
            line=self._numbers(self.use)[0],
            function=site.function,
            lines=tuple(lines),
            basis=self.basis,
            headline=headline,
        )

    def _order(self, use: ValueUse, extra: tuple["Origin", ...]) -> tuple[int, int]:
        """Callers come before their callees, and the statements at which the step has shown come last."""
        return self in extra, use.statement.depth

    def _numbers(self, use: ValueUse) -> range:
        site = use.site
        if line := dict(self.step.lines).get(use.statement.number, 0):
            return range(line, line + 1)
        if use.line > site.line:
            return range(use.line, use.line + 1)
        is_whole = site.last_line - site.line < LINES_OF_A_STATEMENT or site.kind is SiteKind.CONDITION
        return range(
            site.line, min(site.last_line if is_whole else 0, site.line + LINES_OF_A_STATEMENT - 1) + 1
        ) or (range(site.line, site.line + 1))

    def _lines(self, use: ValueUse) -> Iterator[SourceLine]:
        program, site, numbers = self._flow.program, use.site, self._numbers(use)
        place = self.step.place
        is_sent_on = site.file.endswith(".go") and isinstance(
            getattr(place, "event", None), Applied | SnapshotApplied
        )
        # A goroutine goes on to its next entry before the trace shows that the service has taken this one.
        values = "" if is_sent_on else _values(place.life, use.statement)
        if isinstance(place, Write) and use.statement is self._path[0].statement:
            values = _change(place)  # its statement may write several fields
        if site.file.endswith(".go"):
            values = re.sub(r"\b(True|False|None)\b", lambda word: _GO[word[0]], values)
        for number in numbers:
            yield program.line(site.file, number, site.function, values if number == numbers[0] else "")
        if mentions(_TIMES, site.calls):
            constants = filter(
                None, (program.definition(name, site.file) for name in re.findall(r"\w+", use.text))
            )
            yield from [program.line(file, number, "") for file, number in constants][:2]


def _values(life: Life, statement: Statement) -> str:
    """What a statement wrote; or else its outcome, and what it compared or computed."""
    for variable in Field:
        write = life.last_write(variable, statement.position)
        if (
            write
            and write.stack[:1] == (statement.number,)
            and (write.thread, write.at_ns) == (statement.thread, statement.at_ns)
        ):
            return _change(write)
    if (ran := statement.ran) is None:
        return ""
    telling = [
        (text, value)
        for text, value in ran.values
        if not (text.isupper() or text.lower() == str(value).lower())
    ]
    values = ", ".join(
        f"{text} = {value}" if text != "return" else f"→ {value}" for text, value in telling[:MOST_VALUES]
    )
    return ": ".join(filter(None, ("" if ran.outcome is None else str(ran.outcome), values)))[:LONGEST_LINE]


def _change(write: Write) -> str:
    old, new, first_id = write.old, write.new, write.life.first_id
    if first_id and write.variable is Field.VOTE:
        old, new = old + first_id, new + first_id
    if isinstance(new, Entries):
        counts = [len(each) if isinstance(each, Entries) else 0 for each in (old, new)]
        return f"length {counts[0]} → {counts[1]}"
    if isinstance(new, dict):
        changed = [peer for peer in new if write.concerns(peer)]
        if len(changed) == 1 and changed[0] in (old or {}):
            return f"[{changed[0] + first_id}]: {old[changed[0]]} → {new[changed[0]]}"
        return f"→ {list(new.values())}"[:LONGEST_LINE]
    return f"{old} → {new}"
