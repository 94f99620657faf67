"""Finds the line to blame for a step that was due and not taken.

In this order: the statement ran, but with another value; a condition went the other way, in the same thread or in
another; the thread that should take the step sleeps; or the statement does not exist, and the line is the one after
which it is missing.
"""

from collections.abc import Sequence
from itertools import islice, takewhile

from raftkit.model import LATE_INDEX_NS
from raftkit.trace import RpcReplied, RpcSent, Started
from raftkit.watched.finding import Omitted, Taken
from raftkit.watched.history import History
from raftkit.watched.life import END, Message, Place, Write
from raftkit.watched.lines.execution import LONGEST, Execution, Statement
from raftkit.watched.lines.program import Program, mentions
from raftkit.watched.records import Kind

WAITS = "^(sleep|wait|after|reset|newtimer|newticker)$"


def instead_of(
    history: History, program: Program, execution: Execution, step: Omitted, about: str
) -> Taken | None:
    """Return the step that was taken in the place of the omitted one."""
    place, targets = step.place, _targets(history, program, step)
    distances = program.leading_to(targets)
    is_send = isinstance(place, Message) and type(place.event) is RpcSent
    since_ns = place.at_ns + (LATE_INDEX_NS // 2 if is_send else 0)  # what its reply leads to is no heartbeat
    own = [] if is_send else _handling(execution, place)
    others = [
        each
        for each in islice(execution.after(place.position, None, place.at_ns + step.within_ns), LONGEST)
        if each.number not in place.stack and each.at_ns >= since_ns
    ]
    for statements in (own, others):
        ran = next((each for each in reversed(statements) if each.number in targets), None)
        ran = ran if statements is own or not isinstance(step.what, str) else None
        blocked = _blocked(
            program, distances, [each for each in statements if ran is None or each.position > ran.position]
        )
        if blocked and (
            ran is None or (blocked[1] in targets and blocked[0].site.function == ran.site.function)
        ):
            return Taken(_place_of(execution, blocked[0]), also=((blocked[1],),))
        if ran and statements is own and isinstance(place, Write) and isinstance(step.what, str):
            return Taken(place, also=((ran.number,),))
        if ran and (statements is own or not own):
            return Taken(_place_of(execution, ran))
        if own and not step.within_ns:
            break
    leading = {program.sites[number].function for number in distances}
    for each in execution.after(place.position, None, place.life.end_ns) if not own else ():
        if each.at_ns >= since_ns and each.site.function in leading and mentions(WAITS, each.site.calls):
            return Taken(_place_of(execution, each))
    if isinstance(place, Write):
        return Taken(place)
    writes = [
        each
        for each in own
        if any(not part.is_local for part in each.site.assigns) or each.site.kind is Kind.CONDITION
    ]
    last = next((each for each in reversed(writes) if program.is_about(each.site, about)), None) or next(
        iter(reversed(writes)), None
    )
    return Taken(_place_of(execution, last)) if last else None


def _targets(history: History, program: Program, step: Omitted) -> set[int]:
    """The statements that would take the step."""
    sites = list(enumerate(program.sites))
    if isinstance(step.what, str):
        named = {
            number
            for number, site in sites
            if mentions(step.what, [*site.calls, *(part.name for part in site.assigns if not part.is_local)])
        }
        return named | {
            each.stack[0] for each in history.emitted if each.stack and type(each.event) is step.event
        }
    names = {history.name(variable) for variable in step.what if variable in history.layout.paths}
    born = {life: life.born.position if life.born else 0 for life in history.lives}
    writes = [write for life in history.lives for variable in step.what for write in life.writes[variable]]
    seen = {write.stack[0] for write in writes if write.stack and write.position > born[write.life]}
    named = {
        number
        for number, site in sites
        if any(
            part.name in names and not part.is_local and _is_target(program.text(site), part.name)
            for part in site.assigns
        )
    }
    targets = seen | named
    near = {number for number, distance in program.leading_to(targets).items() if distance <= 1}
    fitting = {number for number in near if program.is_about(program.sites[number], step.value)}
    return fitting or targets


def _is_target(text: str, name: str) -> bool:
    """Whether a name is the server's own field here, and not a field of a message that the statement builds."""
    before, found, _ = text.partition(f".{name}")
    return (
        bool(found)
        and not mentions("reply|args|resp|req|msg", before.split()[-1:])
        and "(" not in before.partition("=")[2]
    )


def _handling(execution: Execution, place: Place) -> list[Statement]:
    """What the thread of a place did about it; at the end of the constructor or of ``start``, what it did before."""
    life = place.life
    if place is life.born or (isinstance(place, Message) and type(place.event) is Started):
        return [*islice(execution.before(place.position, place.thread), LONGEST)][::-1]
    ends = [*life.received, *(each for each in life.emitted if type(each.event) is RpcReplied)]
    end = min(
        (each.position for each in ends if each.thread == place.thread and each.position > place.position),
        default=END,
    )
    statements = execution.after(place.position, place.thread, place.at_ns + LATE_INDEX_NS)
    return [*islice(takewhile(lambda each: each.position < end, statements), LONGEST)]


def _blocked(
    program: Program, distances: dict[int, int], statements: Sequence[Statement]
) -> tuple[Statement, int] | None:
    """The condition nearest to a target that went the other way, and the statement that it kept from running."""
    found: list[tuple[tuple[int, int, int], Statement, int]] = []
    last_run = {each.number: each.position for each in statements}
    conditions: dict[int, Statement] = {}
    for each in statements:
        site = each.site
        ahead = [
            number
            for number in program.functions[site.function]
            if number in distances and last_run.get(number, -1) < each.position
        ]
        if site.kind is Kind.CONDITION and each.ran:
            conditions[each.number] = each
            for number in ahead:
                for nesting, (condition, needs) in enumerate(program.conditions_of(number)):
                    if condition == each.number and each.ran.outcome != needs:
                        found.append(((distances[number], nesting, -each.position), each, number))
        elif site.kind in (Kind.RETURN, Kind.JUMP) and site.parent in conditions:
            around = dict(program.conditions_of(each.number))
            for number in ahead:
                is_reachable = all(
                    around.get(condition, needs) == needs
                    for condition, needs in program.conditions_of(number)
                )
                if program.sites[number].line > site.line and is_reachable:
                    found.append(((distances[number], 1, -each.position), conditions[site.parent], number))
    return min(found, key=lambda each: each[0])[1:] if found else None


def _place_of(execution: Execution, statement: Statement) -> Place:
    depth = statement.ran.depth if statement.ran else 0
    callers = execution.under_way(statement.position, statement.thread)
    stack = statement.number, *(each.number for each in callers if each.ran and each.ran.depth < depth)
    return Place(execution.life, statement.thread, statement.position - 1, statement.at_ns, 0, stack)
