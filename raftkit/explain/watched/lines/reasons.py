"""Finds the condition that has decided a step, by what the conditions have read and by what came of them.

Repeating the run with one evaluation inverted (predicate switching) cannot replace this. Inverting a correct guard
removes the wrong step, too: of 17 planted bugs, it singled out a condition in six, and the planted one in one.
"""

from collections.abc import Collection, Iterator, Sequence

from raftkit.explain.watched.lines.flow import CALLERS, Flow, ValueUse, variables_of
from raftkit.explain.watched.program import mentions
from raftkit.explain.watched.records import SiteKind


def is_flag(use: ValueUse) -> bool:
    """Whether a statement computes or returns true or false."""
    names = {"return", *(part.name for part in use.site.assigns)}
    return any(
        type(value) is bool and text.rpartition(".")[2] in names for text, value in use.statement.values
    )


def _flags(flow: Flow, use: ValueUse) -> dict[str, ValueUse]:
    return {name: each for name in use.reads if (each := flow.source(use, name)) and is_flag(each)}


def by_inputs(flow: Flow, tests: Sequence[ValueUse], inputs: Collection[str]) -> list[ValueUse]:
    """Return the way to the only expression that has let a step run and depends on the rule's inputs; else nothing.

    Every test on the way to a wrong yes could have prevented it. But the rule asks for a decision by certain values,
    so the one test that has seen them has made it. With none, a test is missing; with several, any may be wrong.
    """
    ways = {
        way[-1].statement.number: way
        for test in reversed(tests)
        for way in _ways(flow, test, CALLERS)
        if _depends(flow, way[-1], inputs)
    }
    return next(iter(ways.values())) if len(ways) == 1 else []


def _ways(flow: Flow, use: ValueUse, depth: int) -> Iterator[list[ValueUse]]:
    """Yield a test, and the way to each expression that has given one of its flags its value."""
    yield [use]
    for flag in _flags(flow, use).values() if depth else ():
        is_constant = not variables_of(flag, "")
        # A guard whose own branch gives the same answer could not have prevented it.
        alike = {
            site.parent for site in flow.program.sites if flow.program.text(site).strip() == flag.text.strip()
        }
        guards = [each for each in flow.guards(flag) if each.statement.number not in alike]
        for each in [*flow.conditions(flag), *guards] if is_constant else [flag]:
            yield from ([use, *[flag] * is_constant, *way] for way in _ways(flow, each, depth - 1))


def _depends(flow: Flow, use: ValueUse, inputs: Collection[str]) -> bool:
    """Whether an expression reads one of the inputs, or a number that was computed or counted from one."""
    flags = _flags(flow, use)
    own = flow.expression(use, use.text, [name for name in use.reads if name not in flags])
    sources = [each for _, each in flow.sources(own)]
    counting = [
        test for each in sources if {*each.reads} & {*use.reads} for test in flow.conditions(each)[:1]
    ]  # `count++` reads count, and its condition reads matchIndex
    return any(name in inputs for each in (own, *sources, *counting) for name in each.reads)


def of_refusal(flow: Flow, last: ValueUse, answer: ValueUse | None, passed: Sequence[int]) -> list[ValueUse]:
    """Return the way to the expression that has chosen a no, or has kept a statement from running.

    Args:
        last: The last statement of the handler, or the condition that went the other way.
        answer: The statement that has given the answer its value.
        passed: Statements that a condition has kept from running.
    """
    if answer and variables_of(answer, ""):
        return _decided(flow, answer, passed, CALLERS)
    chosen = [] if answer is None else flow.conditions(answer)[:1]
    ended = [last] if last.site.kind is SiteKind.CONDITION else flow.conditions(last)[:1]
    tests = chosen or ended or ([] if answer is None else _skipping(flow, last, answer))
    return [*tests, *_decided(flow, tests[0], passed, CALLERS)] if tests else []


def _decided(flow: Flow, use: ValueUse, passed: Sequence[int], depth: int) -> list[ValueUse]:
    """The way into the operand that was evaluated last: after it, ``and`` and ``or`` knew their result.

    If the statements that a test has kept from running would have used a number that it compares, as in
    ``if n > commit: commit = n``, then that number is wrong, and the test is not. But a number that would have
    raised the commit index or a match index was good enough, so there the test has decided.
    """
    used = {name for number in passed for name in flow.program.sites[number].reads}
    values = [each for each in use.statement.values if each[0] != "return"]
    kept = {part.name for number in passed for part in flow.program.sites[number].assigns}
    rising = [name for name in kept if mentions("commit|match", [name])]
    held = [
        value for text, value in values[-2:] if type(value) is int and any(f".{n}" in text for n in rising)
    ]
    for text, value in values[-2:]:
        if held and type(value) is int and value > max(held):
            continue
        number = flow.source(use, text) if text in used and type(value) is int else None
        if number and number.site.kind is not SiteKind.CONDITION:
            return [number]
    flags = _flags(flow, use)
    assigned = {part.name for part in use.site.assigns}
    operands = [text for text, _ in values if text.rpartition(".")[2] not in assigned] or [use.text]
    flag = next((each for name, each in flags.items() if name in operands[-1]), None)
    if flag is None or not depth:
        return []
    if variables_of(flag, ""):
        return [flag, *_decided(flow, flag, (), depth - 1)]
    around = {each.statement.number for each in flow.conditions(use)}
    tests = [each for each in flow.conditions(flag)[:1] if each.statement.number not in around]
    tests = tests or _skipping(flow, use, flag) or flow.guards(flag)[: flag.site.kind is SiteKind.RETURN]
    return [flag, *tests, *(each for test in tests for each in _decided(flow, test, (), depth - 1))]


def _skipping(flow: Flow, use: ValueUse, constant: ValueUse) -> list[ValueUse]:
    """The last condition around another assignment to what has kept its first value, as after ``ok = false``."""
    program, names = flow.program, {part.name for part in constant.site.assigns}
    others = (
        number
        for number in program.functions[constant.site.function]
        if number != constant.statement.number
        and names & {part.name for part in program.sites[number].assigns}
    )
    test = flow.last_run(
        use, {condition for number in others for condition, _ in program.conditions_of(number)}
    )
    return [test] if test else []
