"""Clients of a service above Raft, and the judgement of what they saw."""

from raftkit.linearizability import MODELS
from raftkit.suite._field_types import WordSpec, declared, value
from raftkit.suite._step import Context, Step, StepTrait, step
from raftkit.suite.expressions import NUMBER, Expression, Scope
from raftkit.suite.steps._shared import check_count, count_of

MAX_CLIENTS = 20
MAX_KEYS = 10


@step("start_workload", traits=StepTrait.ONLY_FOR_RAFT)
class StartWorkload(Step):
    """Start clients of a replicated service. Their history must be linearizable at the end of the test."""

    model: str = declared(
        WordSpec(
            doc="With `register`, a key holds a string, and the operations are get, put, append and "
            "compare_and_set. With `list_append`, clients append to a list.",
            default="register",
            words=tuple(MODELS),
        )
    )
    clients: Expression = value(
        NUMBER, "How many clients, 1 to 20. Each sends one request at a time.", default="3"
    )
    keys: Expression = value(
        NUMBER,
        "Shared keys in use at a time, 1 to 10.",
        default="3",
    )

    gets: str = declared(
        WordSpec(
            doc="With `log`, a get is a command. With `read_index`, the client calls `read_index()`, and reads "
            "once that server has applied the index.",
            default="log",
            words=("log", "read_index"),
        )
    )

    @property
    def needs(self) -> tuple[str, ...]:
        return ("reads",) if self.gets == "read_index" else ()

    def check(self, scope: Scope) -> None:
        """Refuse absurd numbers."""
        check_count(self.clients, scope, MAX_CLIENTS, least=1, what="clients")
        check_count(self.keys, scope, MAX_KEYS, least=1, what="keys")

    def run(self, context: Context) -> None:
        """Start the clients, which run beside the steps."""
        if context.workload.has_begun:
            raise self.place.error(
                "a workload has begun already",
                advice="a test can have only one workload: use more clients instead of a second workload",
            )
        clients = count_of(self.clients, context, MAX_CLIENTS, least=1, what="clients")
        keys = count_of(self.keys, context, MAX_KEYS, least=1, what="keys")
        context.workload.begin(self.model, clients=clients, keys=keys, by_read_index=bool(self.needs))

    def words(self, n: int | None) -> str:
        return (
            f"start {self.clients.words(n)} clients of a {self.model} service with {self.keys.words(n)} keys"
        ) + (", whose gets use read_index()" if self.needs else "")


@step("check_linearizable", traits=StepTrait.ONLY_FOR_RAFT)
class CheckLinearizable(Step):
    """Stop the clients of `start_workload`, and check that their history is linearizable."""

    def run(self, context: Context) -> None:
        if not context.workload.has_begun:
            raise self.place.error("no workload has begun", advice="start_workload: {clients: 3}")
        context.workload.judge()

    def words(self, n: int | None) -> str:
        return "stop the workload's clients, and check that their history is linearizable"
