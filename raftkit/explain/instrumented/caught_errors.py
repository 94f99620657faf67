"""Decides whether a failure depends on an exception that the implementation has caught.

Most caught exceptions are harmless: ``try: last = log[-1]`` with ``except IndexError`` is ordinary Python. One is a
cause only if it has kept a statement from running that Raft's rules needed.
"""

from collections.abc import Iterator
from dataclasses import replace
from difflib import get_close_matches
from itertools import islice

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines.omitted import REACTION_NS
from raftkit.explain.instrumented.lines.targets import targets_of
from raftkit.invariants.recording.execution import LONGEST, Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Place
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import SiteKind
from raftkit.invariants.violation import Flaw, Omitted, Violation

MISSPELLED = 0.85
"""How similar two names are if one is a typing error for the other, as ``advance_commit`` for ``_advance_commit``."""


def find_error_behind(history: History, effect: Violation, errors: list[Violation]) -> Violation | None:
    """Return the caught exception that has led to a missing step or to a wrong refusal, with the text of both."""
    in_time = {each.at.stack: each for each in reversed(errors) if _is_in_time(each.at, effect)}
    if not in_time:
        return None
    needed = _needed_statements(history, effect)
    for error in in_time.values():
        has_skipped_one = not needed.isdisjoint(_skipped_statements(history, error.at))
        if has_skipped_one or _misspells_call(history.program, error.at, needed):
            return replace(error, text=f"{error.text}. As a result, {effect.text}")
    return None


def _is_in_time(raised: Place, effect: Violation) -> bool:
    """Whether an exception was raised while the step was due, in a thread that could have taken it."""
    step = effect.step
    if raised.life is not step.place.life:
        return False
    is_own_thread = raised.thread == step.place.thread
    if not isinstance(step, Omitted):
        is_in_handler = is_own_thread and effect.at.position < raised.position < step.place.position
        return step.flaw is Flaw.REFUSAL and is_in_handler
    if step.idle:
        return raised.at_ns <= step.idle[1]  # the exception may have ended the responsible loop long before
    patience_ns = max(step.within_ns, REACTION_NS if is_own_thread else 0)
    return raised.position > step.place.position and raised.at_ns < step.place.at_ns + patience_ns


def _needed_statements(history: History, effect: Violation) -> set[int]:
    """Return the statements that lead to a missing step; for a wrong refusal, the handler's other returns."""
    program, step = history.program, effect.step
    if isinstance(step, Omitted):
        return set(program.leading_to(targets_of(history, step)))
    handlers = (program.functions[program.sites[number].function] for number in step.place.stack[:1])
    return {each for handler in handlers for each in handler if program.sites[each].kind is SiteKind.RETURN}


def _skipped_statements(history: History, raised: Place) -> Iterator[int]:
    """Yield the statement that has raised, and those between it and the line at which its thread went on."""
    program = history.program
    frames = [program.sites[number] for number in raised.stack]
    functions = {frame.function for frame in frames}
    later = Execution(history.recording, raised.life).after(raised.position, raised.thread, END)
    resumed = next((each.site for each in islice(later, LONGEST) if each.site.function in functions), None)
    for frame in frames:
        goes_on_here = resumed is not None and resumed.function == frame.function
        # A loop goes on above the line that has raised. Then the rest of the function counts as skipped.
        end = resumed.line if resumed and goes_on_here and resumed.line >= frame.line else END
        statements = program.functions[frame.function]
        yield from (number for number in statements if frame.line <= program.sites[number].line < end)
        if goes_on_here:
            return


def _misspells_call(program: Program, raised: Place, needed: set[int]) -> bool:
    """Whether the statement that has raised calls a name which is almost that of a needed function."""
    called = {call.callee for call in program.sites[raised.stack[0]].syntax.all(Form.CALL)}
    functions = sorted({program.sites[number].function for number in needed})
    return any(
        get_close_matches(name, functions, cutoff=MISSPELLED) for name in called - {*program.functions}
    )
