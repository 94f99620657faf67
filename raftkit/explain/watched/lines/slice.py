"""A backward slice by names: the statements that a statement's values and its execution depend on.

Each gets a cost, which is its distance from the start. A listing shows the cheapest.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from raftkit.explain.watched.lines.execution import Statement
from raftkit.explain.watched.lines.program import Program, mentions
from raftkit.explain.watched.records import NO_SITE, Assignment, SiteKind

VALUE, CONDITION, FIELD, CALLER, GUARD, BYSTANDER = 0.6, 1.0, 1.3, 1.5, 1.8, 3.0
"""What one step costs: to a variable's value, to the condition around, to the value of a field or a call, to the
caller, to an early exit that was not taken, and to any other condition or to an earlier event."""
GETTER = 1.0
"""What a function costs in addition if it only reads a value."""
ON_TOPIC = 0.5
"""A step to a line that the finding is about costs this share."""
ROUTINE = "^(killed|isdead|dead|ok|done|running|stopped)$"
FARTHEST = 4.0


@dataclass(frozen=True, slots=True)
class Link:
    """A statement in a slice. ``part`` is the one assignment in it that matters, if there is one."""

    statement: Statement
    cost: float
    part: Assignment | None = None


class Slice:
    """Follows statements backwards.

    Attributes:
        links: By site.
        stack: The functions that were under way at the step, from the inside.
    """

    def __init__(self, program: Program, about: str, stack: Sequence[Statement], *, is_stopped: bool) -> None:
        """``is_stopped``: the step is a condition that went the other way, so earlier ones do not matter."""
        self._is_stopped = is_stopped
        self._program, self._about = program, about
        self.stack = [each.site.function for each in stack]
        self.links: dict[int, Link] = {}
        self._wanted: dict[object, float] = {}  # a site, a name, or a function and a name in it
        self._open: dict[str, float] = {}

    def add(self, statement: Statement, cost: float, part: Assignment | None = None) -> None:
        """Put a statement into the slice, and want what it depends on."""
        site = statement.site
        if cost > FARTHEST or statement.number in self.links:
            return
        self.links[statement.number] = Link(statement, cost, part)
        names = part.reads if part else (*site.reads, *site.calls)
        if part and self._program.only_mutates(site):
            names = *names, part.name
        wants: list[object] = [
            *names,
            *((site.function, name) for name in names),
            *(("()", name) for name in names),
        ]
        for key in [*wants, *([site.parent] if site.parent != NO_SITE else [])]:
            self._wanted[key] = min(self._wanted.get(key, cost), cost)
        self._open[site.function] = min(self._open.get(site.function, cost), cost)

    def add_callers(self, statement: Statement, callers: Sequence[Statement]) -> None:
        """Add the calls that led to a statement of the slice."""
        cost = self.links[statement.number].cost
        for callee, caller in pairwise([statement, *callers]):
            is_passed = self._program.parameters(callee.site) & set(callee.site.reads)
            cost += (VALUE if is_passed else CALLER) * self._weight(caller)
            self.add(caller, cost)

    def follow(self, earlier: Iterable[Statement], begun: int) -> None:
        """Read statements backwards. Conditions count only after position ``begun``, where the handling began."""
        for each in earlier:
            steps = (
                [] if self._program.only_prints(each.site) else [*self._steps(each, each.position > begun)]
            )
            if steps:
                cost, step, part = min(steps, key=lambda one: one[0] + one[1])
                self.add(each, cost + step * self._weight(each), part if len(steps) == 1 else None)

    def follow_fields(self, earlier: Iterable[Statement]) -> Iterator[Statement]:
        """Read the statements of all threads backwards; add and yield the last writes of fields on the topic."""
        for each in earlier:
            for part in each.site.assigns:
                if (
                    part.name in self._wanted
                    and mentions(self._about, [part.name])
                    and self._program.sets_own(each.site, part.name)
                    and not mentions("logs?$|entries$", [part.name])
                ):
                    self.add(each, self._wanted.pop(part.name) + BYSTANDER * ON_TOPIC, part)
                    self._wanted.pop(part.name, None)
                    yield from [each] if each.number in self.links else []

    def _steps(
        self, statement: Statement, is_recent: bool
    ) -> Iterator[tuple[float, float, Assignment | None]]:
        """Yield the ways to a statement: the cost so far, that of the step, and the assignment that is wanted."""
        site, program = statement.site, self._program
        field = FIELD if is_recent else BYSTANDER
        for part in site.assigns:
            key = (site.function, part.name) if part.is_local else part.name
            # An old write of the server's own field may have been overwritten by another thread.
            if key in self._wanted and (is_recent or not program.sets_own(site, part.name)):
                yield self._wanted.pop(key), VALUE if part.is_local else field, part
        if site.kind is SiteKind.RETURN and ("()", site.function) in self._wanted:
            decides = program.is_decided(site) or any(type(value) is bool for _, value in statement.values)
            step = VALUE if decides and is_recent else field + GETTER
            yield self._wanted.pop(("()", site.function)), step, None
        if statement.number in self._wanted:
            yield self._wanted.pop(statement.number), CONDITION, None
        elif site.kind is SiteKind.CONDITION and is_recent and site.function in self._open:
            is_caller, is_guard = site.function in self.stack, statement.number in program.guards
            if not (self._is_stopped and is_caller):
                step = BYSTANDER if not is_guard else GUARD if is_caller else CONDITION
                yield self._open[site.function], step, None

    def _weight(self, statement: Statement) -> float:
        if self._program.is_about(statement.site, self._about):
            return ON_TOPIC
        is_routine = self._program.is_about(statement.site, ROUTINE) and len(statement.site.reads) < 4
        return 2 if is_routine else 1
