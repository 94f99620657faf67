"""What a Go lab adds to a run: the things that only its source and its build show."""

from dataclasses import replace

from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import BehaviourWarning, BeyondCourse, Failure, Result
from raftkit.model.failure_kinds import is_beyond_course
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.go_lab import unless_unusable, warnings_in_go
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.suite import PARTS


class GoLabInstrument(Instrument):
    """Warns of what ``go test`` would refuse or pass, and excuses a failure if the lab has another interface."""

    def __init__(self, request: RunRequest) -> None:
        self._request = request
        self._warnings: tuple[str, ...] = ()
        self._behaviour_warnings: tuple[BehaviourWarning, ...] = ()

    def listen(self, group: RaftGroup, record: Record) -> None:
        # By now the lab has been built, so the compiler has had the first word.
        from raftkit.runner.setup.go_build import build_warnings  # a Raft in Python needs nothing of Go

        request = self._request
        self._warnings = build_warnings(request.location, request.mode)
        if request.asks_go_test:
            self._behaviour_warnings = warnings_in_go(request.location, request.mode)

    def on_begin(self, run: SimulatedRun) -> None:
        for warning in self._behaviour_warnings:
            run.oracle_runner.step_warnings.add(warning)

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        verdict, failure = judgement
        if failure is None:
            return judgement
        request = self._request
        lacking_fields = run.cluster.lacking_fields
        verdict, failure = unless_unusable(
            request.location, request.mode, run.test, verdict, failure, lacking_fields
        )
        if verdict.is_failure and failure.beyond_course is None:
            failure = replace(failure, beyond_course=_beyond_course(run, failure))
        return Judgement(verdict, failure)

    def add_to(self, result: Result) -> Result:
        return replace(result, warnings=(*result.warnings, *self._warnings))


def _beyond_course(run: SimulatedRun, failure: Failure) -> BeyondCourse | None:
    """Return in what this run was stricter than the course's own test."""
    if not run.edition.tester.is_of_course or run.test.part not in PARTS:
        return None
    if run.test.id in run.edition.tester.lacks_tests:
        return BeyondCourse.TEST
    if is_beyond_course(failure.kind):
        return BeyondCourse.CHECK
    weather = run.cluster.weather
    return BeyondCourse.NETWORK if weather is not None and weather.has_struck else None
