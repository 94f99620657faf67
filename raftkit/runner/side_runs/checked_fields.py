"""Repeats a run that has passed with a recording of the servers' fields, and gives that to the invariants."""

import time
from dataclasses import replace

from raftkit.explain.violations import failure_of_step
from raftkit.invariants.check import check_fields
from raftkit.model import Result, Verdict
from raftkit.runner.child.messages import FieldsChecked
from raftkit.runner.instruments import progress
from raftkit.runner.request import ForCheck, RunRequest
from raftkit.runner.side_runs.collector import record_passed
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.runner.side_runs.saved_disks import SavedDisks


def check_passed(request: RunRequest, passed: Result) -> FieldsChecked:
    """Return the violations of a run. They have no lines yet, since no statements are recorded."""
    disks = SavedDisks()
    try:
        recording, events = record_passed(
            request, passed, ForCheck(first_trace_file=passed.trace_file), disks
        )
    except InvalidRecording:
        return FieldsChecked(blind_spot="the recording of the fields cannot be read", has_skipped=True)
    with progress.reported_by(time.monotonic_ns):  # a long check must not look like a hang
        check = check_fields(recording, events, disks)
    return FieldsChecked(
        violations=tuple(map(failure_of_step, check.steps)),
        blind_spot=check.left_out,
        rules=len(check.rules),
        has_skipped=check.has_skipped,
        suspicions=check.suspicions,
    )


def with_sought_step(request: RunRequest, passed: Result) -> Result:
    """Return the run of a finding as a failure, if it has the violation that its mode names."""
    check = check_passed(request, passed)
    for step in check.violations:
        if step.variant == request.mode.sought_step:
            failure = replace(step, is_watch_deferred=True)
            return replace(
                passed, verdict=Verdict.FAILED, reason=f"{step.kind}: {step.summary}", failure=failure
            )
    warnings = (
        [f"not all rules of Raft were checked in {passed.id}: {check.blind_spot}"] if check.blind_spot else []
    )
    return replace(passed, warnings=(*passed.warnings, *warnings))
