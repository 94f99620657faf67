"""Finds the condition that has decided a step, by what the conditions have read and by what came of them.

Repeating the run with one evaluation inverted (predicate switching) cannot replace this. Inverting a correct guard
removes the violation, too: of 17 planted bugs, it singled out a condition in six, and the planted one in one.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import filterfalse

from raftkit.course.syntax_tree import Form, SyntaxNode
from raftkit.explain.instrumented.lines.flow import CALLERS, Flow, ValueUse, variables_of
from raftkit.invariants.recording.program import mentions
from raftkit.invariants.recording.records import Scalar, Site, SiteKind


def is_flag(use: ValueUse) -> bool:
    """Whether a statement computes or returns true or false."""
    return any(
        type(value) is bool and (text == "return" or _is_assigned(use, text))
        for text, value in use.statement.values
    )


def _operand(use: ValueUse, text: str) -> SyntaxNode:
    """Return the part of a statement that a recorded value belongs to; the whole statement if none is found.

    A recorder names a value by its source, and a tree has neither the spaces nor the brackets of that.
    """
    letters = [*filter(str.isalnum, text)]
    fitting = (node for node in use.site.syntax.walk() if [*filter(str.isalnum, str(node))] == letters)
    return next(fitting, use.site.syntax)


def _is_assigned(use: ValueUse, text: str) -> bool:
    """Whether a recorded value is that of a variable or field which its statement assigns."""
    return _operand(use, text).key in {part.name for part in use.site.assigns}


def _flags(flow: Flow, use: ValueUse) -> dict[str, ValueUse]:
    """Return the boolean variables and functions that an expression reads, each with what gave it its value."""
    return {name: source for name in use.reads if (source := flow.source(use, name)) and is_flag(source)}


def _is_result_of_call(flag: ValueUse) -> bool:
    """Whether a flag only says that an RPC got through. The network has decided that, and not the RPC's arguments."""
    return mentions("^call", flag.site.calls)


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
    """Yield a test, and the way to each expression that has given one of its flags its value.

    ``if upToDate`` leads to ``upToDate := a >= b``; or, after ``upToDate = true``, to the tests that let that run.
    """
    yield [use]
    if not depth:
        return
    for flag in filterfalse(_is_result_of_call, _flags(flow, use).values()):
        if variables_of(flag, ""):
            yield from ([use, *way] for way in _ways(flow, flag, depth - 1))
            continue
        for test in _tests_before_constant(flow, flag):
            yield from ([use, flag, *way] for way in _ways(flow, test, depth - 1))


def _tests_before_constant(flow: Flow, constant: ValueUse) -> list[ValueUse]:
    """Return the tests that could have prevented a statement such as ``return true``.

    An earlier ``if ... { return true }`` could not: its own branch gives the same answer.
    """
    source = str(constant.site.syntax)
    same_answer = {site.parent for site in flow.program.sites if str(site.syntax) == source}
    guards = [guard for guard in flow.guards(constant) if guard.statement.number not in same_answer]
    return [*flow.conditions(constant), *guards]


def _depends(flow: Flow, use: ValueUse, inputs: Collection[str]) -> bool:
    """Whether an expression reads one of the inputs, or a number that was computed or counted from one."""
    flags = _flags(flow, use)
    own = flow.expression(use, use.syntax, [name for name in use.reads if name not in flags])
    sources = [each for _, each in flow.sources(own)]
    counting = [
        test for each in sources if {*each.reads} & {*use.reads} for test in flow.conditions(each)[:1]
    ]  # `count++` reads count, and its condition reads matchIndex
    return any(name in inputs for each in (own, *sources, *counting) for name in each.reads)


def of_refusal(flow: Flow, last: ValueUse, answer: ValueUse | None, skipped: Sequence[int]) -> list[ValueUse]:
    """Return the way to the expression that has chosen a no, or has kept a statement from running.

    Args:
        last: The last statement of the handler, or the condition that went the other way.
        answer: The statement that has given the answer its value.
        skipped: Statements that a condition has kept from running.
    """
    if answer and variables_of(answer, ""):  # ``reply.Success = ok`` is a test itself
        return _into_test(flow, answer, skipped, CALLERS)
    around_answer = flow.conditions(answer)[:1] if answer else []
    around_exit = [last] if last.site.kind is SiteKind.CONDITION else flow.conditions(last)[:1]
    tests = around_answer or around_exit or (_skipping(flow, last, answer) if answer else [])
    return [*tests, *_into_test(flow, tests[0], skipped, CALLERS)] if tests else []


def of_unset_answer(flow: Flow, last: ValueUse, field: str) -> list[ValueUse]:
    """Return the way to the condition that has skipped a handler's only ``reply.VoteGranted = true``."""
    sites = (flow.program.sites[number] for number in flow.program.functions[last.site.function])
    setting = [site for site in sites if mentions(field, [part.name for part in site.assigns])]
    test = flow.last_run(last, {setting[0].parent}) if len(setting) == 1 else None
    return [test, *_into_test(flow, test, (), CALLERS)] if test else []


def _into_test(flow: Flow, test: ValueUse, skipped: Sequence[int], depth: int) -> list[ValueUse]:
    """Return the way from a test that said no to the number or flag behind that; nothing if the test is at fault."""
    if (name := flow.program.looped_list(test.site)) and (empty_list := flow.source(test, name)):
        return [empty_list, *guards] if (guards := _skipping(flow, test, empty_list)) else []
    if number := _wrong_number(flow, test, skipped):
        return [number]
    flag = _last_flag(flow, test)
    if flag is None or not depth:
        return []
    if variables_of(flag, ""):
        return [flag, *_into_test(flow, flag, (), depth - 1)]
    chooser = _chooser_of_constant(flow, test, flag)
    return [flag, chooser, *_into_test(flow, chooser, (), depth - 1)] if chooser else [flag]


def _operands(test: ValueUse) -> list[tuple[str, Scalar]]:
    """Return source text and value of what a statement has compared or assigned, in the order of evaluation."""
    return [(text, value) for text, value in test.statement.values if text != "return"]


def _wrong_number(flow: Flow, test: ValueUse, skipped: Sequence[int]) -> ValueUse | None:
    """Return the source of a number that a test has compared last, and that the skipped statements would have used.

    If ``if n > commit: commit = n`` does not commit, then ``n`` is wrong, and the test is not. But a number that would
    have raised the commit index or a match index was good enough, so there the test has decided.
    """
    skipped_sites = [flow.program.sites[number] for number in skipped]
    used = {name for site in skipped_sites for name in site.reads}
    compared = [(_operand(test, text), value) for text, value in _operands(test)[-2:] if type(value) is int]
    present = _present_index(skipped_sites, compared)
    for operand, value in compared:
        was_good_enough = present is not None and value > present
        is_used_variable = operand.form is Form.VARIABLE and operand.key in used
        source = flow.source(test, operand.key) if is_used_variable and not was_good_enough else None
        if source and source.site.kind is not SiteKind.CONDITION:
            return source
    return None


def _present_index(skipped: list[Site], compared: list[tuple[SyntaxNode, int]]) -> int | None:
    """Return the commit index or match index that the skipped statements would raise, if the test has compared it."""
    indexes = {
        part.name for site in skipped for part in site.assigns if mentions("commit|match", [part.name])
    }
    return max((value for operand, value in compared if not indexes.isdisjoint(operand.keys)), default=None)


def _last_flag(flow: Flow, test: ValueUse) -> ValueUse | None:
    """Return the source of the flag that a test has evaluated last: after it, ``and`` and ``or`` knew their result."""
    if _needed_all_operands(test):
        return None
    operands = [text for text, _ in _operands(test) if not _is_assigned(test, text)]
    last_operand = _operand(test, operands[-1]) if operands else test.syntax
    return next((source for name, source in _flags(flow, test).items() if name in last_operand.keys), None)


def _needed_all_operands(test: ValueUse) -> bool:
    """Whether no operand has decided a test by itself: ``idle && !killed()`` was true, or ``a || b`` was false."""
    outcome = test.statement.ran.outcome if test.statement.ran else None
    operators = test.syntax.all(Form.OPERATOR)
    joints = {node.name for node in operators} & {"&&", "and", "||", "or"}
    negates_a_part = any(node.name in ("!", "not") and node.first.form is Form.OPERATOR for node in operators)
    if outcome is None or not joints or negates_a_part:
        return False
    return joints <= ({"&&", "and"} if outcome else {"||", "or"})


def _chooser_of_constant(flow: Flow, test: ValueUse, constant: ValueUse) -> ValueUse | None:
    """Return the condition because of which a flag got, or kept, a constant such as ``false``.

    That is the condition around the constant, unless it encloses the test as well; or one that has skipped another
    assignment; or, for ``return false`` at the end of a function, the last early exit that was not taken.
    """
    around_test = {each.statement.number for each in flow.conditions(test)}
    choosers = [each for each in flow.conditions(constant)[:1] if each.statement.number not in around_test]
    choosers = choosers or _skipping(flow, test, constant)
    if not choosers and constant.site.kind is SiteKind.RETURN:
        choosers = flow.guards(constant)
    return choosers[0] if choosers else None


def _skipping(flow: Flow, use: ValueUse, constant: ValueUse) -> list[ValueUse]:
    """The last condition around a change of what has kept its first value, as after ``ok = false`` or ``due = []``."""
    program, names = flow.program, {part.name for part in constant.site.assigns}
    others = (
        number
        for number in program.functions[constant.site.function]
        if number != constant.statement.number
        and any(part.name in names for part in program.sites[number].assigns)
    )
    test = flow.last_run(
        use, {condition for number in others for condition, _ in program.conditions_of(number)}
    )
    return [test] if test else []
