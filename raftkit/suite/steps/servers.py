"""Steps that act on servers and the network: disconnect, crash, bring back, change the network."""

from raftkit.cluster.faults import WHENS, CrashAtPoint, Fault
from raftkit.errors import SuiteError
from raftkit.suite._field_types import Saved, WordSpec, declared, saves, value
from raftkit.suite._step import Context, Step, StepTrait, step
from raftkit.suite.expressions import (
    DURATION,
    MAYBE_SERVERS,
    NUMBER,
    SERVERS,
    TRUTH,
    Expression,
    Scope,
    ValueKind,
)
from raftkit.suite.steps._shared import FaultStep


@step("disconnect", main="servers")
class Disconnect(Step):
    """Disconnect servers from the network. They keep running."""

    servers: Expression = value(SERVERS, "Which servers.")

    def run(self, context: Context) -> None:
        """Cut off one after the other."""
        for server in context.servers(self.servers):
            context.cluster.disconnect(server)

    def words(self, n: int | None) -> str:
        return f"disconnect {self.servers.words(n)}"


@step("connect", main="servers")
class Connect(Step):
    """Reconnect servers to the network."""

    servers: Expression = value(SERVERS, "Which servers.")

    def run(self, context: Context) -> None:
        """Connect one after the other."""
        for server in context.servers(self.servers):
            context.cluster.connect(server)

    def words(self, n: int | None) -> str:
        return f"connect {self.servers.words(n)}"


@step("crash", main="servers", traits=StepTrait.NEEDS_PERSISTER)
class Crash(FaultStep):
    """Crash servers. They lose all state that they have not persisted."""

    servers: Expression = value(
        MAYBE_SERVERS,
        "Which servers.",
    )
    when: str | None = declared(
        WordSpec(
            doc="Crash only the first server that reaches this point. `after_snapshot` follows the save of a "
            "new snapshot. `before_reply` is between a handler's save and its reply. `during_apply` is "
            "before the service gets an entry.",
            words=tuple(WHENS),
        ),
        optional=True,
    )
    nth: Expression | None = value(
        NUMBER,
        "With `when`: crash the `nth` time that any of the servers reaches the point. Default: 1.",
        optional=True,
    )
    for_: Expression | None = value(
        DURATION,
        "With `when`: after this time, restart the crashed server, or cancel the crash. Default: the server "
        "stays down.",
        optional=True,
    )

    def check(self, scope: Scope) -> None:
        """Refuse ``nth`` or ``for`` without ``when``, and an immediate crash of no server."""
        Step.check(self, scope)
        if self.when is None and self.servers.check(scope) is ValueKind.NONE:
            raise self._nobody()
        if self.when is None and self.nth is not None:
            raise self.nth.place.error("`nth` needs `when`: it counts how often a server reaches that point")
        if self.when is None and self.for_ is not None:
            raise self.for_.place.error(
                "`for` needs `when`; to restart servers after some time, use `down`",
                advice="down: {servers: leader, for: 1s}",
            )

    def check_background(self) -> None:
        """Refuse a background crash whose servers would never restart."""
        if self.when is None or self.for_ is None:
            raise self.place.error(
                "a crash in the background needs `when` and `for`", advice="down: {servers: 0, for: 1s}"
            )

    def make(self, context: Context) -> Fault | None:
        servers = tuple(context.servers(self.servers))
        if not servers or self.when is None:
            return None
        nth = 1 if self.nth is None else context.number(self.nth)
        text = self.what(context.n)
        return CrashAtPoint(
            text=text, servers=servers, when=self.when, nth=nth, comes_back=self.for_ is not None
        )

    def run(self, context: Context) -> None:
        """Crash one after the other; one that is down stays down. With ``when``: lie in wait, and go on."""
        if self.when is not None:
            FaultStep.run(self, context)
            return
        servers = context.maybe_servers(self.servers)
        if servers is None:
            raise self._nobody()
        for server in servers:
            context.cluster.crash(server)

    def _nobody(self) -> SuiteError:
        return self.servers.place.error("there is no server to crash")

    def what(self, n: int | None) -> str:
        if self.when is None:
            return f"crash {self.servers.words(n)}"
        time = "" if self.nth is None else f" {self.nth.words(n)} times"
        return f"crash the first of {self.servers.words(n)} to reach this point{time}: {self.when.replace('_', ' ')}"


@step("wipe", main="servers", traits=StepTrait.NEEDS_PERSISTER)
class Wipe(Step):
    """Crash servers, and erase their disks. This is safe only for a server that has never received a message; otherwise
    use `replace_disk`.
    """

    servers: Expression = value(SERVERS, "Which servers. A server that is down keeps its data.")

    def run(self, context: Context) -> None:
        for server in context.servers(self.servers):
            context.cluster.crash(server, wipes=True)

    def words(self, n: int | None) -> str:
        return f"crash {self.servers.words(n)} with the loss of all saved data"


@step("restart", main="servers")
class Restart(Step):
    """Restart servers from their persisted state. Running servers crash first."""

    servers: Expression = value(SERVERS, "Which servers.")
    connect: Expression = value(TRUTH, "Also connect them.", default="true")

    def run(self, context: Context) -> None:
        """Start and connect one after the other, as the lab does."""
        connect = context.truth(self.connect)
        for server in context.servers(self.servers):
            context.cluster.restart(server)
            if connect:
                context.cluster.connect(server)

    def words(self, n: int | None) -> str:
        """Name the servers, and say when they stay cut off."""
        constant = self.connect.constant(n)
        if constant is None:
            return f"restart {self.servers.words(n)}; connect: {self.connect.words(n)}"
        return f"restart {self.servers.words(n)}" + ("" if constant else ", not connected yet")


@step("network", main="condition")
class NetworkStep(Step):
    """Change network settings. Omitted settings stay the same."""

    condition: str | None = declared(
        WordSpec(
            doc="An `unreliable` network loses 10% of requests and 10% of replies, and delays requests by up to "
            "26 ms.",
            words=("reliable", "unreliable"),
        ),
        optional=True,
    )
    long_reordering: Expression | None = value(
        TRUTH,
        "Delay two in three replies by 200 to 2200 ms.",
        optional=True,
    )

    def check(self, scope: Scope) -> None:
        """Refuse a step that changes nothing."""
        Step.check(self, scope)
        if self.condition is None and self.long_reordering is None:
            raise self.place.error("`network` changes nothing", advice="network: unreliable")

    def run(self, context: Context) -> None:
        """Set both conditions in one go."""
        reordering = None if self.long_reordering is None else context.truth(self.long_reordering)
        unreliable = None if self.condition is None else self.condition == "unreliable"
        context.cluster.set_network(unreliable=unreliable, long_reordering=reordering)

    def words(self, n: int | None) -> str:
        parts = [] if self.condition is None else [f"make the network {self.condition}"]
        if self.long_reordering is not None:
            held = self.long_reordering.constant(n)
            parts.append(
                {True: "reorder replies with long delays", False: "stop reordering replies"}.get(
                    held is True if isinstance(held, bool) else None,  # type: ignore[arg-type]
                    f"reorder replies: {self.long_reordering.words(n)}",
                )
            )
        return "; ".join(parts)


@step("pick_server")
class PickServer(Step):
    """Pick a server at random."""

    save: Saved = saves(ValueKind.SERVER, "The server, or `none` if `from` is empty.", required=True)
    from_: Expression = value(SERVERS, "The candidates.", default="all")

    def run(self, context: Context) -> None:
        servers = context.servers(self.from_)
        picked = servers[context.rng.randrange(len(servers))] if servers else None
        context.save_server(self.save, picked)

    def words(self, n: int | None) -> str:
        return f"pick `{self.save.name}` at random from {self.from_.words(n)}"
