"""Steps that take one way or another."""

from collections.abc import Sequence
from fractions import Fraction

from raftkit.model import NEEDS
from raftkit.suite._field_types import (
    AssignmentsSpec,
    Fielded,
    GroupSpec,
    Saved,
    SharedSpec,
    WordSpec,
    declared,
    value,
)
from raftkit.suite._step import Block, BodyStep, Context, Shared, Step, check_steps, step
from raftkit.suite.expressions import CHANCE, TRUTH, VALUE, Expression, Percentage, Scope, Variable
from raftkit.suite.steps._shared import share_of, steps_field
from raftkit.support.fields_only import fields_only


class _TwoWays(Step):
    """A step that runs `steps` or `else`. It declares these fields itself, after its own."""

    steps: tuple[Step, ...]
    else_: tuple[Step, ...] | None

    def takes_first_way(self, context: Context) -> bool:
        """Decide between the two."""
        raise NotImplementedError

    def run(self, context: Context) -> None:
        if self.takes_first_way(context):
            context.run(self.steps)
        elif self.else_:
            context.run(self.else_, first=len(self.steps) + 1)  # the steps of both are numbered through

    def blocks(self) -> tuple[Block, ...]:
        return (Block(self.steps), Block(self.else_, "otherwise")) if self.else_ else (Block(self.steps),)


@step("if", main="condition", beside=True)
class If(_TwoWays):
    """Run `steps` if a condition holds, otherwise `else`."""

    condition: Expression = value(TRUTH, "The condition.")
    steps: tuple[Step, ...] = steps_field("The steps.")
    else_: tuple[Step, ...] | None = steps_field("The alternative.", optional=True)

    def check(self, scope: Scope) -> None:
        """Check both branches; a variable is certainly set only if both set it."""
        self.condition.check(scope)
        check_ways(scope, [self.steps, self.else_ or ()])

    def takes_first_way(self, context: Context) -> bool:
        return context.truth(self.condition)

    def words(self, n: int | None) -> str:
        return f"if {self.condition.words(n)}"


@step("if_offered", main="part", beside=True)
class IfOffered(BodyStep):
    """Run steps only if the Raft supports an optional feature."""

    part: str = declared(WordSpec(doc="The feature.", words=tuple(NEEDS)))
    steps: tuple[Step, ...] = steps_field("The steps.")

    def check(self, scope: Scope) -> None:
        """Check the steps; the variables that they set may stay unset."""
        check_ways(scope, [self.steps, ()])

    def run(self, context: Context) -> None:
        if not context.cluster.parts.lacks([self.part]):
            context.run(self.steps)

    def words(self, n: int | None) -> str:
        return f"if the Raft has {NEEDS[self.part][0]}"


@step("chance", main="chance", beside=True)
class Chance(_TwoWays):
    """Run `steps` with a given probability, otherwise `else`."""

    chance: Expression = value(CHANCE, "The probability.")
    steps: tuple[Step, ...] = steps_field("The steps.")
    else_: tuple[Step, ...] | None = steps_field("The alternative.", optional=True)

    def check(self, scope: Scope) -> None:
        """Check both branches; a variable is certainly set only if both set it."""
        self.chance.check(scope)
        share_of(self.chance, scope.n)
        check_ways(scope, [self.steps, self.else_ or ()])

    def takes_first_way(self, context: Context) -> bool:
        chance = context.value(self.chance)
        assert isinstance(chance, Percentage)
        return context.draw_percent() < chance

    def words(self, n: int | None) -> str:
        return f"with probability {self.chance.words(n)}"


def check_ways(scope: Scope, ways: Sequence[tuple[Step, ...]]) -> None:
    """Check steps of which one way is taken."""
    branches = []
    for steps in ways:
        branches.append(scope.branch())
        check_steps(steps, branches[-1])
    scope.merge(*branches)


@fields_only
class Option(Fielded):
    """One of the ways of ``select_tests``."""

    chance: Expression = value(CHANCE, "The probability of these steps.")
    steps: tuple[Step, ...] = steps_field("The steps.")


@step("choose", main="options")
class Choose(Step):
    """Run one option, picked at random. The chances must add up to 100%."""

    options: tuple[Option, ...] = declared(
        GroupSpec(
            doc="Each option has `chance` and `steps`.",
            of=Option,
            many=True,
        )
    )

    def check(self, scope: Scope) -> None:
        """Add up the chances, check every way; certain is what all save."""
        for option in self.options:
            option.chance.check(scope)
        shares = [share_of(option.chance, scope.n) for option in self.options]
        total = sum((share for share in shares if share is not None), Fraction(0))
        if None not in shares and total != 1:
            raise self.place.error(f"the chances add up to {Percentage(total)}, not to 100%")
        check_ways(scope, [option.steps for option in self.options])

    def run(self, context: Context) -> None:
        drawn, reached, first = context.draw_percent().share, Fraction(0), 1
        for option in self.options:
            chance = context.value(option.chance)
            assert isinstance(chance, Percentage)
            reached += chance.share
            if drawn < reached:
                context.run(option.steps, first=first)
                return
            first += len(option.steps)

    def words(self, n: int | None) -> str:
        return "choose at random"

    def blocks(self) -> tuple[Block, ...]:
        return tuple(Block(o.steps, f"with probability {o.chance.words(None)}") for o in self.options)


# -- Shared steps


@step("use", main="shared", beside=True)
class Use(Step):
    """Run steps defined under `shared:`."""

    shared: Shared = declared(SharedSpec(doc="Their name."))
    with_: tuple[tuple[Saved, Expression], ...] | None = declared(
        AssignmentsSpec(
            doc="Parameter values. A range gives one random value.",
            want=VALUE,
        ),
        optional=True,
    )

    def check(self, scope: Scope) -> None:
        """Compare parameters with values, then check the steps with the kinds of these values."""
        given = {saved.name: saved for saved, _ in self.with_ or ()}
        for name, saved in given.items():
            if name not in self.shared.parameters:
                known = ", ".join(self.shared.parameters) or "none"
                raise saved.place.error(
                    f"`{self.shared.name}` has no parameter `{name}`", advice=f"its parameters: {known}"
                )
        missing = [name for name in self.shared.parameters if name not in given]
        if missing:
            raise self.place.error(f"`{self.shared.name}` is missing its parameter `{missing[0]}`")
        kinds = {saved.name: Variable(e.check(scope), saved.place) for saved, e in self.with_ or ()}
        check_steps(self.shared.steps, scope.fresh(kinds))

    def run(self, context: Context) -> None:
        """Run the shared steps; the variables that they set stay local."""
        parameters = {saved.name: context.value(expression) for saved, expression in self.with_ or ()}
        context.with_parameters(parameters).run(self.shared.steps)

    def words(self, n: int | None) -> str:
        values = ", ".join(f"`{saved.name}` {e.words(n)}" for saved, e in self.with_ or ())
        return f"{self.shared.name.replace('_', ' ')}" + (f", with {values}" if values else "")

    def blocks(self) -> tuple[Block, ...]:
        return (Block(self.shared.steps),)
