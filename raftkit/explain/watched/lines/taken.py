"""Finds the line to blame for a step that was taken: the one that made its value, or that decided for it."""

import re
from itertools import islice

from raftkit.explain.watched.finding import Taken
from raftkit.explain.watched.life import TraceMark, Write
from raftkit.explain.watched.lines.execution import LONGEST, Execution, Statement
from raftkit.explain.watched.lines.program import Program, mentions
from raftkit.explain.watched.lines.slice import Link, Slice
from raftkit.explain.watched.records import Assignment, SiteKind
from raftkit.explain.watched.variables import Field
from raftkit.trace import RpcSent

RECENT = 80
"""How many statements back a thread that has got no message may have decided."""


def slice_of_taken(
    program: Program, execution: Execution, step: Taken, about: str
) -> tuple[Link, Slice] | None:
    """Return the line to blame, and its slice."""
    place, life = step.place, step.place.life
    event = place.event if isinstance(place, TraceMark) else None
    got = place.request if isinstance(place, TraceMark) and place.request else life.last_received(place)
    stack, earlier = execution.stack(place), execution.recent(place, place.thread)
    if (spawn := life.parents.get(place.thread)) and (not stack or (type(event) is RpcSent and got is None)):
        stack += execution.under_way(spawn[1], spawn[0])  # a thread that only sends what its parent has built
    if not stack:
        return None
    found = Slice(
        program, about, stack, is_stopped=stack[0].site.kind is SiteKind.CONDITION and not step.has_raised
    )
    statement, part = _source(step.value, [*stack, *earlier]) or (stack[0], None)
    found.add(statement, 0, part)
    if statement in stack:
        callers = stack[stack.index(statement) + 1 :]
        while callers and part is None and not step.is_exact and _is_told(program, statement, step):
            statement = callers.pop(0)
            found.add(statement, 0)
        found.add_callers(statement, callers)
    elif type(event) is RpcSent:
        earlier = earlier[earlier.index(statement) + 1 :]
        found.add_callers(statement, execution.callers_of(statement)[:1])
    else:
        found.add(stack[0], 0.5)
    for other in step.also:
        for depth, number in enumerate(other[:2]):
            found.add(execution.unrecorded(number, place), depth + 0.1)
    recent = min((each.position for each in earlier[:RECENT]), default=0)
    found.follow(earlier, got.position if got and type(event) is not RpcSent else recent)
    for writer in found.follow_fields(execution.recent(place, None)):
        found.add_callers(writer, execution.callers_of(writer)[:1])
    link = found.links[statement.number]
    is_final = step.is_exact or (link.part is None and not step.also)
    return link if is_final else _origin(program, [*found.links.values()], link, about), found


def _source(value: str, statements: list[Statement]) -> tuple[Statement, Assignment | None] | None:
    """The last statement that has set a field of this name."""
    for each in islice(statements, LONGEST if value else 0):
        for part in each.site.assigns:
            if not part.is_local and mentions(value, [part.name]):
                return each, part
    return None


def _is_told(program: Program, statement: Statement, step: Taken) -> bool:
    """Whether a statement only does what its caller has decided, or fails on what its caller has passed."""
    site, place = statement.site, step.place
    if step.has_raised:
        return bool(program.parameters(site) & set(site.reads)) and not program.is_decided(site)
    if site.kind is SiteKind.CONDITION:
        return False
    computes = re.search(r"\w\)?\s*[-+]\s*\w|\.\w+\.\w", program.text(site).partition("=")[2])
    return not program.is_decided(site) and (
        not computes or (isinstance(place, Write) and place.variable is Field.LOG)
    )


def _origin(program: Program, links: list[Link], link: Link, about: str) -> Link:
    """Go from a copy to its value, from a constant to its condition, and from a test into its function."""
    others = [each for each in links if each is not link]
    site = link.statement.site
    if site.kind is SiteKind.CONDITION and len(site.calls) == 1 and not link.statement.values:
        asked = [each for each in others if each.statement.site.function == site.calls[0]]
        computed = [
            each
            for each in asked
            if each.statement.site.reads and program.is_about(each.statement.site, about + "|term")
        ]
        return max(computed, key=lambda each: each.statement.position, default=link)
    if link.part is None:
        return link
    reads = set(link.part.reads) - {"true", "false"}
    for other in others:
        is_near = other.statement.site.function == link.statement.site.function
        if is_near and other.part and other.part.is_local and reads == {other.part.name}:
            return _origin(program, others, other, about)
    conditions = [each for each in others if each.statement.site.kind is SiteKind.CONDITION and not reads]
    on_topic = [each for each in conditions if program.is_about(each.statement.site, about)]
    return min(on_topic, key=lambda each: each.cost, default=link)
