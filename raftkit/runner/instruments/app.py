"""What an app adds to a run. raftkit only infers an app's state, so it must not accuse the app by a wrong inference."""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import replace

from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import Result
from raftkit.oracles import Record
from raftkit.runner.instruments.app_compaction import CompactionCheck
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.app_saving import find_saving
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.suite import Test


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
