"""Steps that keep something for later, and let time pass."""

from raftkit.suite._field_types import AssignmentsSpec, Saved, declared, value
from raftkit.suite._step import Context, CounterReading, Step, step
from raftkit.suite.expressions import DURATION, LIST, NAMES, VALUE, Expression, Name, Scope

MAX_LIST = 100_000
"""Items of one list."""


@step("let", main="variables")
class Let(Step):
    """Set variables, in order. A range gives one random value."""

    variables: tuple[tuple[Saved, Expression], ...] = declared(
        AssignmentsSpec(doc="The variables.", want=VALUE)
    )

    def check(self, scope: Scope) -> None:
        """Each value may use the variables before it."""
        for saved, expression in self.variables:
            scope.define(saved.name, expression.check(scope), saved.place)

    def run(self, context: Context) -> None:
        """Evaluate and save in order; a list is copied."""
        for saved, expression in self.variables:
            value = context.value(expression)
            context.save(saved, list(value) if isinstance(value, list | tuple) else value)
            if isinstance(expression.node, Name) and expression.node.name in NAMES:
                reading = CounterReading(expression.node.name, value, context.cluster.now_ns)
                context.run_state.readings[saved.name] = reading

    def words(self, n: int | None) -> str:
        return "let " + ", ".join(f"`{saved.name}` be {value.words(n)}" for saved, value in self.variables)


@step("append")
class AppendStep(Step):
    """Append a value to a list. Concurrent tasks can share the list."""

    to: Expression = value(LIST, "A variable that holds the list.")
    value: Expression = value(VALUE, "The value.")

    def check(self, scope: Scope) -> None:
        """Refuse a target that is not a known variable."""
        Step.check(self, scope)
        if not isinstance(self.to.node, Name) or not (scope.has_gaps or self.to.node.name in scope.variables):
            raise self.to.place.error(
                "`append` needs a variable that holds a list", advice="let: {commands: []}"
            )

    def run(self, context: Context) -> None:
        items = context.value(self.to)
        if not isinstance(items, list) or len(items) >= MAX_LIST:
            raise self.place.error(f"a list can have at most {MAX_LIST} items")
        items.append(context.value(self.value))

    def words(self, n: int | None) -> str:
        return f"add {self.value.words(n)} to {self.to.words(n)}"


@step("sleep", main="duration")
class Sleep(Step):
    """Wait for some virtual time."""

    duration: Expression = value(DURATION, "How long.")

    def run(self, context: Context) -> None:
        duration_ns = context.duration(self.duration)
        context.run_state.wakes_ns = context.cluster.now_ns + duration_ns
        context.cluster.sleep(duration_ns)

    def words(self, n: int | None) -> str:
        return f"sleep {self.duration.words(n)}"
