"""Faults under ``background:``: they come and go beside a test's steps, until these heal them."""

from dataclasses import replace
from random import Random

import msgspec

from raftkit.cluster.faults import Fault
from raftkit.suite._field_types import ExpressionSpec, Reader, WordSpec
from raftkit.suite._step import STEPS, Context, read_step
from raftkit.suite._yaml_nodes import Mapping, Scalar, YamlNode, items_of, read_each
from raftkit.suite.expressions import DURATION, Expression, Scope, ServerNumber, ValueKind
from raftkit.suite.steps import FaultStep

PAUSE = ExpressionSpec(
    doc="How long to wait before the fault begins. For a range, a new random value is chosen for each wait.",
    want=DURATION,
    default="0s",
)
FOLLOWER_EVENT = "rare_follower_event"
AT = WordSpec(
    doc="With `rare_event`, the fault begins just before or after the next event of a kind that has been rare "
    "in this run, and `target` names that event's server. `rare_follower_event` counts only events on "
    "followers. The next pause begins when a command is committed, or after 1.5 s at the latest.",
    words=("rare_event", FOLLOWER_EVENT),
)
TARGET = "target"


class BackgroundFault(msgspec.Struct, frozen=True, kw_only=True):
    """A fault that comes by itself.

    Attributes:
        fault: Which. One that lasts for a while comes again and again, any other once, and stays.
        pause: How long it is quiet before it comes.
        at: The event for which it then waits; empty for none.
    """

    fault: FaultStep
    pause: Expression
    at: str = ""

    def check(self, scope: Scope) -> None:
        """Check fault and pause."""
        self.pause.check(scope)
        if self.at:
            if self.fault.for_ is None:
                raise self.fault.place.error(
                    "a fault with `at` needs `for`",
                    advice="{down: {servers: target, for: 1s}, at: rare_event}",
                )
            scope.define(TARGET, ValueKind.SERVER, self.fault.place)
        self.fault.check(scope)
        self.fault.check_background()

    def words(self, n: int | None) -> str:
        """Say what comes, and when."""
        if self.fault.for_ is None:
            return f"{self.fault.words(n)}, {self.pause.words(n)} after the beginning"
        when = f"at {self.at.replace('_', ' ')}s" if self.at else "repeatedly"
        return f"{self.fault.words(n)}, {when}, at intervals of {self.pause.words(n)}"

    def begin(self, context: Context, name: str) -> None:
        """Let it come from now on, with a random stream of its own, until all faults are healed."""
        own, place = context.task_of_its_own(), self.fault.place

        def make(random: Random, target: int = 0) -> tuple[Fault, int | None] | None:
            own.rng, own.variables[TARGET] = random, ServerNumber(target)
            with own.fault_of_background(place):
                fault = self.fault.make(own)
                if fault is None:
                    return None
                text = fault.text.replace(f"`{TARGET}`", f"S{target}")
                return replace(fault, text=text), self.fault.lasts_ns(own)

        def pause_ns(random: Random) -> int:
            own.rng = random
            with own.fault_of_background(place):
                return own.duration(self.pause)

        if self.at:
            context.nemesis.aim(
                make, pause_ns=pause_ns, line=place.line, name=name, only_followers=self.at == FOLLOWER_EVENT
            )
        else:
            context.nemesis.plague(make, pause_ns=pause_ns, line=place.line, name=name)


def read_plagues(node: YamlNode, reader: Reader) -> tuple[BackgroundFault, ...]:
    """Read the list under ``background:``."""
    faults = items_of(node, "a list of faults", "- {partition: {shape: halves, for: 1s}, pause: 1s..3s}")
    return read_each(faults, lambda item: _read(item, reader))


def _read(node: YamlNode, reader: Reader) -> BackgroundFault:
    pause: YamlNode = Scalar(PAUSE.default or "", False, node.place)
    at = ""
    if isinstance(node, Mapping):
        others = dict(node.entries)
        pause = others.pop("pause")[1] if "pause" in others else pause
        at = AT.read(others.pop("at")[1], reader) if "at" in others else at
        node = Mapping(others, node.place)
    fault = read_step(node, reader)
    if not isinstance(fault, FaultStep):
        names = ", ".join(name for name, cls in STEPS.items() if issubclass(cls, FaultStep))
        raise fault.place.error(f"`{fault.name}` is not a fault", advice=f"the faults are: {names}")
    return BackgroundFault(fault=fault, pause=PAUSE.read(pause, reader), at=at)
