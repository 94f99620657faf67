"""Finds the line to blame for a step that was taken: the one that made its value, or that decided for it."""

import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from itertools import chain, pairwise
from typing import NamedTuple

from raftkit.course.syntax_tree import NO_SYNTAX, VARIABLE_MARK, Form, SyntaxNode
from raftkit.explain.instrumented.lines import reasons
from raftkit.explain.instrumented.lines.flow import CALLERS, FARTHEST, Flow, ValueUse, variables_of
from raftkit.invariants.recording.incarnation import Place, TraceMark, Write
from raftkit.invariants.recording.log import Field
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Site, SiteKind
from raftkit.invariants.violation import Flaw, Taken
from raftkit.trace import Applied, RpcSent
from raftkit.trace.messages import normalize_name

TALLY_BEFORE = 4
"""Statements from ``votes++`` to the test of the majority, with a print or an unlock between them."""
HELPER_STATEMENTS = 12
"""A function of up to so many statements, such as ``becomeFollower``, may act for its caller; a role's loop not."""
WORD_STEM = 3
"""Letters by which two words count as the same, such as ``prev`` and ``previous``."""
_ARITHMETIC = ("+", "-", "*", "/", "//", "%")


class Trail(NamedTuple):
    """The statements from a step back to the one to blame. If none is proved, the last is only the place to show.

    Attributes:
        made_by: The recorded statement that has made the wrong write, reply or save, if the path leads away from it.
    """

    path: list[ValueUse]
    is_proved: bool = True
    made_by: ValueUse | None = None


def path_to_origin(flow: Flow, step: Taken, inputs: Collection[str], written: str) -> Trail:
    """Return the way from a violation back to the statement to blame. The step's flaw says what to follow.

    Args:
        inputs: The names of what the broken rule decides by, such as ``votedFor``.
        written: The name of the field that the step writes; empty if it writes none.
    """
    if not flow.stack or step.flaw in (Flaw.EXACT, Flaw.CRASH, Flaw.WAIT):
        return Trail(flow.stack[:1])
    if step.flaw is Flaw.MISSING:
        return Trail(flow.stack[:1], is_proved=False)
    if step.flaw is Flaw.UNKNOWN and step.value and (value := _value_expression(flow, step, written)):
        return Trail([flow.stack[0], value], is_proved=False)
    if step.flaw is Flaw.UNKNOWN:
        is_bare_statement = (
            type(step.place) is Place
        )  # neither a write nor a message, so no caller has asked for it
        return Trail(
            flow.stack[:1] if is_bare_statement else _up_to_deciding_caller(flow, step), is_proved=False
        )
    if step.flaw is Flaw.RESULT:
        return _trail_of_result(flow)
    if step.flaw is Flaw.REFUSAL:
        return _trail_of_refusal(flow, step, written)
    trail = _special_trail(flow, step) or _trail_of_value_or_decision(flow, step, inputs, written)
    return trail if step.flaw is Flaw.DROPPED else trail._replace(made_by=_maker(flow, step, written))


def _maker(flow: Flow, step: Taken, written: str) -> ValueUse:
    """Return the statement that has put a wrong value into a message or a field, or the call that has asked for it."""
    if isinstance(step.place, Write) and step.place.variable not in (Field.LOG, Field.ROLE):
        return flow.stack[0]  # the report names the old and the new number, and only this line has them
    value = _value_expression(flow, step, written)
    if value is None:
        return _up_to_deciding_caller(flow, step)[-1]
    return flow.stack[0] if isinstance(step.place, Write) else value


def find_deciding_call(flow: Flow) -> ValueUse | None:
    """Return the call that has led to a statement in a small helper, such as ``append`` or ``commit``.

    A wrapper that only passes the call on is skipped. If all callers are such wrappers, the outermost one counts.
    """
    call = None
    for inner, outer in pairwise(flow.stack):
        is_helper = len(flow.program.functions[inner.site.function]) <= HELPER_STATEMENTS
        if not is_helper or (call and flow.program.is_decided(inner.site)):
            break
        call = outer
    return call


def _trail_of_result(flow: Flow) -> Trail:
    """Blame a helper for a result only if it has returned a constant: one that refuses has decided.

    A helper that merely computes an index has not decided that it may be returned.
    """
    statement = flow.stack[0]
    way = [*_returns(flow, statement)]
    is_constant = way and not variables_of(way[-1], "")
    return Trail([statement, *way] if is_constant else [statement])


def _trail_of_refusal(flow: Flow, step: Taken, written: str) -> Trail:
    """Follow a wrong no to the condition that has chosen it, and from there to a wrong counter, if it read one."""
    statement, answer = flow.stack[0], _value_expression(flow, step, written)
    path = [statement, answer] if answer else [statement]
    way = reasons.of_refusal(flow, statement, answer, step.skipped)
    if not (answer or way) and isinstance(step.value, str):
        way = reasons.of_unset_answer(flow, statement, step.value)
    miscount = _miscount(flow, [path[-1], *way], step.count)
    path += [*way, *miscount]
    # A loop over an empty list is right to do nothing. The mistake lies where the list was to be filled.
    return Trail(path, is_proved=bool(answer or way) and not flow.program.looped_list(path[-1].site))


def _special_trail(flow: Flow, step: Taken) -> Trail | None:
    """Return the way to a ``select`` that has dropped a message, or to a wrong count of votes or copies."""
    statement = flow.stack[0]
    if step.flaw is Flaw.DROPPED and (other_case := _other_case_taken(flow, statement)):
        return Trail([statement, other_case])
    if step.flaw in (Flaw.VALUE, Flaw.DECISION):
        nearest_tests = [test for use in flow.stack[:CALLERS] for test in flow.conditions(use)[:1]]
        if miscount := _miscount(flow, nearest_tests, step.count):
            return Trail([statement, *miscount])
    return None


def _trail_of_value_or_decision(flow: Flow, step: Taken, inputs: Collection[str], written: str) -> Trail:
    """Follow a wrong value to where it was computed. If the value is right in general, blame the test that chose it."""
    statement, value = flow.stack[0], _value_expression(flow, step, written)
    if value is None:
        path = _up_to_deciding_caller(flow, step)
        if step.flaw is not Flaw.DECISION:
            return Trail(path)
        way = _deciding_test(flow, flow.tests(statement), inputs, step.count)
        return Trail([statement, *way]) if way else Trail(path, is_proved=False)

    copies = [] if step.flaw is Flaw.DECISION else _copies(flow, value, written, step.value)
    path = [statement, value, *copies]
    source = path[-1]
    is_condition = source.site.kind is SiteKind.CONDITION
    is_computed = not is_condition and bool(variables_of(source, written))
    if step.flaw is not Flaw.DECISION and (is_computed or not _is_choice(source)):
        return Trail(path, is_proved=not _copies_index(source, step))
    tests = flow.tests(statement if is_condition else source)
    if is_computed:  # ``reply.VoteGranted = upToDate && free`` is a test itself
        tests = [source, *tests]
    way = _deciding_test(flow, tests, inputs, step.count)
    if is_condition and not way:  # a test before a loop has not seen the number that the loop has chosen
        way = _deciding_test(flow, _inside_loop(flow, tests, source), inputs, step.count)
    return Trail([*path, *way], is_proved=bool(way))


def _copies_index(use: ValueUse, step: Taken) -> bool:
    """Whether a message only gets the index of an entry, as in ``CommandIndex: entry.Index``. That entry is wrong."""
    node = use.syntax
    is_of_entry = node.owner.form is Form.VARIABLE and normalize_name(node.field) == "index"
    return is_of_entry and step.place.shows(Applied)


def _inside_loop(flow: Flow, tests: list[ValueUse], loop: ValueUse) -> list[ValueUse]:
    around = flow.program.conditions_of
    return [test for test in tests if loop.statement.number in dict(around(test.statement.number))]


def _deciding_test(
    flow: Flow, tests: list[ValueUse], inputs: Collection[str], count: int | None
) -> list[ValueUse]:
    """Return the way to the test that has let a faulty step run; nothing if no single test can be blamed."""
    if way := reasons.by_inputs(flow, tests, inputs):
        return way
    if tests and count is not None and _tests_right_tally(flow, tests[0], count):
        return tests[:1]
    return []


def _tests_right_tally(flow: Flow, test: ValueUse, count: int) -> bool:
    """Whether a test reads a counter that the thread has just raised, and that is not known to differ from ``count``.

    After ``votes++`` has rightly given 2 of 5, it is ``if votes >= len(peers)/2`` that is wrong.
    """
    for statement in flow.earlier[test.at : test.at + TALLY_BEFORE]:
        site = statement.site
        if any(part.name in test.reads and part.name in site.reads for part in site.assigns):
            return all(value == count for _, value in statement.values[-1:])
    return False


def _up_to_deciding_caller(flow: Flow, step: Taken) -> list[ValueUse]:
    """The step's statement, and its callers as long as each only does what the next has decided."""
    path = flow.stack[:1]
    for caller in flow.stack[1:]:
        is_helper = len(flow.program.functions[path[-1].site.function]) <= HELPER_STATEMENTS
        if not (is_helper and _only_obeys_caller(flow, path[-1], step)):
            break
        path.append(caller)
    return path


def _returns(flow: Flow, use: ValueUse) -> Iterator[ValueUse]:
    """Yield the statements that a returned value has passed unchanged, up to the ``return`` that has made it."""
    for _ in range(FARTHEST):
        name = _passed_on(use.syntax)
        if not name or (source := flow.source(use, name)) is None:
            return
        yield (use := source)


def _passed_on(node: SyntaxNode) -> str:
    """Return the variable or function whose value is handed on as it is, as in ``return self._confirm(round)``."""
    if node.form is Form.RETURN and len(node.parts) == 1:
        node = node.first
    elif node.form is Form.ASSIGN and node.name == "=":
        node = node.last
    return node.callee or node.key


def _value_expression(flow: Flow, step: Taken, written: str) -> ValueUse | None:
    """Return the expression that has given the step its value: a result, a field of a message, or a field's value."""
    first = flow.stack[0]
    if isinstance(step.value, int):
        results = first.site.syntax.parts
        is_readable = first.site.kind is SiteKind.RETURN and len(results) > max(step.value, 1)
        return flow.expression(first, results[step.value]) if is_readable else None
    if step.value and isinstance(step.place, Write):
        return _field_of_written(flow, step.value)
    if step.value:
        return _field_of_message(flow, step.value, _method_sent(step.place))
    if step.flaw is not Flaw.VALUE:
        return None
    assignment = next((part for part in first.site.assigns if part.name == written), None)
    return flow.use(first.statement, first.at, assignment) if assignment else None


def _method_sent(place: Place) -> str:
    """Return the method of the request that is sent at a place; empty if none is."""
    return place.event.method if isinstance(place, TraceMark) and type(place.event) is RpcSent else ""


def _field_of_message(flow: Flow, pattern: str, method: str) -> ValueUse | None:
    """Return the thread's latest assignment to a field whose name fits a pattern, such as ``PrevLogTerm: term``.

    If a request was created without that field, return its creation: earlier assignments belong to other messages.
    ``method`` is that of the request, and empty for any other message.
    """
    request_type, reply_type = [*flow.program.message_types(method), "", ""][:2]
    under_way = [(use.at, use.statement) for use in flow.stack]
    for at, statement in (*under_way, *enumerate(flow.earlier, 1)):
        if method and _builds(statement.site, reply_type, "reply|resp"):
            continue  # Go's empty reply is made before the call, and has a term, too
        for part in statement.site.assigns:
            if not part.is_local and mentions(pattern, [part.name]):
                return flow.use(statement, at, part)
        if method and _builds(statement.site, request_type, "(args?|request|req)$"):
            return ValueUse(statement, at, reads=(), syntax=NO_SYNTAX)
    return None


def _field_of_written(flow: Flow, pattern: str) -> ValueUse | None:
    """Return the assignment that has given a written value its field, such as the term of a new entry.

    If the value was made without that field, there is none. The handler's ``reply.Term = ...`` has no part in it.
    """
    uses = [*flow.stack, *(source for _, source in flow.sources(flow.stack[0]))]
    variables = {name for use in uses for name in use.reads}
    filling = (  # ``entry.Term = term``, or ``kept[0].Term = term``
        flow.use(statement, at)
        for at, statement in enumerate(flow.earlier, 1)
        if any(target.owner.root.key in variables for target, _ in statement.site.syntax.assigned())
    )
    for use in chain(uses[: len(flow.stack)], filling, uses[len(flow.stack) :]):
        for part in use.site.assigns:
            if not part.is_local and mentions(pattern, [part.name]):
                return flow.use(use.statement, use.at, part)
    return None


def _builds(site: Site, declared_type: str, usual_name: str) -> bool:
    """Whether a statement of Go makes a value of the type that a handler declares, or of one with the usual name."""
    types = [node.name for node in site.syntax.all(Form.BUILD) if node.name]
    return declared_type in types or mentions(usual_name, types)


def _copies(flow: Flow, use: ValueUse, written: str, field: str | int) -> Iterator[ValueUse]:
    """Yield the statements through which a value has come unchanged, up to the one that has computed it."""
    if isinstance(field, str) and field and _takes_unrelated_variable(flow, use, written, field):
        return
    if way := _to_loop_bound(flow, use, written):
        yield from way
        use = way[-1]
    for _ in range(FARTHEST):
        names = variables_of(use, written)
        if len(names) != 1 or names[0] in use.site.calls:
            return
        if _computes_with(use.syntax, names[0]) or (source := flow.source(use, names[0])) is None:
            return
        yield source
        if source.site.kind is SiteKind.CONDITION and _counts(source.site.syntax):
            return  # in ``for n := index; n > commit; n--``, a test in the loop chooses n, and ``index`` does not
        use = source


def _computes_with(expression: SyntaxNode, name: str) -> bool:
    """Whether an expression does arithmetic with a name, or takes a part of it."""
    return any(
        node.owner.key == name
        or (
            node.form is Form.OPERATOR
            and node.name in _ARITHMETIC
            and name in [each.key for each in node.parts]
        )
        for node in expression.walk()
    )


def _counts(loop: SyntaxNode) -> bool:
    """Whether a loop tries one number after the other."""
    steps = any(node.name in ("+=", "-=") for node in loop.all(Form.ASSIGN))
    return steps or any(node.callee == "range" for node in loop.walk())


def _takes_unrelated_variable(flow: Flow, use: ValueUse, written: str, field: str) -> bool:
    """Whether a message's field gets a variable that was made for something else, as in ``LeaderCommit: last``.

    Then the choice of that variable is the mistake, and not its value. Such a variable has another use in its function,
    and nothing that it was computed from shares a word with the field: ``lastIndex`` does not with ``LeaderCommit``.
    """
    names = variables_of(use, written)
    if len(names) != 1 or not _has_another_use(flow.program, use.site, names[0]):
        return False
    origins = [name for _, source in flow.sources(use) for name in source.reads]
    stems = {word[:WORD_STEM] for name in origins for word in _words_of(name)}
    fields = " ".join(normalize_name(part.name) for part in use.site.assigns if mentions(field, [part.name]))
    return bool(stems) and not any(stem in fields for stem in stems)


def _has_another_use(program: Program, site: Site, name: str) -> bool:
    """Whether a name is a variable that some other statement of the function reads, and not only to print it."""
    others = (program.sites[number] for number in program.functions[site.function])
    readers = (each for each in others if each is not site and name in each.reads)
    return name.startswith(VARIABLE_MARK) and not all(map(program.only_prints, readers))


def _words_of(name: str) -> list[str]:
    """Return ``last`` and ``index`` for ``lastIndex`` and for ``last_index``; nothing for a variable."""
    if name.startswith(VARIABLE_MARK):
        return []
    return re.findall("[a-z]+", re.sub("([A-Z])", r" \1", name).lower())


def _to_loop_bound(flow: Flow, use: ValueUse, written: str) -> list[ValueUse]:
    """Return the loop and the source of its bound, for a field that counts up: ``for commit < n { commit++ }``."""
    if variables_of(use, written) != [written]:
        return []
    loop = next(iter(flow.conditions(use)), None)
    if loop is None or loop.syntax.form not in (Form.LOOP, Form.RANGE):
        return []
    variables = (name for name in variables_of(loop, written) if name not in loop.site.calls)
    bounds = [source for name in variables if (source := flow.source(loop, name))]
    return [loop, *bounds] if len(bounds) == 1 else []


def _is_choice(use: ValueUse) -> bool:
    """Whether a constant or a loop's variable is right in general, so that a condition has wrongly chosen it."""
    constants = (node.name.lower() for node in use.syntax.all(Form.CONSTANT))
    return use.site.kind is SiteKind.CONDITION or any(each in ("true", "false") for each in constants)


def _miscount(flow: Flow, tests: list[ValueUse], count: int | None) -> list[ValueUse]:
    """Return the way to a wrong counter that a test reads. ``count`` is the true number of votes or copies."""
    if count is None:
        return []
    ways = (_wrong_counter(flow, test, name, count) for test in tests for name in test.reads)
    return next(filter(None, ways), [])


def _wrong_counter(flow: Flow, test: ValueUse, name: str, count: int) -> list[ValueUse]:
    """If a variable is a counter that differs from ``count``, blame its first value or the test around ``++``."""
    sites, assignments = flow.program.sites, flow.program.assigning(test.site.function, name)
    increments = {number for number in assignments if _increments(sites[number], name)}
    last, first = flow.source(test, name), flow.last_run(test, assignments - increments)
    if not (increments and last and first):
        return []
    if last.statement.value_of(name) in (None, count):
        return []
    if first.statement.value_of(name) not in (0, 1):  # a server counts itself once at most
        return [first]
    if last.statement.number in increments:
        return [last, *flow.conditions(last)[:1]]
    refusing_test = flow.last_run(test, {sites[number].parent for number in increments})
    return [refusing_test or first]


def _increments(site: Site, name: str) -> bool:
    """Whether a statement computes a variable from its own old value, as ``votes++`` does."""
    return any(part.name == name and name in part.reads for part in site.assigns)


def _other_case_taken(flow: Flow, send: ValueUse) -> ValueUse | None:
    """The other case of the same ``select`` that was taken last, such as a timeout."""
    rivals = flow.program.other_cases(send.statement.number)
    taken = (flow.use(each, at) for at, each in enumerate(flow.earlier, 1) if each.number in rivals)
    return next((replace(each, reads=()) for each in taken), None)


def _only_obeys_caller(flow: Flow, use: ValueUse, step: Taken) -> bool:
    """Whether a statement only does what its caller has decided, as ``rf.currentTerm = term`` in a setter does.

    It does not if a condition precedes it, or if it computes its own value. A helper of the log always computes
    positions, so there arithmetic says nothing.
    """
    if use.site.kind is SiteKind.CONDITION or flow.program.is_decided(use.site):
        return False
    writes_log = isinstance(step.place, Write) and step.place.variable is Field.LOG
    return writes_log or not _computes(use.site.syntax)


def _computes(statement: SyntaxNode) -> bool:
    """Whether a statement makes the value that it assigns, such as ``index + 1`` or ``rf.log.base``."""
    values = [node.last for node in statement.all(Form.ASSIGN, Form.PAIR)]
    return any(
        (node.form is Form.OPERATOR and node.name in ("+", "-") and len(node.parts) > 1)
        or (node.form is Form.FIELD and node.owner.form is Form.FIELD)
        for value in values
        for node in value.walk()
    )
