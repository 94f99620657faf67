"""Steps that trouble whole servers for a while: down, standing still, with bad disks, or clocks that are wrong."""

from raftkit.cluster.faults import (
    CrashServers,
    FailDisks,
    FailSnapshotReads,
    Fault,
    Freeze,
    SkewClocks,
    StallServices,
)
from raftkit.suite._field_types import value
from raftkit.suite._step import Context, Step, StepTrait, step
from raftkit.suite.expressions import (
    CHANCE,
    DURATION,
    MAYBE_SERVERS,
    NUMBER,
    TRUTH,
    Expression,
    Percentage,
    Scope,
)
from raftkit.suite.steps._shared import FaultStep, share_of
from raftkit.support.fields_only import fields_only

MILLION = 1_000_000
_PARTLY = ", after a partial write"


@fields_only
class OutageStep(FaultStep):
    """A fault of whole servers."""

    servers: Expression = value(MAYBE_SERVERS, "Which servers.")

    def struck(self, context: Context) -> tuple[tuple[int, ...], str]:
        """Return the affected servers, as numbers and as names."""
        servers = tuple(dict.fromkeys(context.servers(self.servers)))
        return servers, " ".join(f"S{server}" for server in servers)


@step("down", main="servers", traits=StepTrait.NEEDS_PERSISTER)
class DownStep(OutageStep):
    """Crash servers, then restart and reconnect them when the fault ends."""

    def make(self, context: Context) -> Fault | None:
        servers, names = self.struck(context)
        return CrashServers(text=f"{names} down", servers=servers) if servers else None

    def what(self, n: int | None) -> str:
        return f"take {self.servers.words(n)} down"


@step("freeze", main="servers")
class FreezeStep(OutageStep):
    """Pause servers' processes. Their clocks keep running, and their messages wait."""

    def make(self, context: Context) -> Fault | None:
        servers, names = self.struck(context)
        return Freeze(text=f"{names} frozen", servers=servers) if servers else None

    def what(self, n: int | None) -> str:
        return f"freeze {self.servers.words(n)}"


@step("stall", main="servers")
class StallStep(OutageStep):
    """Pause servers' state machines, even across restarts. Raft and the service's RPC handlers keep running."""

    def make(self, context: Context) -> Fault | None:
        servers, names = self.struck(context)
        return StallServices(text=f"services stall: {names}", servers=servers) if servers else None

    def what(self, n: int | None) -> str:
        return f"stall the services of {self.servers.words(n)}"


@step("unreadable_snapshot", main="servers", traits=StepTrait.NEEDS_PERSISTER)
class UnreadableSnapshotStep(OutageStep):
    """Python only: make `persister.read_snapshot()` raise OSError on servers that have a snapshot, even across
    restarts. A server that crashes as a result restarts when the fault ends.
    """

    def make(self, context: Context) -> Fault | None:
        servers, names = self.struck(context)
        return FailSnapshotReads(text=f"unreadable snapshots: {names}", servers=servers) if servers else None

    def what(self, n: int | None) -> str:
        return f"make the snapshots of {self.servers.words(n)} unreadable"


@step("disk_error", traits=StepTrait.NEEDS_PERSISTER)
class DiskErrorStep(OutageStep):
    """Make saves raise OSError and persist nothing. A server that crashes as a result restarts when the fault ends. For
    a Raft with its own files, a write or sync fails, or a write is partial.
    """

    nth: Expression | None = value(
        NUMBER,
        "Fail only each server's `nth` save after the fault begins.",
        optional=True,
    )
    chance: Expression = value(
        CHANCE,
        "The share of saves that fail, if there is no `nth`.",
        default="100%",
    )
    partial: Expression = value(
        TRUTH,
        "Simulate a full disk: a file write is short, and writing the rest raises OSError. The persister stays "
        "atomic.",
        default="false",
    )

    def check(self, scope: Scope) -> None:
        Step.check(self, scope)
        share_of(self.chance, scope.n)

    def make(self, context: Context) -> Fault | None:
        servers, names = self.struck(context)
        chance = context.value(self.chance)
        if not servers or not isinstance(chance, Percentage):
            return None
        nth = None if self.nth is None else context.number(self.nth)
        if nth is not None and nth < 1:
            raise self.place.error(f"there is no save number {nth}: the first is 1")
        is_partial = context.truth(self.partial)
        text = f"disks fail: {names}, {self._which(context.n)}{_PARTLY * is_partial}"
        return FailDisks(
            text=text, servers=servers, nth=nth, chance=float(chance.share), is_partial=is_partial
        )

    def _which(self, n: int | None) -> str:
        if self.nth is not None:
            return f"save number {self.nth.words(n)} of each"
        return "every save" if str(self.chance) == "100%" else f"{self.chance.words(n)} of all saves"

    def what(self, n: int | None) -> str:
        partly = "" if self.partial.constant(n) is False else _PARTLY
        return f"make the disks of {self.servers.words(n)} fail, {self._which(n)}{partly}"


@step("clock")
class SetClockWrong(OutageStep):
    """Make the time of day jump, or make clocks and timers drift."""

    ahead: Expression | None = value(DURATION, "How far the time of day jumps forward.", optional=True)
    behind: Expression | None = value(DURATION, "How far the time of day jumps back.", optional=True)
    fast: Expression | None = value(
        CHANCE,
        "With 10%, clocks gain 100 ms per second.",
        optional=True,
    )
    slow: Expression | None = value(
        CHANCE,
        "With 10%, clocks lose 100 ms per second. Must be below 100%.",
        optional=True,
    )

    def check(self, scope: Scope) -> None:
        """Refuse a clock that is right, and one that is wrong both ways."""
        Step.check(self, scope)
        given = [self.ahead, self.behind, self.fast, self.slow]
        if given == [None] * 4:
            raise self.place.error("`clock` changes no clock", advice="clock: {servers: leader, ahead: 1min}")
        for one, other, names in (
            (self.ahead, self.behind, "`ahead` and `behind`"),
            (self.fast, self.slow, "`fast` and `slow`"),
        ):
            if one is not None and other is not None:
                raise other.place.error(f"use only one of {names}")

    def make(self, context: Context) -> Fault | None:
        servers, names = self.struck(context)
        if not servers:
            return None
        ahead_ns = self._ns(self.ahead, context) - self._ns(self.behind, context)
        drift_ppm = self._ppm(self.fast, context) - self._ppm(self.slow, context)
        if drift_ppm <= -MILLION:
            raise self.place.error("a clock that is 100% slow stops: to pause a server, use `freeze`")
        text = f"{names}: {self._how(context.n)}"
        return SkewClocks(text=text, servers=servers, ahead_ns=ahead_ns, drift_ppm=drift_ppm)

    def _ns(self, expression: Expression | None, context: Context) -> int:
        return 0 if expression is None else context.duration(expression)

    def _ppm(self, expression: Expression | None, context: Context) -> int:
        share = None if expression is None else context.value(expression)
        return int(share.share * MILLION) if isinstance(share, Percentage) else 0

    def _how(self, n: int | None) -> str:
        words = (
            ("time of day {} ahead", self.ahead),
            ("time of day {} back", self.behind),
            ("clocks {} fast", self.fast),
            ("clocks {} slow", self.slow),
        )
        return ", ".join(text.format(what.words(n)) for text, what in words if what is not None)

    def what(self, n: int | None) -> str:
        return f"skew the clocks of {self.servers.words(n)}: {self._how(n)}"
