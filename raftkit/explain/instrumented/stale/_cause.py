"""Tells a stale read: the read, the gap and the step as lines with their times, and the changes as facts.

The gap lasts from where the thread has let others run to where it took its lock again.
"""

from dataclasses import dataclass, replace
from pathlib import PurePosixPath
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.cause import Cause, Hint
from raftkit.explain.instrumented.facts import change_at
from raftkit.explain.instrumented.lines.flow import ValueUse
from raftkit.explain.instrumented.stale._search import CALLERS, StaleRead
from raftkit.invariants.recording.execution import Statement
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.program import Program, is_lock_block, mentions
from raftkit.invariants.recording.records import Site
from raftkit.model import MOST_FIELD_FACTS, Code, CodeBasis, SourceLine, seconds
from raftkit.support.text import listed

_TAKES, _RELEASES = "^(r?lock|acquire)$", "^(r?unlock|release)$"
"""Also the names of a student's wrappers, such as ``rf.lock("ticker")``."""
STALE_CHECK = "stale_check"
"""The name of the hint, if no rule is broken. A step that breaks one keeps the name of its kind."""


class Opening(NamedTuple):
    """What a thread did to let others run. ``words`` are followed by the line of ``site``."""

    words: str
    site: Site
    at_ns: int
    has_released: bool = True
    wait: Statement | None = None
    """The statement in which the thread has waited, if it has given up no lock."""


@dataclass(frozen=True, slots=True)
class Gap:
    """The time in which a field has changed.

    Attributes:
        relock: Where the thread took the lock for its step; None if it took none.
        unchecked: The first statement under that lock, or else the step. A new check belongs just before it.
        step: The step, or its call in the function of that statement.
    """

    opening: Opening
    relock: Statement | None
    unchecked: Statement
    step: Statement


def gap_of(stale: StaleRead) -> Gap:
    """Return the gap in which the first field of a stale read has changed."""
    before, after = _around_change(stale)
    relock = _find_relock(stale, after)
    opening = _opening(stale, before, after)
    step = _step_in_function_of_check(stale, opening, relock)
    step = _find_step_behind_wait(stale, opening, step, after) or step
    # A check that was made before the gap belongs above all work under the new lock. A value only has to be read anew.
    is_check = stale.fields[0].read.is_check
    work = [
        each for each in after if relock and is_check and _follows(stale.origin.flow.program, each, relock)
    ]
    unchecked = min([step, *work], key=lambda each: each.site.line)
    return Gap(opening, relock, unchecked, step)


def _around_change(stale: StaleRead) -> tuple[list[Statement], list[Statement]]:
    """Return what the thread ran from its read to the other thread's write, and from that write to its step."""
    (read, _, write), act = stale.fields[0], stale.acts[0].statement
    ran = sorted(stale.origin.flow.earlier, key=lambda each: each.position)
    before = [read.use.statement, *(each for each in ran if read.position < each.position < write.position)]
    return before, [each for each in ran if write.position < each.position < act.position]


def _opening(stale: StaleRead, before: list[Statement], after: list[Statement]) -> Opening:
    """Return what let the other thread in. If no lock was given up, it is the statement in which this one waited."""
    # The statement in which a thread is held up ends only after the change, be it an Unlock or a sleep.
    held_up = after[0] if after else stale.acts[0].statement
    return (
        _find_unlock(stale, before, held_up)
        or _find_end_of_section(stale, before)
        or _find_new_thread(stale)
        or Opening(
            "let other threads run at", held_up.site, before[-1].at_ns, has_released=False, wait=held_up
        )
    )


def _find_relock(stale: StaleRead, after: list[Statement]) -> Statement | None:
    """Return the last Lock on the way to the step. One in a function that has returned since does not cover it."""
    under_way = {each.site.function for each in stale.acts}
    locks = [each for each in after if each.site.function in under_way and _takes_lock(each.site)]
    return locks[-1] if locks else None


def _step_in_function_of_check(stale: StaleRead, opening: Opening, relock: Statement | None) -> Statement:
    """Return the step, or the call that leads to it from the function in which a new check belongs.

    That function has taken the lock again. If none has, it is the innermost one that the step shares with the read or
    with the gap: a check before ``await self.stand()`` cures nothing if ``stand`` waits, and then takes the step.
    """
    flow, act = stale.origin.flow, stale.acts[0].statement
    under_way = {each.site.function for each in stale.acts}

    def innermost_around(use: ValueUse) -> str:
        callers = (each.site.function for each in flow.callers(use, CALLERS))
        return next((each for each in callers if each in under_way), "")

    of_gap = innermost_around(flow.use(opening.wait, 0)) if opening.wait else opening.site.function
    begun = (innermost_around(stale.fields[0].read.use), of_gap)
    shared = (each.site.function for each in stale.acts if each.site.function in begun)
    function = relock.site.function if relock else next(shared, "")
    of_own_thread = (each.statement for each in stale.acts if each.statement.thread == act.thread)
    return next((each for each in of_own_thread if each.site.function == function), act)


def _find_step_behind_wait(
    stale: StaleRead, opening: Opening, step: Statement, after: list[Statement]
) -> Statement | None:
    """Return where a callee goes on after its wait, if the step itself has called it: ``return await self.take()``."""
    flow = stale.origin.flow
    waiting = [each.site for each in flow.callers(flow.use(opening.wait, 0), CALLERS)] if opening.wait else []
    if step.site not in waiting:
        return None
    callees = {site.function for site in waiting[: waiting.index(step.site)]}
    return next((each for each in after if each.site.function in callees and each.site not in waiting), None)


def _follows(program: Program, statement: Statement, lock: Statement) -> bool:
    """Whether a statement does some work below a Lock, in the same function."""
    site = statement.site
    is_below = site.function == lock.site.function and site.line > lock.site.line
    is_work = not (program.only_prints(site) or _is_deferred(site))
    return is_below and is_work and statement.position > lock.position


def _takes_lock(site: Site) -> bool:
    return mentions(_TAKES, site.calls) or is_lock_block(site)


def _is_deferred(site: Site) -> bool:
    return site.syntax.form is Form.DEFER


def _find_unlock(stale: StaleRead, before: list[Statement], held_up: Statement) -> Opening | None:
    """Return the first Unlock after the read. One in a function that is only called meanwhile is of another lock."""
    flow = stale.origin.flow
    functions = {
        each.site.function for each in (*flow.callers(stale.fields[0].read.use, CALLERS), *stale.acts)
    }
    wrappers = flow.callers(flow.use(held_up, 0), 1)[1:] if held_up.site.function not in functions else []
    for statement in (*before, held_up, *(each.statement for each in wrappers)):
        site = statement.site
        if site.function in functions and mentions(_RELEASES, site.calls) and not _is_deferred(site):
            return Opening("released the lock at", site, min(statement.at_ns, before[-1].at_ns))
    return None


def _find_end_of_section(stale: StaleRead, before: list[Statement]) -> Opening | None:
    """Return the last statement under a deferred Unlock, or in a ``with`` block, that has the read and not the step."""
    flow, read = stale.origin.flow, stale.fields[0].read
    for use in flow.callers(read.use, CALLERS):
        section = _section_around(flow.program, use.site)
        if section and not any(act.site in section for act in stale.acts):
            last = next((each for each in reversed(before) if each.site in section), use.statement)
            return Opening("released the lock after", last.site, last.at_ns)
    return None


def _section_around(program: Program, site: Site) -> list[Site]:
    """Return the statements that share a lock with this one, if no statement of its own releases that lock."""
    sites = [program.sites[number] for number in program.functions[site.function]]
    for head in reversed([each for each in sites if each.file == site.file and each.line < site.line]):
        later = [each for each in sites if each.file == site.file and each.line > head.line]
        if _is_deferred(head) and mentions(_RELEASES, head.calls):
            return later
        if is_lock_block(head) and site.line <= head.syntax.end:
            return [each for each in later if each.line <= head.syntax.end]
    return []


def _find_new_thread(stale: StaleRead) -> Opening | None:
    """Return where the reader has started a thread for the step. The reader's lock does not cover that thread."""
    reader = stale.fields[0].read.use.statement.thread
    start = next((each.statement for each in stale.acts if each.statement.thread == reader), None)
    if start is None or stale.acts[0].statement.thread == reader:
        return None
    return Opening("started a thread at", start.site, start.at_ns, has_released=False)


def with_stale_read(history: History, cause: Cause, stale: StaleRead) -> Cause:
    """Return a cause with the read that went stale as its hint, and with the lines from that read to the step."""
    gap, place, read = gap_of(stale), stale.origin.step.place, stale.fields[0].read
    marked, fields = gap.unchecked.site, stale.fields[:MOST_FIELD_FACTS]
    names = listed([each.path for each in fields])

    def line(site: Site, number: int = 0) -> str:
        file = "line " if site.file == marked.file else f"{PurePosixPath(site.file).name}:"
        return f"{file}{number or site.line}"

    went_on = f"the lock was taken again at {line(gap.relock.site)}" if gap.relock else f"{line(marked)} ran"
    text = (
        f"{place.who} read {names} at {line(read.shown.site, read.shown.line)}, and {gap.opening.words} "
        f"{line(gap.opening.site)}. Another thread changed {'them' if fields[1:] else 'it'} before {went_on}"
    )
    under_lock = (
        (", and hold the lock from the check to that line")
        if gap.relock is None and gap.opening.has_released
        else ""
    )
    # To read a mere value again may be wrong, too: an applier would skip entries.
    advice = f"check {names} again just before {line(marked)}{under_lock}" if read.is_check else ""
    cause = replace(
        cause,
        code=_excerpt(history, stale, gap, cause.code.headline if cause.code else ""),
        fields=tuple(change_at(history, place.life, each.path, each.write) for each in fields),
    )
    if cause.name:
        return replace(cause, hint=Hint(text, advice))
    return replace(cause, name=STALE_CHECK, text=text, advice=advice)


def _excerpt(history: History, stale: StaleRead, gap: Gap, headline: str) -> Code:
    """Return the lines in the order in which they ran, with their times."""
    read, place, marked = stale.fields[0].read, stale.origin.step.place, gap.step.site
    unchecked = gap.unchecked.site
    first, *later = filter(None, (gap.relock, gap.unchecked, gap.step))
    moments = [
        (read.shown.site, read.shown.line, read.use.statement.at_ns),
        (gap.opening.site, 0, gap.opening.at_ns),
        # A statement is recorded when it ends. A call may end long after its step, or never.
        (first.site, 0, min(first.at_ns, place.at_ns) if first.ran else place.at_ns),
        *((each.site, 0, None) for each in later),
    ]
    lines: dict[tuple[str, int], SourceLine] = {}
    for site, number, at_ns in moments:
        time = "" if at_ns is None else f"t={seconds(at_ns)}"
        line = history.program.line(site.file, number or site.line, site.function, time)
        lines.setdefault((line.file, line.line), line)
    return Code(
        file=marked.file,
        line=marked.line,
        function=marked.function,
        lines=tuple(lines.values()),
        basis=CodeBasis.STALE,
        headline=headline,
        moment=stale.origin.moment_of(gap.step),
        led_by=None if unchecked is marked else lines[unchecked.file, unchecked.line],
    )
