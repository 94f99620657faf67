"""Steps for a key/value service of the user's: calls through its clerks, and the checks of what they saw."""

from raftkit.cluster.clerks import CallKind, Clerks
from raftkit.suite._field_types import WordSpec, declared, value
from raftkit.suite._step import Context, Step, step
from raftkit.suite.expressions import DURATIONS, NUMBER, SERVERS, TRUTH, Expression, Scope
from raftkit.suite.steps._shared import check_count, count_of
from raftkit.suite.steps.checks import refuse_faults
from raftkit.suite.steps.message_faults import ends_ns
from raftkit.support.fields_only import fields_only

MAX_KEYS = 100
MAX_BYTES = 10_000


@fields_only
class ClerkStep(Step):
    """A step that only a test with ``clerks`` can have."""

    def clerks(self, context: Context) -> Clerks:
        """Return the clerks of the running test."""
        assert context.run_state.clerks is not None
        return context.run_state.clerks

    def clerk_number(self, clerk: Expression, context: Context) -> int:
        """Evaluate a field that names a clerk."""
        number, count = context.number(clerk), self.clerks(context).count
        if not 0 <= number < count:
            raise clerk.place.error(f"there is no clerk {number}: the test has the clerks 0 to {count - 1}")
        return number


@step("call", main="kind")
class ClerkCallStep(ClerkStep):
    """Make one call through a clerk. raftkit chooses the value, and records the answer for `check_service`."""

    kind: str = declared(
        WordSpec(
            doc="With versioned keys, `put` and `append` are a Put with the highest known version, then a Get "
            "unless the Put returns OK. `refused` is a Put with a wrong version, or a Get of a missing key.",
            words=tuple(CallKind),
        )
    )
    clerk: Expression = value(NUMBER, "An idle clerk, numbered from 0.", default="0")
    key: Expression = value(NUMBER, "Which key: 0 means `k0`.", default="0")
    bytes: Expression = value(
        NUMBER, "Pads the value or missing key to this length, at most 10000.", default="0"
    )
    wait: Expression = value(
        TRUTH,
        "Wait for the answer, and fail after 20 s.",
        default="true",
    )

    def run(self, context: Context) -> None:
        clerks, clerk = self.clerks(context), self.clerk_number(self.clerk, context)
        if clerks.is_busy(clerk):
            raise self.place.error(
                f"clerk {clerk} is busy", advice="use another clerk, or put `check_service` before this step"
            )
        key, size = f"k{context.number(self.key)}", count_of(self.bytes, context, MAX_BYTES, what="bytes")
        clerks.call(clerk, CallKind(self.kind), key, wait=context.truth(self.wait), size=size)

    def words(self, n: int | None) -> str:
        waits = ", without waiting" if self.wait.constant(n) is False else ""
        return f"let clerk {self.clerk.words(n)} make a call: {self.kind} key {self.key.words(n)}{waits}"


@step("start_clerks")
class StartClerks(ClerkStep):
    """Let all idle clerks make random calls in the background, until `check_service`."""

    keys: Expression = value(NUMBER, "Shared keys, 1 to 100.", default="3")
    pause: Expression = value(
        DURATIONS, "Each clerk's wait before its next one to three calls.", default="10ms..100ms"
    )

    def check(self, scope: Scope) -> None:
        Step.check(self, scope)
        check_count(self.keys, scope, MAX_KEYS, least=1, what="keys")

    def run(self, context: Context) -> None:
        clerks = self.clerks(context)
        idle = [clerk for clerk in range(clerks.count) if not clerks.is_busy(clerk)]
        keys = count_of(self.keys, context, MAX_KEYS, least=1, what="keys")
        clerks.start(idle, keys, ends_ns(self.pause, context))

    def words(self, n: int | None) -> str:
        return f"let the clerks make random calls on {self.keys.words(n)} keys"


@step("limit_clerk")
class LimitClerk(ClerkStep):
    """Let a clerk reach only some servers, until `check_service`. Otherwise a clerk reaches all connected servers,
    also across a `partition`."""

    clerk: Expression = value(NUMBER, "Which clerk, from 0.")
    to: Expression = value(SERVERS, "Reachable servers.")

    def run(self, context: Context) -> None:
        self.clerks(context).limit(self.clerk_number(self.clerk, context), context.servers(self.to))

    def words(self, n: int | None) -> str:
        servers = "no server" if self.to.constant(n) in ([], ()) else f"only {self.to.words(n)}"
        return f"let clerk {self.clerk.words(n)} reach {servers}"


@step("check_service")
class CheckService(ClerkStep):
    """After all faults have ended, stop the clerks and read each key. Open calls must return within 20 s, persisted
    Raft state must not exceed 8 times `max_raft_state`, and the history must be linearizable.
    """

    snapshot_bytes: Expression | None = value(
        NUMBER, "The maximum snapshot size. Default: no limit.", optional=True
    )
    every_server: Expression = value(
        TRUTH,
        "Read each key at each server, by making each server leader in turn.",
        default="false",
    )

    def run(self, context: Context) -> None:
        refuse_faults(self, context)
        bound = None if self.snapshot_bytes is None else context.number(self.snapshot_bytes)
        self.clerks(context).check(bound)
        if context.truth(self.every_server):
            self.clerks(context).check_every_server(context.group.get_state)

    def words(self, n: int | None) -> str:
        checks = "check that calls return, that logs are trimmed, and that the history is linearizable"
        return f"stop the clerks; {checks}" + (
            "; read at every server" if self.every_server.constant(n) else ""
        )
