"""The step that cuts a workload at every kind of save."""

from raftkit.cluster.faults import CrashAfterEachSave, CrashAtEachOperation
from raftkit.model.evidence import CRASHES_CUT_SHORT
from raftkit.suite._field_types import value
from raftkit.suite._step import BodyStep, Context, Step, StepTrait, check_steps, step
from raftkit.suite.expressions import DURATION, SERVERS, TRUTH, Expression, Scope
from raftkit.suite.steps._shared import steps_field


@step("crash_at_each_operation", main="within", beside=True, traits=StepTrait.NEEDS_PERSISTER)
class EachOperation(BodyStep):
    """Test recovery at every crash point: each place where the implementation persists state. A server that reaches a
    new point crashes just before the write, and restarts at once. The steps repeat until a round reaches no new
    point. For a Raft with its own files, a point is identified by the file operation, its calling lines, and the
    previous operation. With `--disk power` or `posix`, a point with unsynced changes is tried several times: the
    crash loses the written data, all changes, none, or a random part.
    """

    within: Expression = value(
        DURATION,
        "No round begins after this time; a warning then says that some points may be untested.",
    )
    servers: Expression | None = value(SERVERS, "Which servers may crash. Default: all.", optional=True)
    again: Expression = value(
        TRUTH,
        "After the server has redone the interrupted write, crash it before the next such write. This exposes "
        "leftovers such as temporary files.",
        default="false",
    )
    after: Expression = value(
        TRUTH,
        "Crash just after each write instead; `again` is ignored. In Python and Go, a point includes the lines "
        "that call the persister. Some InstallSnapshot requests are delayed by up to 2 s, so they can arrive "
        "after a restart. After a write that truncates the log, the server crashes a second time, and is then "
        "cut off for one second.",
        default="false",
    )
    steps: tuple[Step, ...] = steps_field(
        "One round, which must tolerate any crash. A full `heal` ends the crashes."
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
