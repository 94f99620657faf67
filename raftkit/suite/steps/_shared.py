"""What several steps share: counts and chances, the field ``unless``, and the base of steps that inject a fault."""

from fractions import Fraction

from raftkit.cluster.faults import Fault
from raftkit.oracles import FACTS
from raftkit.suite._field_types import StepsSpec, WordSpec, declared, value
from raftkit.suite._step import Context, Step
from raftkit.suite.expressions import DURATION, Expression, Percentage, Range, Scope, fold
from raftkit.support.fields_only import fields_only

MAX_TIMES = 100_000
"""Rounds of one repetition; the lab's Figure 8 has 1000."""
MAX_TASKS = 1_000
"""Tasks that one step may start; the lab's tests start at most five at a time."""
UNLESS = WordSpec(
    doc="A fact after which even a correct Raft can fail this step. The result is then *not applicable* instead "
    "of *failed*.",
    words=tuple(FACTS),
)


def steps_field(doc: str, *, optional: bool = False) -> tuple[Step, ...]:
    """Declare a field that holds steps."""
    found: tuple[Step, ...] = declared(StepsSpec(doc=doc), optional=optional)
    return found


def check_count(count: Expression, scope: Scope, most: int, *, least: int = 0, what: str = "times") -> int:
    """Refuse a constant count out of bounds; give the fewest rounds that are certain."""
    count.check(scope)
    known = fold(count.node, scope.n)
    low, high = (known.low, known.high) if isinstance(known, Range) else (known, known)
    for end in (low, high):
        if isinstance(end, int) and not least <= end <= most:
            raise count.place.error(f"{end} {what}: {least} to {most} are allowed")
    return low if isinstance(low, int) else 0


def count_of(count: Expression, context: Context, most: int, *, least: int = 0, what: str = "times") -> int:
    """Evaluate a count; refuse one out of bounds."""
    times = context.number(count)
    if not least <= times <= most:
        raise count.place.error(f"{times} {what}: {least} to {most} are allowed")
    return times


def share_of(chance: Expression, n: int | None) -> Fraction | None:
    """Give a constant chance as a share of one; refuse one that is none."""
    known = chance.constant(n)
    if not isinstance(known, Percentage):
        return None
    if not 0 <= known.share <= 1 or (known.share * 100_000).denominator != 1:
        raise chance.place.error(f"a chance of {known}: 0% to 100% are allowed, with up to three decimals")
    return known.share


class ExcusableStep(Step):
    """A step with the field ``unless``, which names a fact after which a correct Raft may fail the step.

    It declares the field itself, as its last one.
    """

    unless: str | None

    @property
    def excuse(self) -> str:
        return self.unless or ""


def check_ends(left: Expression | None, right: Expression | None, n: int | None) -> None:
    """Refuse links from a server to itself: a fault there would silently have no effect."""
    if left is None or right is None:
        return
    ends = [value if isinstance(value, list) else [value] for value in (left.constant(n), right.constant(n))]
    if ends[0] == ends[1] and len(ends[0]) == 1 and isinstance(ends[0][0], int):
        raise right.place.error(f"server {ends[0][0]} has no link to itself")


@fields_only
class FaultStep(Step):
    """A step that lets a fault take hold and goes on at once; it can also stand under `background:`."""

    for_: Expression | None = value(
        DURATION,
        "How long the fault lasts. Default: until `heal` or the end of the test.",
        optional=True,
    )

    def check_background(self) -> None:
        """Refuse what makes sense as a step only; called where the fault stands under `background:`."""

    def make(self, context: Context) -> Fault | None:
        """Make the fault; None if it would affect no server."""
        raise NotImplementedError

    def run(self, context: Context) -> None:
        fault = self.make(context)
        if fault is not None:
            context.nemesis.begin(fault, line=self.place.line, lasts_ns=self.lasts_ns(context))

    def lasts_ns(self, context: Context) -> int | None:
        """Evaluate how long it lasts, in nanoseconds."""
        return None if self.for_ is None else context.duration(self.for_)

    def words(self, n: int | None) -> str:
        return self.what(n) + ("" if self.for_ is None else f", for {self.for_.words(n)}")

    def what(self, n: int | None) -> str:
        """Say what goes wrong."""
        raise NotImplementedError
