"""The step that cuts a workload at every kind of save."""

# ruff: noqa: RUF009  (value(), saves() and declared() make a dataclasses.field)

from dataclasses import dataclass

from raftkit.cluster.faults import CrashAfterEachSave, CrashAtEachOperation
from raftkit.model.evidence import CRASHES_CUT_SHORT
from raftkit.suite._context import Context
from raftkit.suite._fields import value
from raftkit.suite._step import Block, Step, StepTrait, check_steps, step
from raftkit.suite.expressions import DURATION, SERVERS, TRUTH, Expression, Scope
from raftkit.suite.steps._counts import steps_field


@step("crash_at_each_operation", main="within", beside=True, traits=StepTrait.NEEDS_PERSISTER)
@dataclass(frozen=True, kw_only=True)
class EachOperation(Step):
    """Test crash recovery at every point at which the implementation saves something. When a server reaches a point
    that has not been tried yet, it crashes just before the save, and restarts at once. The steps are repeated until a
    round reaches no new point. If the Raft keeps its own files, a point is identified by the file operation, the lines
    of code that call it, and the operation before it. With `--disk power` or `--disk posix`, a point with unsynced
    changes is tried several times: the crash loses only the written data, all changes, no changes, or a random part of
    them.
    """

    within: Expression = value(
        DURATION,
        "No round begins after this time. A warning then says that some crash points may not have been "
        "tried.",
    )
    servers: Expression | None = value(
        SERVERS, "Which servers may crash. Without this field, all.", optional=True
    )
    again: Expression = value(
        TRUTH,
        "With `true`, a server crashes once more after it has repeated the interrupted save, just before "
        "the next save of that kind. This finds bugs in which the repeated save is damaged by something "
        "that the first crash left behind, such as a temporary file.",
        default="false",
    )
    after: Expression = value(
        TRUTH,
        "With `true`, a server crashes just after the save, and `again` has no effect. In "
        "Python and Go, the lines that call the persister are part of a point. Some InstallSnapshot requests are "
        "held for up to 2 s, so that they can reach a server after its restart. A save that cuts the log gets a "
        "second crash, after which the server is cut off for a second.",
        default="false",
    )
    steps: tuple[Step, ...] = steps_field(
        "The steps of each round. They must work even if any server crashes during them. A `heal` of all "
        "faults ends the crashes."
    )

    def check(self, scope: Scope) -> None:
        self.within.check(scope)
        self.again.check(scope)
        self.after.check(scope)
        if self.servers is not None:
            self.servers.check(scope)
        body = scope.branch()
        body.in_attempts = False  # the next attempt would begin with the fault still on
        check_steps(self.steps, body)
        scope.merge(body)

    def run(self, context: Context) -> None:
        servers = () if self.servers is None else tuple(context.servers(self.servers))
        fault = CrashAtEachOperation(
            text="a crash before each kind of save", servers=servers, again=context.truth(self.again)
        )
        if context.truth(self.after):
            fault = CrashAfterEachSave(text="a crash after each kind of save", servers=servers)
        number = context.nemesis.begin(fault, line=self.place.line)
        until_ns = context.cluster.now_ns + context.duration(self.within)
        before = -1
        while fault.crashes.total() > before:
            if before >= 0 and context.cluster.now_ns >= until_ns:
                context.cluster.warn(CRASHES_CUT_SHORT)
                break
            before = fault.crashes.total()
            context.run(self.steps)
        context.nemesis.end(number)

    def words(self, n: int | None) -> str:
        whose = "" if self.servers is None else f" of {self.servers.words(n)}"
        again = "" if self.again.constant(n) is False else ", and another when that save has happened again"
        when = "after each kind of save" if self.after.constant(n) else f"before each kind of save{again}"
        return f"repeat with a crash{whose} {when}, for about {self.within.words(n)} at most"

    def blocks(self) -> tuple[Block, ...]:
        return (Block(self.steps),)
