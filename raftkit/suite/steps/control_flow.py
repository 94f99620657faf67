"""Steps that take one way or another."""

from collections.abc import Sequence
from dataclasses import dataclass
from fractions import Fraction

from raftkit.model import NEEDS
from raftkit.suite._context import Context
from raftkit.suite._field_types import AssignmentsSpec, Saved, SharedSpec, WordSpec
from raftkit.suite._fields import Fielded, GroupSpec, declared, value
from raftkit.suite._step import Block, Shared, Step, check_steps, step
from raftkit.suite.expressions import CHANCE, TRUTH, VALUE, Expression, Percentage, Scope, Variable
from raftkit.suite.steps._counts import share_of, steps_field

# ruff: noqa: RUF009  (value(), saves() and declared() make a dataclasses.field)


@step("if", main="condition", beside=True)
@dataclass(frozen=True, kw_only=True)
class If(Step):
    """Run `steps` if a condition holds, otherwise `else`."""

    condition: Expression = value(TRUTH, "The condition.")
    steps: tuple[Step, ...] = steps_field("The steps.")
    else_: tuple[Step, ...] | None = steps_field("The alternative.", optional=True)

    def check(self, scope: Scope) -> None:
        """Check both branches; a variable is certainly set only if both set it."""
        self.condition.check(scope)
        check_ways(scope, [self.steps, self.else_ or ()])

    def run(self, context: Context) -> None:
        run_one_way(context, context.truth(self.condition), self.steps, self.else_)

    def words(self, n: int | None) -> str:
        return f"if {self.condition.words(n)}"

    def blocks(self) -> tuple[Block, ...]:
        return two_ways(self.steps, self.else_)


@step("if_offered", main="part", beside=True)
@dataclass(frozen=True, kw_only=True)
class IfOffered(Step):
    """Run steps only if the Raft supports an optional feature."""

    part: str = declared(WordSpec(doc="The feature.", words=tuple(NEEDS)))
    steps: tuple[Step, ...] = steps_field("The steps.")

    def check(self, scope: Scope) -> None:
        """Check the steps; the variables that they set may stay unset."""
        check_ways(scope, [self.steps, ()])

    def run(self, context: Context) -> None:
        run_one_way(context, not context.cluster.parts.lacks([self.part]), self.steps, None)

    def words(self, n: int | None) -> str:
        return f"if the Raft has {NEEDS[self.part][0]}"

    def blocks(self) -> tuple[Block, ...]:
        return (Block(self.steps),)


@step("chance", main="chance", beside=True)
@dataclass(frozen=True, kw_only=True)
class Chance(Step):
    """Run `steps` with a given probability, otherwise `else`."""

    chance: Expression = value(CHANCE, "The probability.")
    steps: tuple[Step, ...] = steps_field("The steps.")
    else_: tuple[Step, ...] | None = steps_field("The alternative.", optional=True)

    def check(self, scope: Scope) -> None:
        """Check both branches; a variable is certainly set only if both set it."""
        self.chance.check(scope)
        share_of(self.chance, scope.n)
        check_ways(scope, [self.steps, self.else_ or ()])

    def run(self, context: Context) -> None:
        chance = context.value(self.chance)
        assert isinstance(chance, Percentage)
        run_one_way(context, context.draw_percent() < chance, self.steps, self.else_)

    def words(self, n: int | None) -> str:
        return f"with probability {self.chance.words(n)}"

    def blocks(self) -> tuple[Block, ...]:
        return two_ways(self.steps, self.else_)


def check_ways(scope: Scope, ways: Sequence[tuple[Step, ...]]) -> None:
    """Check steps of which one way is taken."""
    branches = []
    for steps in ways:
        branches.append(scope.branch())
        check_steps(steps, branches[-1])
    scope.merge(*branches)


def run_one_way(
    context: Context, first: bool, steps: tuple[Step, ...], otherwise: tuple[Step, ...] | None
) -> None:
    """Run the one or the other; their steps are numbered through."""
    if first:
        context.run(steps)
    elif otherwise:
        context.run(otherwise, first=len(steps) + 1)


def two_ways(steps: tuple[Step, ...], otherwise: tuple[Step, ...] | None) -> tuple[Block, ...]:
    """Label the second of two blocks."""
    return (Block(steps), Block(otherwise, "otherwise")) if otherwise else (Block(steps),)


@dataclass(frozen=True, kw_only=True)
class Option(Fielded):
    """One of the ways of ``select_tests``."""

    chance: Expression = value(CHANCE, "The probability of these steps.")
    steps: tuple[Step, ...] = steps_field("The steps.")


@step("choose", main="options")
@dataclass(frozen=True, kw_only=True)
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


# ruff: noqa: RUF009  (value(), saves() and declared() make a dataclasses.field)


@step("use", main="shared", beside=True)
@dataclass(frozen=True, kw_only=True)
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
