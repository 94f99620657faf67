"""Finds the call of a coroutine function that lacks its ``await``, so that the function never runs.

Like a caught exception, it is a cause only if it has kept a statement from running that Raft's rules needed.
"""

from collections.abc import Collection, Iterator
from dataclasses import replace

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines.targets import targets_of
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import DroppedCoroutine, Site
from raftkit.invariants.violation import ONCE_NS, Flaw, Omitted, Taken, Violation
from raftkit.invariants.violation_kinds import ViolationKind


def missing_awaits(history: History) -> Iterator[Violation]:
    """Yield each statement whose coroutine was thrown away, once for each life of a server."""
    seen = set()
    for place, dropped in history.records_of(None, DroppedCoroutine):
        number = _find_call(history.program, dropped)
        if number is None or (place.life, number) in seen:
            continue
        seen.add((place.life, number))
        site = history.program.sites[number]
        text = f"{place.who} called {dropped.name} at {site.file}:{site.line}, but never awaited it, so it did not run"
        advice = f"write `await` before the call of {dropped.name}, or pass that call to asyncio.create_task"
        step = Taken(replace(place, stack=(number, *dropped.stack[1:])), flaw=Flaw.EXACT)
        yield Violation(ViolationKind.NEVER_AWAITED, text, step, ONCE_NS, advice=advice)


def find_await_behind(history: History, effect: Violation) -> Violation | None:
    """Return the missing ``await`` on the way to a missing step of the same server, with the text of both."""
    own = [each for each in missing_awaits(history) if each.at.life is effect.at.life]
    if not own or not isinstance(effect.step, Omitted):
        return None
    found = find_leading_to(history.program, own, targets_of(history, effect.step))
    return found and replace(found, text=f"{effect.text}. {found.text}")


def find_leading_to(program: Program, calls: list[Violation], targets: Collection[int]) -> Violation | None:
    """Return the first of these calls that would have led to one of the target statements."""
    needed = program.leading_to(set(targets)) if calls else {}
    return next((each for each in calls if each.step.place.stack[0] in needed), None)


def _find_call(program: Program, dropped: DroppedCoroutine) -> int | None:
    """Return the statement that has made a coroutine. One in a variable is thrown away only at a later line."""
    if not dropped.stack:
        return None
    here = dropped.stack[0]
    nearby = program.functions[program.sites[here].function]
    calls = [number for number in nearby if _calls_itself(program.sites[number], dropped.name)]
    return here if here in calls else calls[0] if len(calls) == 1 else None


def _calls_itself(site: Site, name: str) -> bool:
    """Whether a statement calls a function, and passes the result to no other, as ``create_task(f())`` does."""
    calls = site.syntax.all(Form.CALL)
    passed = [node for call in calls for argument in call.arguments for node in argument.walk()]
    return any(call.callee == name and call not in passed for call in calls)
