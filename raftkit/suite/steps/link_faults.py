"""Steps that cut links between servers, and the one that heals everything."""

from raftkit.cluster.faults import SHAPES, CutLinks, Fault, among_voters, between, directed
from raftkit.suite._field_types import WordSpec, declared, value
from raftkit.suite._step import Context, Step, step
from raftkit.suite.expressions import MAYBE_SERVER, MAYBE_SERVERS, TRUTH, Expression, Scope
from raftkit.suite.steps._shared import FaultStep, check_ends

_WITHOUT_SIDES = ("bridge", "ring")
_RING_FROM = 4
"""In a smaller ring, every server reaches every other."""
_SHAPES = {
    "isolate": "isolate {around}",
    "minority": "cut off a minority that includes {around}",
    "majority": "cut off a majority that includes {around}",
    "halves": "split the servers into two halves",
    "bridge": "split the servers into two halves, with {around} as the bridge",
    "ring": "form a ring, in which each server reaches a different majority",
}
_LOST = {
    "both": "",
    "sent": "; only their outgoing messages are lost",
    "received": "; only their incoming messages are lost",
}


@step("partition", main="shape")
class Partition(FaultStep):
    """Split the network. Messages between the parts are lost, even those in flight. Their RPCs fail within 7 s."""

    shape: str = declared(
        WordSpec(
            doc="With `isolate`, one server is cut off; with `minority` or `majority`, a group of that size. "
            "`halves` makes two halves, and `bridge` adds one server that reaches both. In a `ring`, each "
            "server reaches a different majority. With `voters`, only current voters count; other servers "
            "get a random side.",
            words=tuple(SHAPES),
            for_lists="to name the servers, write cut: {from: [0, 1], to: [2, 3, 4]}",
        )
    )
    around: Expression | None = value(
        MAYBE_SERVER,
        "The server that is cut off (alone or in its group), or the bridge. Default: random.",
        optional=True,
    )
    lost: str = declared(
        WordSpec(
            doc="With `sent`, only messages from the side of `around` are lost; with `received`, only messages "
            "to that side.",
            words=tuple(_LOST),
            default="both",
        )
    )

    def check(self, scope: Scope) -> None:
        Step.check(self, scope)
        if self.lost != "both" and self.shape in _WITHOUT_SIDES:
            raise self.place.error(
                f"`lost` does not work with `{self.shape}`: it needs a shape that splits the servers into two sides"
            )
        if self.shape == "ring" and scope.n is not None and scope.n < _RING_FROM:
            raise self.place.error(
                f"in a ring of {scope.n}, every server reaches all others: a ring needs {_RING_FROM} servers or more"
            )

    def make(self, context: Context) -> Fault | None:
        """Draw each server's position in the partition."""
        n = context.n
        around = context.rng.randrange(n) if self.around is None else context.maybe_server(self.around)
        if around is None:
            return None
        if (membership := context.group.membership) is None:
            sides = SHAPES[self.shape](n, around, context.rng)
        else:
            sides = among_voters(self.shape, membership.current.voters, n, around, context.rng)
        links = directed(sides, n, self.lost)
        silent = (
            ""
            if self.lost == "both"
            else f", only messages {'from' if self.lost == 'sent' else 'to'} the first group are lost"
        )
        return CutLinks(text=f"partition {sides.text}{silent}", servers=sides.inside, links=links)

    def what(self, n: int | None) -> str:
        around = "a random server" if self.around is None else self.around.words(n)
        return _SHAPES[self.shape].format(around=around) + _LOST[self.lost]


@step("cut")
class Cut(FaultStep):
    """Cut the links between two groups of servers, like `partition`."""

    from_: Expression = value(MAYBE_SERVERS, "The first group.")
    to: Expression = value(MAYBE_SERVERS, "The second group.")
    one_way: Expression = value(
        TRUTH,
        "Lose only messages that go from `from` to `to`.",
        default="false",
    )

    def check(self, scope: Scope) -> None:
        Step.check(self, scope)
        check_ends(self.from_, self.to, scope.n)

    def make(self, context: Context) -> Fault | None:
        ones, others = context.servers(self.from_), context.servers(self.to)
        one_way = context.truth(self.one_way)
        links = between(ones, others) | (frozenset() if one_way else between(others, ones))
        if not links:
            return None
        left, right = (" ".join(f"S{server}" for server in side) for side in (ones, others))
        text = f"cut {left} {'→' if one_way else '|'} {right}"
        return CutLinks(text=text, servers=tuple(dict.fromkeys([*ones, *others])), links=links)

    def what(self, n: int | None) -> str:
        one_way = self.one_way.constant(n)
        how = (
            ""
            if one_way is False
            else " in that direction"
            if one_way is True
            else f"; one way: {self.one_way}"
        )
        return f"cut the links from {self.from_.words(n)} to {self.to.words(n)}{how}"


@step("heal", main="faults")
class Heal(Step):
    """End all faults, and stop the faults under `background:` for the rest of the test. If you name a kind of fault,
    only that kind ends, and background faults can happen again.
    """

    faults: str | None = declared(
        WordSpec(
            doc="The kind to end. `partition` also ends `cut`. `crash` cancels pending `crash` steps with "
            "`when`, and restarts the servers that such steps crashed with `for`.",
            words=(
                "partition",
                "drop",
                "delay",
                "duplicate",
                "down",
                "crash",
                "freeze",
                "clock",
                "disk_error",
                "stall",
                "unreadable_snapshot",
                "slow_places",
            ),
        ),
        optional=True,
    )

    def run(self, context: Context) -> None:
        context.nemesis.heal(self.faults)

    def words(self, n: int | None) -> str:
        return "heal all faults" if self.faults is None else f"end every {self.faults}"
