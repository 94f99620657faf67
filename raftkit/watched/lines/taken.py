"""Finds the line to blame for a step that was taken: the one that made its value, or that decided for it."""

from itertools import islice

from raftkit.trace import RpcSent
from raftkit.watched.finding import Taken
from raftkit.watched.life import Message
from raftkit.watched.lines.execution import LONGEST, Execution, Statement
from raftkit.watched.lines.program import Program, mentions
from raftkit.watched.lines.slice import Link, Slice
from raftkit.watched.records import Assignment, Kind

RECENT = 80
"""How many statements back a thread that has got no message may have decided."""


def slice_of_taken(
    program: Program, execution: Execution, step: Taken, about: str
) -> tuple[Link, Slice] | None:
    """Return the line to blame, and its slice."""
    place = step.place
    stack = execution.stack(place)
    earlier = [*islice(execution.before(place.position, place.thread), LONGEST)]
    if (born := place.life.born) and born.position < place.position:
        earlier = [each for each in earlier if each.position > born.position]
    if not stack:
        return None
    got = place.request if isinstance(place, Message) and place.request else place.life.last_received(place)
    is_request = isinstance(place, Message) and type(place.event) is RpcSent
    begun = (
        got.position
        if got and not is_request
        else min((each.position for each in earlier[:RECENT]), default=0)
    )
    if is_request and (spawn := place.life.parents.get(place.thread)) and got is None:
        stack += execution.under_way(spawn[1], spawn[0])
    found = Slice(program, about, stack)
    source = _source(step.value, [*stack, *earlier])
    part: Assignment | None
    if source and source[0] not in stack:
        statement, part = source
        earlier = earlier[earlier.index(statement) + 1 :] if is_request else earlier
        found.add(statement, 0, part)
        if is_request:
            found.add_callers(execution.under_way(statement.position, statement.thread)[1:2], 1)
        else:
            found.add(stack[0], 0.5)
    else:
        statement, part = source or (stack[0], None)
        found.add(statement, 0, part)
        callers = stack[stack.index(statement) + 1 :]
        while callers and _only_stores(program, statement, part):
            statement, part = callers.pop(0), None
            found.add(statement, 0)
        found.add_callers(callers, 0)
    for other in step.also:
        for depth, number in enumerate(other[:2]):
            found.add(
                Statement(number, program.sites[number], place.thread, place.position + 1, place.at_ns),
                depth + 0.1,
            )
    found.follow(earlier, begun)
    return _origin(program, [*found.links.values()], found.links[statement.number], about), found


def _source(value: str, statements: list[Statement]) -> tuple[Statement, Assignment] | None:
    """The last statement that has set a field of this name."""
    for each in statements if value else ():
        for part in each.site.assigns:
            if not part.is_local and mentions(value, [part.name]):
                return each, part
    return None


def _only_stores(program: Program, statement: Statement, part: Assignment | None) -> bool:
    """Whether a statement stores or sends what its caller has decided: its function has no condition and no sum."""
    sites = [program.sites[number] for number in program.functions[statement.site.function]]
    is_plain = not any(
        sign in program.text(statement.site).replace("+=", "").replace("<-", "") for sign in "+-"
    )
    return (
        is_plain
        and part is None
        and not any(site.kind is Kind.CONDITION and site.line <= statement.site.line for site in sites)
    )


def _origin(program: Program, links: list[Link], link: Link, about: str) -> Link:
    """Go back from a copy of a variable to its value, and from a constant to the condition that chose it."""
    others = [each for each in links if each is not link]
    if link.part is None:
        return link
    reads = set(link.part.reads) - {"true", "false"}
    for other in others:
        is_near = other.statement.site.function == link.statement.site.function
        if is_near and other.part and other.part.is_local and reads == {other.part.name}:
            return _origin(program, others, other, about)
    conditions = [each for each in others if each.statement.site.kind is Kind.CONDITION and not reads]
    on_topic = [each for each in conditions if program.is_about(each.statement.site, about)]
    return min(on_topic, key=lambda each: each.cost, default=link)
