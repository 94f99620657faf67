"""Repeats a failed run with one difference, for the explainer."""

from collections.abc import Callable
from dataclasses import replace

import msgspec

from raftkit.cluster.folders import Folders
from raftkit.model import SECOND, Clock, Code, Result, RunMode
from raftkit.model.evidence import FirstTimeouts
from raftkit.model.files import CrashedFolder, Repair
from raftkit.runner.repeating.tested_source import implementation
from raftkit.runner.request import RepairedFiles, RunRequest
from raftkit.runner.setup.assemble import assemble_side_run, run_unjudged
from raftkit.runner.setup.find_test import scope_for
from raftkit.runner.side_runs.folder_archive import write_archive
from raftkit.suite import Test
from raftkit.trace import Event, RpcSent, Trace
from raftkit.trace.messages import MessageKind, kind_of
from raftkit.worlds.python import FileUse, first_error

LONGEST_NS = 60 * SECOND
"""How long the servers' first timeouts are waited for."""
LOOK_NS = SECOND // 10
SERVERS = 5
SEED = "slow timers"

_measured: dict[tuple[str, RunMode, int], FirstTimeouts] = {}
"""By the digest of an implementation: many tests of one run fail for the same reason."""


class RunVariations(msgspec.Struct, frozen=True):
    """The ``Variations`` of ``explain.failed_run``, for a test of a suite."""

    request: RunRequest
    test: Test
    folders: Folders
    run: Callable[[RunRequest], Result]

    @property
    def clock_factor(self) -> int:
        return self.request.mode.clock_factor

    @property
    def adapter(self) -> str:
        """The file of the Raft, if it is a Python adapter."""
        path = self.request.location.raft.path
        return str(path) if FileUse.of(path).is_adapter and not self.request.location.is_app else ""

    def adapter_error(self) -> tuple[str, Code] | None:
        """Repeat the run, unless it is in another process, and return the first error that leaves the adapter."""
        if (mode := self.request.mode).isolate or mode.apart or mode.clock is Clock.REAL:
            return None
        return first_error(self.adapter, lambda: self.with_clock_factor(self.clock_factor))

    def with_repair(self, repair: Repair) -> Result:
        """Return the result with other contents of the servers' files."""
        return self.run(self.request.varied(RepairedFiles(repair)))

    def with_clock_factor(self, factor: int) -> Result:
        """Return the result with faster clocks."""
        mode = replace(self.request.mode, clock_factor=factor)
        return self.run(replace(self.request, mode=mode).varied())

    def first_timeouts(self) -> FirstTimeouts:
        """Return how long servers that hear nothing wait before they stand for election."""
        if self.request.mode.clock is Clock.REAL:
            return FirstTimeouts([])
        tested = implementation("", self.request.implementation, scope_for(self.request.mode))
        # An app may work only with the number of servers that the test has.
        servers = self.test.servers if self.request.location.is_app else SERVERS
        key = tested.digest, self.request.mode, servers
        if key not in _measured:
            _measured[key] = _first_timeouts(self.request, self.test, servers)
        return _measured[key]

    def keep_folder(self, crash: CrashedFolder) -> None:
        """Store a server's folder beside the trace."""
        write_archive(self.request.trace_file, crash)


def _first_timeouts(request: RunRequest, test: Test, servers: int) -> FirstTimeouts:
    """Start servers that cannot reach each other; return when each stood for election, if it did.

    An app may greet or ping the others long before. So a request counts only if it asks for votes, or its sender has a
    new term. If there is none, as with a PreVote under an unknown name, each server's newest kind of request counts.
    """
    stood: dict[int, int] = {}
    first_sent: dict[tuple[int, str], int] = {}

    def note(event: Event) -> None:
        assert isinstance(event, RpcSent)
        first_sent.setdefault((event.source, event.method), event.at_ns)
        if kind_of(event.method) is MessageKind.REQUEST_VOTE:
            stood.setdefault(event.source, event.at_ns)

    def term_of(server: int) -> int | None:
        state = group.get_state(server)
        return None if state is None else state[0]

    def watch_term(server: int) -> None:
        first = term_of(server)
        while server not in stood and term_of(server) == first:
            cluster.sleep(LOOK_NS)
        stood.setdefault(server, cluster.now_ns)

    def main() -> None:
        cluster.spawn(cluster.sleep, LONGEST_NS, name="limit")  # time must pass even if a constructor hangs
        cluster.boot()
        for server in range(servers):
            cluster.disconnect(server)
            cluster.spawn(watch_term, server, name="watches a term")
        while len(stood) < servers:
            cluster.sleep(SECOND)

    trace = Trace()
    trace.subscribe(note, RpcSent)
    group = assemble_side_run(
        request,
        replace(test, servers=servers, deviations=None, service="plain"),
        SEED,
        trace,
        needs_log=test.needs_log,
    )
    cluster = group.cluster
    run_unjudged(cluster.simulation, main, LONGEST_NS)
    times = stood or {server: at_ns for (server, _), at_ns in first_sent.items()}
    return FirstTimeouts(list(times.values()) if len(times) == servers else [], are_certain=bool(stood))
