"""Steps that run beside each other."""

from raftkit.cluster import ClusterTask
from raftkit.suite._field_types import Saved, saves, value
from raftkit.suite._step import BodyStep, Context, Step, check_steps, step
from raftkit.suite.expressions import NUMBER, Expression, Scope, ValueKind
from raftkit.suite.steps._shared import MAX_TASKS, check_count, count_of, steps_field
from raftkit.support.fields_only import fields_only


@fields_only
class _Tasks(BodyStep):
    """Steps that run in tasks of their own."""

    times: Expression = value(NUMBER, "How many tasks.")
    as_: Saved | None = saves(ValueKind.NUMBER, "The task number, from 0.")
    steps: tuple[Step, ...] = steps_field("The steps.")

    def check(self, scope: Scope) -> None:
        check_count(self.times, scope, MAX_TASKS)
        body = scope.branch(own_task=True)
        if self.as_ is not None:
            body.define(self.as_.name, ValueKind.NUMBER, self.as_.place)
        check_steps(self.steps, body)

    def _spawn(self, context: Context) -> list[ClusterTask]:
        tasks = []
        for number in range(count_of(self.times, context, MAX_TASKS)):
            task = context.task_of_its_own()
            task.rounds = (*context.rounds, number + 1)
            task.save(self.as_, number)
            name = f"step {context.path}, {self.name} {number + 1}"
            tasks.append(context.cluster.spawn(task.run, self.steps, name=name))
        return tasks


@step("parallel", main="times", beside=True)
class Parallel(_Tasks):
    """Run the same steps in concurrent tasks, each with its own variables, and wait for them."""

    def run(self, context: Context) -> None:
        for task in self._spawn(context):
            task.join()

    def words(self, n: int | None) -> str:
        number = f", numbered `{self.as_.name}` from 0" if self.as_ else ""
        return f"run {self.times.words(n)} tasks in parallel{number}"


@step("background", main="times", beside=True)
class Background(_Tasks):
    """Like `parallel`, but without waiting. The test ends only after these tasks."""

    def run(self, context: Context) -> None:
        """Start all tasks, and keep those that still run for a later wait."""
        kept = context.run_state.background
        kept[:] = [task for task in kept if not task.done]
        kept.extend(self._spawn(context))

    def words(self, n: int | None) -> str:
        number = f", numbered `{self.as_.name}` from 0" if self.as_ else ""
        return f"start {self.times.words(n)} tasks in the background{number}"


@step("wait_for_background")
class WaitForBackground(Step):
    """Wait for all tasks of `background`."""

    def run(self, context: Context) -> None:
        """Join one after the other."""
        wait_for_background(context)

    def words(self, n: int | None) -> str:
        return "wait for all background tasks"


def wait_for_background(context: Context) -> None:
    """Join all, also those started meanwhile."""
    kept = context.run_state.background
    while kept:
        kept.pop(0).join()
