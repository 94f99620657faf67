"""Finds the line for a step that was due and not taken.

In this order: a condition went the other way in the thread that got the message; the statement ran, but with another
value; the thread that takes such steps waits, or has ended; a condition went the other way in another thread. If none
of these holds, a statement is missing, and no line is proved.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice, pairwise, takewhile
from typing import NamedTuple

from raftkit.explain.watched.finding import Flaw, Omitted, Taken
from raftkit.explain.watched.history import History
from raftkit.explain.watched.life import END, Place, TraceMark, Write
from raftkit.explain.watched.lines.execution import LONGEST, Execution, Statement
from raftkit.explain.watched.lines.waits import cancelling, idle_thread
from raftkit.explain.watched.program import Program, mentions
from raftkit.explain.watched.records import Site, SiteKind
from raftkit.explain.watched.variables import Field
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import RpcDelivered, RpcReplied, RpcSent, Started

MOST_KEPT = 2
"""How many statements are shown of those that a condition has kept from running."""


class Blocked(NamedTuple):
    """A condition that went the other way, and the statements that it kept from running, the nearest first.

    Attributes:
        is_proved: Whether it was the only obstacle, or the last one.
    """

    condition: Statement
    kept: list[int]
    is_proved: bool

    def as_step(self, execution: Execution, step: Omitted, is_known: bool) -> Taken:
        """Return the condition as the step. ``is_known``: whether the statements are known to take the missing step."""
        kept = tuple(self.kept[:MOST_KEPT])
        is_number = not {Field.COMMIT, Field.MATCH, Field.NEXT}.isdisjoint(step.variables)
        flaw = Flaw.REFUSAL if self.is_proved and is_known else Flaw.UNKNOWN
        place = execution.place_of(self.condition)
        return Taken(place, flaw=flaw, also=kept, passed=kept if is_number else (), count=step.count)


def instead_of(history: History, execution: Execution, step: Omitted) -> Taken | None:
    """Return the step that was taken in the place of the omitted one."""
    program = history.program
    place, targets = step.place, targets_of(history, step)
    is_known = bool(step.variables or _seen(history, step))  # otherwise only their words suggest the targets
    distances = program.leading_to(targets)
    is_send = isinstance(place, TraceMark) and type(place.event) is RpcSent
    own = [] if is_send else _handling(execution, place)
    # Sending may move a next index again, so its first write is the one that answers the reply.
    in_order = own if step.variables == (Field.NEXT,) else reversed(own)
    ran = next((each for each in in_order if each.number in targets), None)
    later = [each for each in own if ran is None or each.position > ran.position]
    if isinstance(place, Write) and not step.within_ns:  # the step belongs right behind the write
        near = {program.sites[number].function for number in place.stack[:1]}
        later = [each for each in later if each.site.function in near]
    if step.idle and (cancel := cancelling(history, execution, step)):
        return cancel
    blocked = _blocked(program, distances, later)
    if blocked and (
        ran is None or (blocked.kept[0] in targets and blocked.condition.site.function == ran.site.function)
    ):
        # After a write to the log, either that write or this condition may be wrong.
        return blocked.as_step(execution, step, is_known and not (ran and Field.LOG in step.variables))
    if ran and step.otherwise:
        flaw = _flaw_at(history, place) if step.otherwise is place else Flaw.UNKNOWN
        return Taken(step.otherwise, flaw=flaw, also=(ran.number,))
    if ran and not (step.idle and step.shown_by):
        flaw = Flaw.VALUE if step.variables and Field.LOG not in step.variables else Flaw.STEP
        writes = [
            each
            for variable in step.variables
            for each in own
            if program.sets_own(each.site, history.name(variable))
        ]
        also = tuple(each.number for each in writes[-1:])
        return Taken(execution.place_of(ran), flaw=flaw if step.variables else Flaw.UNKNOWN, also=also)
    if step.idle and (idle := idle_thread(history, execution, step, distances)):
        return idle
    others = _in_other_threads(execution, step, is_send)
    if blocked := _blocked(program, distances, others):
        return blocked.as_step(execution, step, is_known and distances[blocked.kept[0]] == 0)
    if last := _last_related(program, step, own, others):
        return Taken(execution.place_of(last), flaw=Flaw.UNKNOWN)
    if isinstance(place, Write) and not step.idle:
        return Taken(place, flaw=Flaw.EXACT if step.variables else _flaw_at(history, place))
    return Taken(place, flaw=Flaw.UNKNOWN)


def _in_other_threads(execution: Execution, step: Omitted, is_send: bool) -> list[Statement]:
    """What threads other than handlers have run while the step was due."""
    place = step.place
    since_ns = place.at_ns + (LATE_INDEX_NS // 2 if is_send else 0)  # what its reply leads to is no heartbeat
    handlers = {each.thread for each in place.life.received if type(each.event) is RpcDelivered} - {
        place.thread
    }
    due = execution.after(place.position, None, place.at_ns + step.within_ns - 1) if step.within_ns else ()
    return [
        *islice((each for each in due if each.at_ns >= since_ns and each.thread not in handlers), LONGEST)
    ]


def _flaw_at(history: History, place: Place) -> Flaw:
    """A function that writes a field of the server itself could have taken the step, too. A log's method could not."""
    is_direct = isinstance(place, Write) and "." not in history.layout.paths[place.variable]
    return Flaw.EXACT if is_direct else Flaw.STEP


def _last_related(
    program: Program, step: Omitted, own: list[Statement], others: list[Statement]
) -> Statement | None:
    """The end of the path to show: in a function that is named after the step, or else the thread's last statement."""
    callers = {
        each.position
        for last, each in pairwise(own)
        if each.site.kind is SiteKind.PLAIN and last.depth > each.depth
    }
    tests = {
        each.site.function
        for each in own
        if any(type(value) is bool for text, value in each.values if text == "return")
    }
    own = [each for each in own if each.position not in callers and each.site.function not in tests] or own
    own, others = ([each for each in some if _is_action(program, each)] for some in (own, others))
    for statements in (own, others):
        if named := [each for each in statements if mentions(step.function, [each.site.function])]:
            first_round = [each for each in named if each.at_ns - named[0].at_ns < LATE_INDEX_NS // 10]
            return max(first_round, key=lambda each: (each.depth, each.site.line))
    # The function that has tested most is the one that handles the message.
    conditions = {each.number: each.site for each in own if each.site.kind is SiteKind.CONDITION}
    tested = Counter(site.function for site in conditions.values())
    last = max(reversed(own), key=lambda each: (tested[each.site.function], -each.depth), default=None)
    return None if isinstance(step.place, Write) else last


def _is_action(program: Program, statement: Statement) -> bool:
    site = statement.site
    return site.kind in (SiteKind.CONDITION, SiteKind.PLAIN) and not (
        program.only_prints(site) or program.is_about(site, "^(un)?lock$")
    )


def targets_of(history: History, step: Omitted) -> set[int]:
    """Return the statements that would take a step."""
    program = history.program
    sites = list(enumerate(program.sites))
    if isinstance(step.what, str):
        emitted = [each for each in history.emitted if each.stack]
        seen = _seen(history, step)
        named = {number for number, site in sites if mentions(step.what, _effects(program, site))}
        return seen or named - {each.stack[0] for each in emitted}
    names = {history.name(variable) for variable in step.what if variable in history.layout.paths}
    if Field.LOG in step.what:  # an object that holds the log may be replaced as a whole
        names.update(history.layout.paths.get(Field.LOG, "").split(".")[-2:-1])
    writes = [write for life in history.lives for variable in step.what for write in life.writes[variable]]
    seen = {
        each.stack[0]
        for each in writes
        if each.stack and each.life.born and each.position > each.life.born.position
    }
    targets = seen | {number for number, site in sites if any(program.sets_own(site, name) for name in names)}
    if step.place is step.place.life.born and not step.within_ns:  # a first value may stand in a literal
        return {number for number, site in sites if any(part.name in names for part in site.assigns)}
    distances = program.leading_to(targets)
    for distance in (0, 1):  # the value may be an argument of a function that sets the field
        near = (number for number, each in distances.items() if each == distance)
        if fitting := {number for number in near if program.is_about(program.sites[number], step.value)}:
            return fitting
    return targets - seen if Field.ROLE in step.what else targets  # these have written other roles


def _seen(history: History, step: Omitted) -> set[int]:
    """The statements that have caused events of the kind that is missing."""
    return {each.stack[0] for each in history.emitted if each.stack and step.shown_by and step.shown_by(each)}


def _effects(program: Program, site: Site) -> Iterator[str]:
    """The fields that a statement sets, and what it uses from outside the implementation."""
    yield from (part.name for part in site.assigns if not part.is_local)
    if outside := [name for name in site.calls if name not in program.functions]:
        yield from outside
    if (
        site.kind is SiteKind.PLAIN
        and not site.assigns
        and (outside or not site.calls)
        and not program.only_prints(site)
    ):
        yield from site.reads


def _handling(execution: Execution, place: Place) -> list[Statement]:
    """What the thread of a place did about it; at the end of the constructor or of ``start``, what it did before."""
    life = place.life
    if place is life.born or (isinstance(place, TraceMark) and type(place.event) is Started):
        return [
            each for each in reversed(execution.recent(place, place.thread)) if each.thread == place.thread
        ]
    ends = [*life.received, *(each for each in life.emitted if type(each.event) is RpcReplied)]
    end = min(
        (each.position for each in ends if each.thread == place.thread and each.position > place.position),
        default=END,
    )
    statements = execution.after(place.position, place.thread, place.at_ns + LATE_INDEX_NS // 2)
    own = [*islice(takewhile(lambda each: each.position < end, statements), LONGEST)]
    return [each for each in own if each.number not in place.stack]


def _blocked(program: Program, distances: dict[int, int], statements: Sequence[Statement]) -> Blocked | None:
    """The condition nearest to a target that went the other way."""
    found: list[tuple[tuple[int, int, int], Statement, int]] = []
    last_run = {each.number: each.position for each in statements}
    conditions: dict[int, Statement] = {}
    entered = {each.site.parent for each in statements if each.site.branch}
    for each in statements:
        site, ahead = (
            each.site,
            [number for number in program.functions[each.site.function] if number in distances],
        )
        nearest = min(
            (distances[number] for number in ahead if last_run.get(number, -1) > each.position), default=END
        )
        ahead = [number for number in ahead if distances[number] < nearest]  # another branch may get as far
        if site.kind is SiteKind.CONDITION and each.ran:
            conditions[each.number] = each
            for number in ahead:
                for nesting, (condition, needs) in enumerate(program.conditions_of(number)):
                    # The end of a loop whose body has run has kept nothing from running.
                    if (
                        condition == each.number
                        and each.ran.outcome != needs
                        and not (needs and condition in entered)
                    ):
                        found.append(((distances[number], nesting, -each.position), each, number))
        elif site.kind in (SiteKind.RETURN, SiteKind.JUMP) and site.parent in conditions:
            around = dict(program.conditions_of(each.number))
            for number in ahead:
                is_reachable = all(
                    around.get(one, needs) == needs for one, needs in program.conditions_of(number)
                )
                if program.sites[number].line > site.line and is_reachable:
                    found.append(((distances[number], 1, -each.position), conditions[site.parent], number))
    if not found:
        return None
    found.sort(key=lambda each: each[0])
    nearest_one = found[0][1]
    (distance, nesting, _), kept = found[0][0], [number for _, each, number in found if each is nearest_one]
    is_only = all(each.number == nearest_one.number for (far, _, _), each, _ in found if far == distance)
    is_proved = distance <= 1 and (is_only or nesting == 0) and kept[0] not in last_run
    return Blocked(nearest_one, [*dict.fromkeys(kept)], is_proved)
