"""Steps for reads that bypass the log, and for transfers of leadership."""

from raftkit.suite._field_types import Saved, saves, value
from raftkit.suite._step import Context, Step, step
from raftkit.suite.expressions import DURATION, MAYBE_SERVER, MAYBE_SERVERS, Expression, ValueKind


class ReadStep(Step):
    """A step that calls ``read_index``."""

    @property
    def needs(self) -> tuple[str, ...]:
        return ("reads",)


@step("read", main="server")
class Read(ReadStep):
    """Call `read_index()` on servers, which may refuse or wait. The oracle `fresh_reads` checks each answer, even a
    late one. A paused server gets the call when it resumes.
    """

    server: Expression = value(MAYBE_SERVERS, "Which servers.")
    wait: Expression = value(DURATION, "How long to wait for answers.", default="0ms")
    save_index: Saved | None = saves(
        ValueKind.ANY,
        "The last index returned in time, or `none`.",
    )

    def run(self, context: Context) -> None:
        until_ns = context.cluster.now_ns + context.duration(self.wait)
        reads = [context.group.reads.begin(server) for server in context.servers(self.server)]
        for read in reads:
            context.group.reads.wait(read, until_ns)
        indexes = [read.index for read in reads if read.index is not None]
        context.save(self.save_index, indexes[-1] if indexes else None)

    def words(self, n: int | None) -> str:
        return f"ask {self.server.words(n)} for a read"


@step("check_reads", main="within")
class CheckReads(ReadStep):
    """Check, without sending a command, that the leader's `read_index()` returns an index that its service then
    applies. Its earlier reads must return, too. If no fault is active, every other member must also answer or refuse
    a new read and all earlier ones.
    """

    within: Expression = value(
        DURATION,
        "Limit per answer. An RPC can take 7 s to fail.",
        default="15s",
    )

    def run(self, context: Context) -> None:
        is_calm = not context.cluster.troubles() and not context.nemesis.troubles()
        context.group.reads.check(context.duration(self.within), is_calm=is_calm)

    def words(self, n: int | None) -> str:
        return f"check that a read is served within {self.within.words(n)}, without a command"


@step("transfer_leadership")
class TransferLeadership(Step):
    """Call `transfer_leadership()`, without waiting. The server may ignore the call."""

    server: Expression = value(MAYBE_SERVER, "The server that gets the call.")
    to: Expression = value(MAYBE_SERVER, "The intended new leader.")

    @property
    def needs(self) -> tuple[str, ...]:
        return ("transfer",)

    def run(self, context: Context) -> None:
        server, to = context.maybe_server(self.server), context.maybe_server(self.to)
        if server is not None and to is not None:
            context.group.transfer_leadership(server, to)

    def words(self, n: int | None) -> str:
        return f"ask {self.server.words(n)} to transfer its leadership to {self.to.words(n)}"
