"""What steps that bring a fault share."""

# ruff: noqa: RUF009  (value(), saves() and declared() make a dataclasses.field)

from dataclasses import dataclass

from raftkit.cluster.faults import Fault
from raftkit.suite._context import Context
from raftkit.suite._fields import value
from raftkit.suite._step import Step
from raftkit.suite.expressions import DURATION, Expression


def check_ends(left: Expression | None, right: Expression | None, n: int | None) -> None:
    """Refuse links from a server to itself: a fault there would silently have no effect."""
    if left is None or right is None:
        return
    ends = [value if isinstance(value, list) else [value] for value in (left.constant(n), right.constant(n))]
    if ends[0] == ends[1] and len(ends[0]) == 1 and isinstance(ends[0][0], int):
        raise right.place.error(f"server {ends[0][0]} has no link to itself")


@dataclass(frozen=True, kw_only=True)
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
