"""A cluster with clients at work, and weather: what an oracle, or the tester's checks, would notice is overlooked."""

from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import patch

from raftkit.cluster import Cluster, ClusterOptions, Simulation
from raftkit.cluster.clients import Workload
from raftkit.cluster.clients._workload import Client
from raftkit.cluster.raft_group import RaftGroup, ServiceOptions
from raftkit.cluster.raft_group._applied_logs import AppliedLogs
from raftkit.contract import locate
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, Failure
from raftkit.trace import Event, Trace
from raftkit.worlds.python import PythonWorld

ROOT = Path(__file__).parents[3]
REFERENCE = ROOT / "impls" / "reference" / "raft.py"
MUTANTS = ROOT / "impls" / "mutants"

Weather = Callable[[RaftGroup, Random], None]


class Unjudged(AppliedLogs):
    """Takes whatever is applied: only clients are left to notice."""

    def record(self, server: int, index: int, command: Any, last_applied: int) -> None:
        self.applied[server][index] = command


class Ran:
    """What came out: a failure or none, the events, and the trace's digest."""

    def __init__(self, failure: Failure | None, events: list[Event], digest: str) -> None:
        self.failure = failure
        self.events = events
        self.digest = digest

    @property
    def kind(self) -> str:
        return self.failure.kind if self.failure else "passed"


def run(
    seed: int,
    weather: Weather,
    *,
    implementation: Path = REFERENCE,
    model: str = "register",
    servers: int = 3,
    unreliable: bool = False,
    snapshots: bool = False,
    logs_of: type[AppliedLogs] = AppliedLogs,
) -> Ran:
    """Three clients on two keys, and the weather; then what they saw is judged."""
    simulation = Simulation(PythonWorld(locate(str(implementation)), f"{seed}", delays=False), f"{seed}")
    trace, events = Trace(), list[Event]()
    trace.subscribe(events.append)
    shape = ClusterOptions(servers=servers, unreliable=unreliable)
    cluster = Cluster(simulation, f"{seed}", trace, shape)
    group = RaftGroup(cluster, range(servers), ServiceOptions(snapshots=snapshots))
    group.logs = logs_of(range(servers))
    workload = Workload(group, f"{seed}")
    failure = None

    def main() -> None:
        cluster.boot()
        workload.begin(model, clients=3, keys=2)
        weather(group, cluster.rng)
        workload.judge()

    try:
        simulation.run(main, limit_ns=120 * SECOND)
    except RunFailed as error:
        failure = error.failure
    finally:
        simulation.close()
    return Ran(failure, events, trace.digest)


def calm(group: RaftGroup, rng: Random) -> None:
    """Nothing happens."""
    cluster = group.cluster
    cluster.sleep(2 * SECOND)


def changeable(group: RaftGroup, rng: Random) -> None:
    """One server after the other is cut off, or crashes, or both."""
    cluster = group.cluster
    for _ in range(8):
        victim = rng.randrange(cluster.n)
        (cluster.crash if rng.random() < 0.5 else cluster.disconnect)(victim)
        cluster.sleep(rng.randint(200, 900) * MS)
        if not cluster.is_alive(victim):
            cluster.restart(victim)
        cluster.connect(victim)
        cluster.sleep(rng.randint(0, 300) * MS)


def leaders_cut_off(group: RaftGroup, rng: Random) -> None:
    """Whoever leads is cut off from the others for a second; it does not know, and clients reach it."""
    cluster = group.cluster
    for _ in range(4):
        leader = group.check_one_leader()
        cluster.disconnect(leader)
        cluster.sleep(SECOND)
        cluster.connect(leader)


def everybody_crashes(group: RaftGroup, rng: Random) -> None:
    """All at once, and all come back."""
    cluster = group.cluster
    for _ in range(3):
        cluster.sleep(SECOND)
        for server in range(cluster.n):
            cluster.crash(server)
        for server in range(cluster.n):
            cluster.restart(server)
            cluster.connect(server)
    cluster.sleep(SECOND)


def nobody_hears_anybody(group: RaftGroup, rng: Random) -> None:
    """From the first moment to the last."""
    cluster = group.cluster
    for server in range(cluster.n):
        cluster.disconnect(server)
    cluster.sleep(3 * SECOND)


def gets_past_the_log() -> AbstractContextManager[object]:
    """Meanwhile, a get bypasses the log at any server that claims leadership."""

    def says_that_it_leads(client: Client) -> bool:
        state = client._group.get_state(client._server)
        return state is not None and state[1]

    return patch.object(Client, "_may_look", says_that_it_leads)
