"""Steps that run others more than once."""

from collections.abc import Sequence

from raftkit.suite._field_types import Saved, TextSpec, declared, saves, value
from raftkit.suite._step import BodyStep, Context, NextAttempt, Step, check_steps, step
from raftkit.suite.expressions import DURATION, LIST, NUMBER, TRUTH, Expression, Scope, ValueKind
from raftkit.suite.steps._shared import MAX_TIMES, check_count, count_of, steps_field


@step("repeat", main="times", beside=True)
class Repeat(BodyStep):
    """Run steps several times."""

    times: Expression = value(NUMBER, "How many rounds. A range gives one random number.")
    as_: Saved | None = saves(ValueKind.NUMBER, "The round number.")
    from_: Expression = value(NUMBER, "The first round number.", default="0")
    steps: tuple[Step, ...] = steps_field("The steps.")

    def check(self, scope: Scope) -> None:
        """Check one round; what it saves is certain when there is at least one."""
        certain = check_count(self.times, scope, MAX_TIMES) >= 1
        self.from_.check(scope)
        body = scope.branch()
        if self.as_ is not None:
            body.define(self.as_.name, ValueKind.NUMBER, self.as_.place)
        check_steps(self.steps, body)
        scope.merge(*([body] if certain else [body, scope.branch()]))

    def run(self, context: Context) -> None:
        first = context.number(self.from_)
        for number in range(count_of(self.times, context, MAX_TIMES)):
            context.save(self.as_, first + number)
            context.run_round(self.steps, number + 1)

    def words(self, n: int | None) -> str:
        """Say how often, and how the rounds are counted."""
        counting = ""
        if self.as_ is not None:
            counting = f", `{self.as_.name}` counting from {self.from_.words(n)}"
        return f"repeat {self.times.words(n)} times{counting}"


@step("for_each", main="items", beside=True)
class ForEach(BodyStep):
    """Run steps for each item of a list."""

    items: Expression = value(LIST, "The list. Changes during the loop are ignored.")
    as_: Saved = saves(ValueKind.ANY, "Receives the item.", required=True)
    steps: tuple[Step, ...] = steps_field("The steps.")

    def check(self, scope: Scope) -> None:
        """Check one round; nothing that it saves is certain."""
        self.items.check(scope)
        body = scope.branch()
        body.define(self.as_.name, ValueKind.ANY, self.as_.place)
        check_steps(self.steps, body)
        scope.merge(body, scope.branch())

    def run(self, context: Context) -> None:
        items = context.value(self.items)
        assert isinstance(items, Sequence)
        for number, item in enumerate(list(items), 1):
            context.save(self.as_, item)
            context.run_round(self.steps, number)

    def words(self, n: int | None) -> str:
        return f"for each of {self.items.words(n)}, as `{self.as_.name}`"


@step("attempts", main="times", beside=True)
class Attempts(BodyStep):
    """Run steps, and start over whenever `next_attempt_if` ends the attempt."""

    times: Expression = value(NUMBER, "The maximum number of attempts.")
    pause: Expression = value(DURATION, "Time between attempts.", default="3s")
    or_fail: str = declared(TextSpec(doc="The failure message if no attempt finishes."))
    steps: tuple[Step, ...] = steps_field("The steps.")

    def check(self, scope: Scope) -> None:
        """Check one attempt; what it saves is certain, since one must reach its end."""
        if check_count(self.times, scope, MAX_TIMES) < 1 and self.times.constant(scope.n) is not None:
            raise self.times.place.error("there must be at least one attempt")
        self.pause.check(scope)
        body = scope.branch()
        body.in_attempts = True
        check_steps(self.steps, body)
        scope.merge(body)

    def run(self, context: Context) -> None:
        """Try until an attempt reaches its end."""
        times = count_of(self.times, context, MAX_TIMES)
        given_up: list[str] = []
        for number in range(1, times + 1):
            if number > 1:
                context.cluster.sleep(context.duration(self.pause))
            try:
                context.run_round(self.steps, number)
                return
            except NextAttempt as reason:
                given_up.append(f"attempt {number} {reason}")
        raise context.fail(
            "NoAttemptSucceeded",
            self.or_fail,
            variant=self.or_fail,
            expected=f"at least one of {times} attempts reaches its end; the pause between them is "
            f"{self.pause.words(context.n)}",
            observed="; ".join(given_up),
        )

    def words(self, n: int | None) -> str:
        return f"make up to {self.times.words(n)} attempts, {self.pause.words(n)} apart"


@step("next_attempt_if", main="condition")
class NextAttemptIf(Step):
    """End the current attempt if a condition holds."""

    condition: Expression = value(TRUTH, "The condition.")

    def check(self, scope: Scope) -> None:
        """Refuse it outside of attempts, and in a task that runs beside them."""
        Step.check(self, scope)
        if not scope.in_attempts:
            raise self.place.error("`next_attempt_if` works only inside `attempts`, and in the same task")

    def run(self, context: Context) -> None:
        if context.truth(self.condition):
            raise NextAttempt(f"ended at step {context.path}: `{self.condition}` was true")

    def words(self, n: int | None) -> str:
        return f"give up this attempt if {self.condition.words(n)}"
