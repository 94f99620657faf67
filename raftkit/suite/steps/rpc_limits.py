"""Steps that hold an implementation to a budget: messages, bytes, the size of its saved state."""

from raftkit.model import seconds
from raftkit.suite._field_types import value
from raftkit.suite._step import Context, Step, StepTrait, step
from raftkit.suite.expressions import NUMBER, Expression, Name, Scope
from raftkit.support.fields_only import fields_only

_ADVICE = {
    "rpcs": "send each follower at most ten heartbeats a second, and send more only for new entries or after a refusal",
    "bytes_sent": "send each follower only the entries from its next index on, and raise that index after a success",
}


@fields_only
class _CheckTraffic(Step):
    """A budget of what is sent, between two bounds."""

    since: Expression = value(
        NUMBER,
        "An earlier count to subtract.",
        default="0",
    )
    at_least: Expression = value(NUMBER, "The minimum.", default="0")
    at_most: Expression | None = value(NUMBER, "The maximum.", optional=True)

    def check(self, scope: Scope) -> None:
        """Refuse a budget without bounds."""
        Step.check(self, scope)
        if self.at_most is None and self.at_least.constant(scope.n) == 0:
            raise self.place.error(
                f"`{self.name}` needs `at_least` or `at_most`", advice=f"{self.name}: {{at_most: 100}}"
            )

    def _judge(self, context: Context, counter: str, count: int, what: str) -> None:
        used, least = count - context.number(self.since), context.number(self.at_least)
        most = None if self.at_most is None else context.number(self.at_most)
        unit = "bytes" if what == "Bytes" else what
        period = self._period(context, counter)
        sent = f"{used:,} {unit} were sent {period.partition(', ')[0]}"
        if most is not None and used > most:
            raise context.fail(
                f"TooMany{what}",
                f"{sent}, but the limit is {most:,}",
                expected=f"at most {most:,} {unit}",
                observed=f"{used:,} {unit} {period}",
                advice=_ADVICE[counter],
            )
        if used < least:
            raise context.fail(
                f"TooFew{what}",
                f"{sent}, but the minimum is {least:,}",
                expected=f"at least {least:,} {unit}",
                observed=f"{used:,} {unit} {period}",
            )

    def _period(self, context: Context, counter: str) -> str:
        """Return the period that the count covers, as in ``in 1.000s, from t=2.100s to t=3.100s``."""
        now_ns, since = context.cluster.now_ns, context.number(self.since)
        node = self.since.node
        reading = context.run_state.readings.get(node.name) if isinstance(node, Name) else None
        # The variable may have been changed since, or hold another counter.
        if reading and (reading.name, reading.value) == (counter, since):
            return f"in {seconds(now_ns - reading.at_ns)}, from t={seconds(reading.at_ns)} to t={seconds(now_ns)}"
        if since == 0:
            return f"in the first {seconds(now_ns)} of the test"
        return f"after the first {since:,}, up to t={seconds(now_ns)}"

    def _words(self, what: str, n: int | None) -> str:
        parts = [] if self.at_least.constant(n) == 0 else [f"at least {self.at_least.words(n)}"]
        parts += [] if self.at_most is None else [f"at most {self.at_most.words(n)}"]
        start = "" if self.since.constant(n) == 0 else f" since {self.since.words(n)}"
        return f"check that {' and '.join(parts) or 'any number of'} {what} were sent{start}"


@step("check_rpcs", traits=StepTrait.ONLY_CHECKS | StepTrait.COUNTS_MESSAGES)
class CheckRpcs(_CheckTraffic):
    """Check how many RPCs have reached servers. To count from a later point, put `let: {old: rpcs}` there, and use
    `since: old`.
    """

    def run(self, context: Context) -> None:
        self._judge(context, "rpcs", context.cluster.rpcs_received(), "RPCs")

    def words(self, n: int | None) -> str:
        return self._words("RPCs", n)


@step("check_bytes", traits=StepTrait.ONLY_CHECKS | StepTrait.COUNTS_MESSAGES)
class CheckBytes(_CheckTraffic):
    """Like `check_rpcs`, but for the bytes of RPCs sent (`bytes_sent`)."""

    def run(self, context: Context) -> None:
        self._judge(context, "bytes_sent", context.cluster.bytes_sent(), "Bytes")

    def words(self, n: int | None) -> str:
        return self._words("bytes", n)


@step("check_saved_state", traits=StepTrait.ONLY_CHECKS | StepTrait.NEEDS_PERSISTER)
class CheckSavedState(Step):
    """Check the size of every server's persisted Raft state."""

    bytes_below: Expression = value(NUMBER, "The state must be smaller than this many bytes.")

    def run(self, context: Context) -> None:
        size, bound = context.cluster.largest_saved_state(), context.number(self.bytes_below)
        if size >= bound:
            raise context.fail(
                "SavedStateTooLarge",
                f"a server's persisted Raft state takes {size:,} bytes, but must stay below {bound:,}",
                expected=f"less than {bound:,} bytes",
                observed=f"{size:,} bytes at t={seconds(context.cluster.now_ns)}",
                advice="remove the entries that a snapshot contains, and save the log again",
            )

    def words(self, n: int | None) -> str:
        return f"check that no persisted Raft state takes {self.bytes_below.words(n)} bytes or more"
