"""Finds the line to blame for a step that was taken: the one that made its value, or that decided for it."""

import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.explain.watched.finding import Flaw, Taken
from raftkit.explain.watched.life import Place, Write
from raftkit.explain.watched.lines import reasons
from raftkit.explain.watched.lines.flow import CALLERS, FARTHEST, Flow, ValueUse, variables_of
from raftkit.explain.watched.program import mentions, split_at_commas
from raftkit.explain.watched.records import SiteKind
from raftkit.explain.watched.variables import Field
from raftkit.trace import RpcSent
from raftkit.trace.messages import normalize_name

TALLY_BEFORE = 4
"""Statements from ``votes++`` to the test of the majority, with a print or an unlock between them."""
HELPER_STATEMENTS = 12
"""A function of up to so many statements, such as ``becomeFollower``, may act for its caller; a role's loop not."""
SHORT_NAME = 3
"""A name of up to so many letters, such as ``n`` or ``idx``, has no meaning of its own."""
_COMPUTES = re.compile(r"\w\)?\s*[-+]\s*\w|\.\w+\.\w")
"""A value that a helper makes itself, such as ``index + 1`` or ``rf.log.base``."""
_PASSED_ON = re.compile(
    r"\s*(return|[\w, ]+:?=)\s+(await\s+)?([\w.]+\.|super\(\)\.)?(?P<name>\w+)(\(.*\))?\s*"
)
"""``return self._confirm(round)``, ``index = rf.read()``, ``return index``."""


class Trail(NamedTuple):
    """The statements from a step back to the one to blame. If none is proved, the last is only the place to show."""

    path: list[ValueUse]
    is_proved: bool = True


def path_to_origin(flow: Flow, step: Taken, inputs: Collection[str], written: str) -> Trail:
    """``inputs`` are the names of what the rule decides by, and ``written`` is the field that the step writes."""
    path = flow.stack[:1]
    if not path or step.flaw in (Flaw.EXACT, Flaw.CRASH, Flaw.WAIT):
        return Trail(path)
    if step.flaw is Flaw.UNKNOWN:
        return Trail(path if type(step.place) is Place else _told_by(flow, step), False)
    if step.flaw is Flaw.RESULT:
        way = [
            *_returns(flow, path[0])
        ]  # a helper that refuses has decided; one that computes an index has not
        return Trail([*path, *way] if way and not variables_of(way[-1], "") else path)
    if step.flaw is Flaw.DROPPED and (rival := _rival(flow, path[0])):
        return Trail([*path, rival])
    around = [test for use in flow.stack[:CALLERS] for test in flow.conditions(use)[:1]]
    if step.flaw in (Flaw.VALUE, Flaw.DECISION) and (miscount := _miscount(flow, around, step.count)):
        return Trail([*path, *miscount])
    if part := _part(flow, step, written):
        is_yes_or_no = step.flaw in (Flaw.DECISION, Flaw.REFUSAL)
        path += [part] if is_yes_or_no else [part, *_copies(flow, part, written, step.value)]
    last = path[-1]
    if step.flaw is Flaw.REFUSAL:
        way = reasons.of_refusal(flow, path[0], last if part else None, step.passed)
        return Trail([*path, *way, *_miscount(flow, [last, *way], step.count)], bool(part or way))
    is_computed = part and variables_of(last, written) and last.site.kind is not SiteKind.CONDITION
    if step.flaw is not Flaw.DECISION and (is_computed or not (part and _is_choice(last))):
        return Trail(path if part else _told_by(flow, step))
    start = last if part and last.site.kind is not SiteKind.CONDITION else path[0]
    tests = [start] * bool(is_computed) + flow.tests(start)
    way = reasons.by_inputs(flow, tests, inputs) or _tally(flow, tests, step.count)
    return Trail([*path, *way]) if way else Trail(path if part else _told_by(flow, step), False)


def _tally(flow: Flow, tests: list[ValueUse], count: int | None) -> list[ValueUse]:
    """The nearest test, if it has read a tally that the thread has just raised, and that is not known to be wrong."""
    for test in tests[:1] if count is not None else ():
        raised = (
            each
            for each in flow.earlier[test.at : test.at + TALLY_BEFORE]
            if any(part.name in test.reads and part.name in each.site.reads for part in each.site.assigns)
        )
        if (last := next(raised, None)) and all(value == count for _, value in last.values[-1:]):
            return [test]
    return []


def _told_by(flow: Flow, step: Taken) -> list[ValueUse]:
    """The step's statement, and its callers as long as each only does what the next has decided."""
    path = flow.stack[:1]
    for caller in flow.stack[1:]:
        is_helper = len(flow.program.functions[path[-1].site.function]) <= HELPER_STATEMENTS
        if not (is_helper and _is_told(flow, path[-1], step)):
            break
        path.append(caller)
    return path


def _returns(flow: Flow, use: ValueUse) -> Iterator[ValueUse]:
    """Yield the statements that a returned value has passed unchanged, up to the ``return`` that has made it."""
    for _ in range(FARTHEST):
        found = _PASSED_ON.fullmatch(use.text)
        if (source := found and flow.source(use, found["name"])) is None:
            return
        yield (use := source)


def _part(flow: Flow, step: Taken, written: str) -> ValueUse | None:
    """The expression that has given the step its value."""
    first = flow.stack[0]
    if isinstance(step.value, int):
        results = split_at_commas(first.text.strip().removeprefix("return").strip(" ()"))
        is_readable = first.site.kind is SiteKind.RETURN and len(results) > max(step.value, 1)
        return flow.expression(first, results[step.value]) if is_readable else None
    if step.flaw is Flaw.VALUE and not step.value:
        return next(
            (flow.use(first.statement, first.at, p) for p in first.site.assigns if p.name == written), None
        )
    statements = [
        *((use.statement, use.at) for use in flow.stack),
        *zip(flow.earlier, range(1, 1 << 30), strict=False),
    ]
    is_request = type(getattr(step.place, "event", None)) is RpcSent
    for each, at in statements if step.value else ():
        if is_request and mentions("reply|resp", [part.name for part in each.site.assigns if part.is_local]):
            continue  # Go's empty reply is made before the call, and has a term, too
        for part in each.site.assigns:
            if not part.is_local and mentions(step.value, [part.name]):
                return flow.use(each, at, part)
    return None


def _copies(flow: Flow, use: ValueUse, written: str, field: str | int = "") -> Iterator[ValueUse]:
    """Yield the statements through which a value has come unchanged, up to the one that has computed it.

    A message's field that gets a variable of another meaning, as in ``LeaderCommit: last``, is wrong by that choice.
    """
    names = variables_of(use, written)
    if isinstance(field, str) and field and len(names) == 1 and len(names[0]) > SHORT_NAME:
        fields = (normalize_name(part.name) for part in use.site.assigns if mentions(field, [part.name]))
        words = re.findall("[a-z]+", re.sub("([A-Z])", r" \1", names[0]).lower())
        if not any(word[:SHORT_NAME] in each for each in fields for word in words):
            return
    if (
        names == [written]
        and (loop := next(iter(flow.conditions(use)), None))
        and re.match(r"\s*(for|while)\b", loop.text)
    ):
        # A field that counts up in a loop gets its value from the loop's bound.
        bounds = [
            each
            for name in variables_of(loop, written)
            if name not in loop.site.calls and (each := flow.source(loop, name))
        ]
        if len(bounds) == 1:
            yield from (loop, use := bounds[0])
    for _ in range(FARTHEST):
        names = variables_of(use, written)
        if len(names) != 1 or names[0] in use.site.calls:
            return
        name = re.escape(names[0])
        is_changed = re.search(rf"[-+*/%]\s*\b{name}\b|\b{name}\s*[-+*/%\[.]", use.text)
        if is_changed or (source := flow.source(use, names[0])) is None:
            return
        yield (use := source)


def _is_choice(use: ValueUse) -> bool:
    """Whether a constant or a loop's variable is right in general, so that a condition has wrongly chosen it."""
    return use.site.kind is SiteKind.CONDITION or bool(
        re.search(r"\b(true|false)\b", use.text, re.IGNORECASE)
    )


def _miscount(flow: Flow, tests: list[ValueUse], count: int | None) -> list[ValueUse]:
    """The way to the statement that has made a counter wrong: its first value, or the condition of its increment."""
    sites = flow.program.sites
    for use in tests if count is not None else ():
        for name in use.reads:
            numbers = flow.program.assigning(use.site.function, name)
            raises = {
                n for n in numbers for part in sites[n].assigns if part.name == name and name in part.reads
            }
            last, first = flow.source(use, name), flow.last_run(use, numbers - raises)
            if not (raises and last and first) or dict(last.statement.values).get(name) in (None, count):
                continue
            if dict(first.statement.values).get(name) not in (0, 1):  # a server counts itself once at most
                return [first]
            test = flow.last_run(use, {sites[number].parent for number in raises})
            return [last, *flow.conditions(last)[:1]] if last.statement.number in raises else [test or first]
    return []


def _rival(flow: Flow, send: ValueUse) -> ValueUse | None:
    """The other case of the same ``select`` that was taken last, such as a timeout."""
    rivals = flow.program.other_cases(send.statement.number)
    taken = (flow.use(each, at) for at, each in enumerate(flow.earlier, 1) if each.number in rivals)
    return next((replace(each, reads=()) for each in taken), None)


def _is_told(flow: Flow, use: ValueUse, step: Taken) -> bool:
    """Whether a statement only does what its caller has decided."""
    if use.site.kind is SiteKind.CONDITION or flow.program.is_decided(use.site):
        return False
    is_of_log = isinstance(step.place, Write) and step.place.variable is Field.LOG
    return is_of_log or not _COMPUTES.search(use.text.partition("=")[2])
