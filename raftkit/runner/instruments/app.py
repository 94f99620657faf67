"""What an app adds to a run. raftkit only infers an app's state, so it must not accuse the app by a wrong inference."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace

from raftkit.cluster import Cluster
from raftkit.cluster.faults import FaultInjector
from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, Result
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.app_saving import find_saving
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.suite import Test
from raftkit.trace import Event, RpcReplied, RpcSent
from raftkit.trace.calls import Call


class AppInstrument(Instrument):
    """Creating it may make a side run, which shows whether the app saves its state."""

    def __init__(self, request: RunRequest, test: Test) -> None:
        self._saving = find_saving(request, test)

    def listen(self, group: RaftGroup, record: Record) -> None:
        assert group.cluster.app is not None
        self._group = group
        self._app = group.cluster.app
        self._app.saving = self._saving
        self._compaction = CompactionCheck(group.cluster, record)

    @contextmanager
    def around_boot(self, run: SimulatedRun) -> Iterator[None]:
        yield
        if run.test.needs_persister:
            self._app.refuse_without_saving()

    def around_steps(self, run: SimulatedRun) -> AbstractContextManager[None]:
        return self._compaction.deciding(run.faults)

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        self._app.refuse_if_in_doubt(judgement.verdict, judgement.failure)
        if judgement.failure is None:
            return judgement
        return Judgement(*self._app.unless_delayed(judgement.verdict, judgement.failure))

    def add_to(self, result: Result) -> Result:
        app = self._app
        warnings = [*app.warnings, *result.warnings]
        has_saved_entries = app.saves and result.commits > 0
        if not has_saved_entries:
            # Its files may be mere output, and it may sync only its log.
            about_files = self._group.cluster.folders.warnings
            warnings = [warning for warning in warnings if warning not in about_files]
        variables = app.first.variables if app.first else ""
        return replace(result, warnings=tuple(warnings), app_variables=variables)


# If its adapter does not say, raftkit must decide whether an app has compacted its log or lost its beginning.
#
# Both leave the same list. But only a server that has compacted still counts the entries that it has dropped: with two
# entries left, it accepts a heartbeat for index 12, or sends one.
#
# A variable such as ``last_included_index`` shows a compaction, too. If the entries come back, they were lost, and the
# test fails. If the run shows neither, raftkit asks for ``compacts``.

OLD_REQUESTS_NS = 50 * MS
"""A request that leaves so soon after the cut may have been made before it."""
LONGEST_WAIT_NS = 5 * SECOND
"""Enough for an election and a heartbeat."""


class CompactionCheck:
    """Reads the messages of servers whose logs are cut, and ends the test as soon as one confirms a compaction."""

    def __init__(self, cluster: Cluster, record: Record) -> None:
        assert cluster.app is not None
        self._cluster, self._app, self._record = cluster, cluster.app, record
        self._empty_index: int | None = None  # the last index of a log without entries: 0, or -1
        cluster.trace.subscribe(self._on_message, RpcSent, RpcReplied)

    @contextmanager
    def deciding(self, faults: FaultInjector) -> Iterator[None]:
        """If the steps in the block end or fail while a log is cut, give its server the chance to show why."""
        try:
            yield
        except RunFailed as error:
            kind = error.failure.kind
            # No compaction excuses two leaders or two votes in a term.
            if not (has_trait(kind, Trait.SAFETY) and has_trait(kind, Trait.TERM)):
                self._wait_for_heartbeats(faults)
            raise
        self._wait_for_heartbeats(faults)

    def _wait_for_heartbeats(self, faults: FaultInjector) -> None:
        cluster = self._cluster
        if not self._app.cut_logs:
            return
        faults.heal()
        for server in range(cluster.n):
            if server in self._app.cut_logs and not cluster.is_alive(server):
                cluster.restart(server)
            cluster.connect(server)
        cluster.sleep(LONGEST_WAIT_NS)

    def _on_message(self, event: Event) -> None:
        assert isinstance(event, RpcSent | RpcReplied)
        call = self._record.calls.get(event.call)
        if call is None:
            return
        if type(event) is RpcSent:
            self._check(event.source, call)
        elif call.is_accepted:
            self._check(event.target, call)

    def _check(self, server: int, call: Call) -> None:
        """The server has sent or accepted this request, and so claims to have a log that reaches its index."""
        append, cut = call.append, self._app.cut_logs.get(server)
        if cut is not None and call.is_snapshot:
            raise self._app.compacted(server)
        if append is None:
            return
        if self._empty_index is None or append.prev_index < self._empty_index:
            self._empty_index = append.prev_index
        if cut is not None and call.sent_ns > cut.at_ns + OLD_REQUESTS_NS:
            knows_term = append.prev_term > 0  # many apps say 0 for any index that they lack
            if knows_term and append.prev_index - self._empty_index > cut.entries:
                raise self._app.compacted(server)
