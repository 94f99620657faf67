"""What a Go lab adds to a run: the things that only its source and its build show.

A field of ``ApplyMsg`` with another type than the lab's counts as missing. The service ignores a snapshot without
``SnapshotIndex`` or ``Snapshot``. Without ``SnapshotTerm``, the trace has no term, and ``CondInstallSnapshot`` gets
0.
"""

from dataclasses import replace

from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import ContractError
from raftkit.model import BeyondCourse, Failure, Remark, Result, Verdict
from raftkit.model.failure_kinds import is_beyond_course
from raftkit.oracles import Record
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.go_lab import go_remarks
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.suite import PARTS


class GoLabInstrument(Instrument):
    """Remarks on what ``go test`` would refuse or pass, and excuses a failure if the lab has another interface."""

    def __init__(self, request: RunRequest) -> None:
        self._request = request
        self._warnings: tuple[str, ...] = ()
        self._remarks: tuple[Remark, ...] = ()

    def listen(self, group: RaftGroup, record: Record) -> None:
        # By now the lab has been built, so the compiler has had the first word.
        from raftkit.runner.setup.go_build import build_warnings  # a Raft in Python needs nothing of Go

        request = self._request
        self._warnings = build_warnings(request.location, request.mode)
        if request.asks_go_test:
            self._remarks = go_remarks(request.location, request.mode)

    def on_begin(self, run: SimulatedRun) -> None:
        for remark in self._remarks:
            run.oracle_runner.step_remarks.add(remark)

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        verdict, failure = judgement
        if failure is None:
            return judgement
        verdict, failure = _unless_unusable(run, verdict, failure)
        if verdict.is_failure and failure.beyond_course is None:
            failure = replace(failure, beyond_course=_beyond_course(run, failure))
        return Judgement(verdict, failure)

    def add_to(self, result: Result) -> Result:
        return replace(result, warnings=(*result.warnings, *self._warnings))


def _unless_unusable(run: SimulatedRun, verdict: Verdict, failure: Failure) -> tuple[Verdict, Failure]:
    """Return a failure as it is, unless the test has snapshots and raftkit cannot use the lab's interface for them.

    Then the test is vacuous: the Raft may be correct with a service of its own. ``lacking_fields`` are those that the
    run has missed in ApplyMsg: the source alone shows neither their types, nor what another package declares.

    Raises:
        ContractError: The run has shown that not even the commands on applyCh can be read.
    """
    location, mode, test = run.request.location, run.request.mode, run.test
    lacking_fields = run.cluster.lacking_fields
    if location.is_go and (failure.kind, failure.variant) == ("ContractBroken", "ApplyMsg"):
        raise ContractError(
            "raftkit cannot read the commands on applyCh",
            where=str(location.path.parent),
            wanted=f"this field in ApplyMsg: {failure.expected}",
            advice="keep the lab's interface, or run your own tests with `raftkit gotest`",
        )
    # A key/value service reads its own snapshots. Only raftkit's check of their order rests on the fields' names.
    is_of_order = test.max_raft_state > 0 and failure.kind in ("AppliedOutOfOrder", "SnapshotWentBack")
    reads_snapshots = test.takes_snapshots or (is_of_order and run.edition.has_snapshots)
    if not (verdict.is_failure and location.is_go and reads_snapshots):
        return verdict, failure
    from raftkit.worlds.go import go_reader, unusable_for_snapshots

    reader = go_reader(location.roots[0], isolate=mode.isolate)
    if lacking_fields:
        fields = ", ".join(f"`{each}`" for each in lacking_fields)
        found, wanted = f"ApplyMsg has no field {fields}", f"ApplyMsg with {fields}"
    elif unusable := unusable_for_snapshots(reader, location.path.parent, run.edition.tester):
        found, wanted = unusable.found, unusable.wanted
    else:
        return verdict, failure
    return Verdict.VACUOUS, Failure(
        kind="OtherInterface",
        summary=f"snapshots could not be tested: {found}",
        expected=wanted,
        observed=f"the run ended with {failure.kind}, but this difference may be the cause",
        advice="keep the lab's interface, or run your own tests with `raftkit gotest`",
        where=failure.where,
    )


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
