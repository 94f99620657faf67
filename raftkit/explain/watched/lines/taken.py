"""Finds the line to blame for a step that was taken: the one that made its value, or that decided for it."""

import re
from collections.abc import Iterator
from dataclasses import replace

from raftkit.explain.watched.finding import Flaw, Taken
from raftkit.explain.watched.life import Write
from raftkit.explain.watched.lines.flow import FARTHEST, Flow, ValueUse
from raftkit.explain.watched.program import mentions, split_at_commas
from raftkit.explain.watched.records import SiteKind
from raftkit.explain.watched.variables import Field
from raftkit.trace.messages import normalize_name

CALLERS = 3
"""How far up a decision is looked for. A role is set two calls below it: ``becomeLeader``, then ``setRole``."""
SHORT_NAME = 3
"""A name of up to so many letters, such as ``n`` or ``idx``, has no meaning of its own."""
_COMPUTES = re.compile(r"\w\)?\s*[-+]\s*\w|\.\w+\.\w")
"""A value that a helper makes itself, such as ``index + 1`` or ``rf.log.base``."""
_NO_VALUES = frozenset({"true", "false", "nil", "int", "int32", "int64", "append", "list"})
"""Constants and conversions, which recorders list among the names that an expression reads."""


def path_to_origin(flow: Flow, step: Taken, about: str, written: str) -> list[ValueUse]:
    """Return the statements from a step back to the one to blame. ``written`` is the field that the step writes."""
    path = flow.stack[:1]
    if not path or step.flaw in (Flaw.EXACT, Flaw.CRASH):
        return path
    if step.flaw is Flaw.DROPPED and (rival := _rival(flow, path[0])):
        return [*path, rival]
    around = [test for use in flow.stack[:CALLERS] for test in flow.conditions(use)[:1]]
    if step.flaw is Flaw.VALUE and (miscount := _miscount(flow, around, step.count)):
        return [*path, *miscount]
    if part := _part(flow, step, written):
        path += [part] if step.flaw is Flaw.DECISION else [part, *_copies(flow, part, written, step.value)]
        is_chosen = not _variables(path[-1], written) or path[-1].site.kind is SiteKind.CONDITION
        if _is_flag(path[-1]) and not is_chosen:
            return [*path, *reasons_of(flow, path[-1], about)]
        if step.flaw is not Flaw.DECISION and not (is_chosen and _is_choice(path[-1])):
            return path
    elif step.flaw is not Flaw.DECISION and (test := _own_test(flow, step)):
        tests = [*path, test, *reasons_of(flow, test, about, step.passed)]
        return [*tests, *_miscount(flow, tests, step.count)]
    start = path[-1] if part and path[-1].site.kind is not SiteKind.CONDITION else path[0]
    if (part or step.flaw is Flaw.DECISION) and (decision := _decision(flow, start, about)):
        return [*path, *decision, *_miscount(flow, decision, step.count)]
    if not part:
        for caller in flow.stack[1:]:
            if not _is_told(flow, path[-1], step):
                break
            path.append(caller)
    return path


def _own_test(flow: Flow, step: Taken) -> ValueUse | None:
    """The condition that is the step itself, or under which a handler has returned a refusal that it never wrote."""
    first = flow.stack[0]
    if first.site.kind is SiteKind.CONDITION:
        return first
    is_refusal = isinstance(step.value, str) and mentions(step.value, ["success", "granted"])
    return next(iter(flow.conditions(first)), None) if is_refusal else None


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
    for each, at in statements if step.value else ():
        for part in each.site.assigns:
            if not part.is_local and mentions(step.value, [part.name]):
                return flow.use(each, at, part)
    return None


def _variables(use: ValueUse, written: str) -> list[str]:
    """What an expression takes its value from. ``max(match[peer], index)`` takes it from ``index``."""
    ignored = {*_NO_VALUES, *re.findall(r"\[(\w+)\]", use.text), *re.findall(r"(?<![.\w])(\w+)\.", use.text)}
    ignored |= {written, "max"} if written and "max(" in use.text else set()
    return [name for name in use.reads if name not in ignored and not (name.isupper() and len(name) > 1)]


def _copies(flow: Flow, use: ValueUse, written: str, field: str | int = "") -> Iterator[ValueUse]:
    """Yield the statements through which a value has come unchanged, up to the one that has computed it.

    A message's field that gets a variable of another meaning, as in ``LeaderCommit: last``, is wrong by that choice.
    """
    names = _variables(use, written)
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
            for name in _variables(loop, written)
            if name not in loop.site.calls and (each := flow.source(loop, name))
        ]
        if len(bounds) == 1:
            yield from (loop, use := bounds[0])
    for _ in range(FARTHEST):
        names = _variables(use, written)
        if len(names) != 1 or names[0] in use.site.calls:
            return
        name = re.escape(names[0])
        is_changed = re.search(rf"[-+*/%]\s*\b{name}\b|\b{name}\s*[-+*/%\[.]", use.text)
        if is_changed or (source := flow.source(use, names[0])) is None:
            return
        yield (use := source)


def _is_flag(use: ValueUse) -> bool:
    """Whether a statement computes or returns true or false."""
    names = {"return", *(part.name for part in use.site.assigns)}
    return any(
        type(value) is bool and text.rpartition(".")[2] in names for text, value in use.statement.values
    )


def _is_choice(use: ValueUse) -> bool:
    """Whether a constant or a loop's variable is right in general, so that a condition has wrongly chosen it."""
    return use.site.kind is SiteKind.CONDITION or bool(
        re.search(r"\b(true|false)\b", use.text, re.IGNORECASE)
    )


def _decision(flow: Flow, use: ValueUse, about: str) -> list[ValueUse]:
    """The way to the nearest condition on the topic that has let a statement run; empty if there is none."""
    callers: list[ValueUse] = []
    for _ in range(CALLERS + 1):
        for condition in (*flow.conditions(use), *flow.guards(use)):
            reasons = reasons_of(flow, condition, about)
            if reasons or flow.program.is_about(condition.site, about):
                return [*callers, condition, *reasons]
        if (caller := flow.caller(use)) is None:
            break
        callers.append(use := caller)
    return []


def reasons_of(
    flow: Flow, use: ValueUse, about: str, passed: tuple[int, ...] = (), depth: int = CALLERS
) -> list[ValueUse]:
    """Return the way from a test to the flag or the function that has decided it, as long as that is on the topic.

    ``passed`` are statements that the test has kept from running. If they would have used a number that it compares,
    as in ``if n > commit: commit = n``, then that number is wrong, and the test is not.
    """
    used = {name for number in passed for name in flow.program.sites[number].reads}
    for text, value in use.statement.values[-2:]:  # the operands of the comparison that has decided
        number = flow.source(use, text) if text in used and type(value) is int else None
        if number and number.site.kind is not SiteKind.CONDITION:
            return [number, *_copies(flow, number, "")]
    flags = {name: each for name in use.reads if (each := flow.source(use, name)) and _is_flag(each)}
    last = next(
        (text for text, value in use.statement.values[::-1] if value is False and text in flags), None
    )
    for name, flag in sorted(flags.items(), key=lambda each: each[0] != last) if depth else ():
        if not _variables(flag, ""):  # `return true`, or `ok = true`
            near = [*flow.conditions(flag), *flow.guards(flag)][:1]
            if mentions(about, [name]) or (near and flow.program.is_about(near[0].site, about + "|term")):
                return [flag, *near]
        elif (deeper := reasons_of(flow, flag, about, depth=depth - 1)) or name == last:
            return [flag, *deeper]
        elif flow.program.is_about(flag.site, about) or (name in use.site.calls and mentions(about, [name])):
            return [flag]
    return []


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
