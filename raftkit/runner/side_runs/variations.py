"""Repeats a failed run with one difference, for the explainer."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from raftkit.cluster.folders import Folders
from raftkit.model import SECOND, Clock, Code, Result, RunMode
from raftkit.model.file_changes import CrashedFolder
from raftkit.model.repair import Repair
from raftkit.runner.assemble import assemble_side_run, run_unjudged
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.folder_archive import write_archive
from raftkit.runner.subject import scope_for
from raftkit.runner.tested_source import implementation
from raftkit.suite import Test
from raftkit.trace import Event, RpcSent, Trace
from raftkit.worlds.inline import FileUse, first_error

LONGEST_NS = 60 * SECOND
"""How long the servers' first timeouts are waited for."""
SERVERS = 5
SEED = "slow timers"

_measured: dict[tuple[str, RunMode], list[int]] = {}
"""By the digest of an implementation: many tests of one run fail for the same reason."""


@dataclass(frozen=True, slots=True)
class RunVariations:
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
        first = self.request.trace_file
        return self.run(
            replace(self.request, trace_file="", first_trace_file=first, live_logs=False, repair=repair)
        )

    def with_clock_factor(self, factor: int) -> Result:
        """Return the result with faster clocks."""
        return self.run(
            replace(self.request, mode=replace(self.request.mode, clock_factor=factor), trace_file="")
        )

    def first_timeouts(self) -> list[int]:
        """Return how long servers that hear nothing wait before their first request."""
        if self.request.mode.clock is Clock.REAL:
            return []
        tested = implementation("", self.request.implementation, scope_for(self.request.mode))
        key = tested.digest, self.request.mode
        if key not in _measured:
            _measured[key] = _first_requests(self.request, self.test)
        return _measured[key] if len(_measured[key]) == SERVERS else []

    def keep_folder(self, crash: CrashedFolder) -> None:
        """Store a server's folder beside the trace."""
        write_archive(self.request.trace_file, crash)


def _first_requests(request: RunRequest, test: Test) -> list[int]:
    """Start servers that cannot reach each other; return when each sent its first request, if it did."""
    first: dict[int, int] = {}

    def note(event: Event) -> None:
        assert isinstance(event, RpcSent)
        first.setdefault(event.source, event.at_ns)

    def main() -> None:
        cluster.spawn(cluster.sleep, LONGEST_NS, name="limit")  # time must pass even if a constructor hangs
        cluster.boot()
        for server in range(SERVERS):
            cluster.disconnect(server)
        while len(first) < SERVERS:
            cluster.sleep(SECOND)

    trace = Trace()
    trace.subscribe(note, RpcSent)
    test = replace(test, servers=SERVERS, deviations=None, service="plain")
    cluster = assemble_side_run(request, test, SEED, trace).cluster
    run_unjudged(cluster.simulation, main, LONGEST_NS)
    return list(first.values())
