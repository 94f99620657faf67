"""Which failures can have an instrumented rerun, and how much processor time raftkit spends on that unasked.

Go's data races, runs that were stopped from outside, and failures that are already fully explained cannot have one.
``raftkit/sessions/batch/plan/second_runs`` chooses among the others.

A failure is left out if its instrumented rerun would take more than 10 s. If that leaves defects without any, the
quickest gets 30 s; in ``gotest``, a hang or a service gets 60 s. ``raftkit why`` allows 960 s. In ``gotest``, the
second run has the limits of its test, and reading it may take 120 s, or 240 s in ``why``.

If a test of ``gotest`` times out or fails a count of RPCs during a flood, its first instrumented rerun ends at the
flood. Any other failure needs the whole run.
"""

from contextlib import suppress
from dataclasses import replace

from raftkit.contract.languages import Ability
from raftkit.errors import ContractError
from raftkit.model import NO_STATEMENT, Clock, Failure, Layer, Result, Verdict
from raftkit.model.stack_text import stack_frames
from raftkit.runner.request import RunRequest
from raftkit.support.explaining_limits import is_too_long, too_long_note

RERUN_SECONDS = 10.0
"""For one failure. A user waits for its report, so a test of 3 s or more gets its rerun only on request."""
LONG_RERUN_SECONDS = 30.0
"""For one long failure of a run. A finished lab often fails only in its longest test."""
RERUN_FACTOR = 4
"""An instrumented run is expected to take this many times the processor time of the first run."""


def can_be_instrumented(request: RunRequest, result: Result) -> bool:
    """Whether a run has failed, can be repeated exactly, and is of a language that has a recorder.

    A run that was ended from outside has no digest.
    """
    if not (result.failure and result.verdict.is_failure and result.trace_file and result.trace_digest):
        return False
    if not (may_have_line(result.failure) or is_above_raft(result.failure)) or is_too_long(result.trace_file):
        return False
    try:
        can = request.location.language.can
    except (ContractError, OSError):
        return False
    if result.failure.kind == "DataRace" and Ability.INLINE not in can:
        return False  # Go's recorder runs without the detector; and the report has both lines
    return request.mode.clock is not Clock.REAL and Ability.RECORDING in can


def can_be_checked(result: Result) -> bool:
    """Whether a run has passed, and something has happened in it."""
    return result.verdict is Verdict.PASSED and bool(result.events)


def why_not_checked(request: RunRequest) -> str:
    """Say why no fields can be checked; nothing for a Raft of the user's own, in a language that has a recorder."""
    try:
        location = request.location
    except (ContractError, OSError):
        return "the implementation can no longer be read"
    if Ability.RECORDING not in location.language.can:
        return "raftkit records fields only in Go and Python"
    return "this service has no Raft of its own" if location.service and location.service.on_reference else ""


def with_reason_for_no_line(request: RunRequest, result: Result) -> Result:
    """Return a result whose failure says why it gets no instrumented rerun, unless it already has a line or a stack."""
    failure = result.failure
    if failure is None or failure.code or not result.verdict.is_failure:
        return result
    if is_too_long(result.trace_file):
        return replace(result, failure=replace(failure, watch_note=too_long_note()))
    if any(stack_frames(failure.details, failure.thread_lines)):
        return result
    return replace(
        result, failure=replace(failure, watch_note=_obstacle(request, result) or failure.watch_note)
    )


def _obstacle(request: RunRequest, result: Result) -> str:
    """Say what keeps any second run from finding a line; nothing if there is no such thing."""
    with suppress(ContractError, OSError):
        if Ability.RECORDING not in request.location.language.can:
            return "raftkit shows source lines and fields only for Go and Python"
    if result.failure and result.failure.explanation and result.failure.explanation.is_final:
        return NO_STATEMENT  # as for an adapter that sends nothing
    if request.mode.clock is Clock.REAL:
        return "no source is shown, because a run in real time cannot be repeated"
    return "" if result.trace_digest else "no source is shown, because the run was stopped from outside"


def may_have_line(failure: Failure) -> bool:
    """Whether an instrumented run can explain a failure.

    Its rules are Raft's, and say nothing of a key/value service.
    """
    if failure.explanation is not None and failure.explanation.is_final:
        return False
    if failure.kind in ("LockedAfterKill", "KillNeverReturned"):
        return False  # the recording ends before the kill
    return not is_above_raft(failure)


def is_above_raft(failure: Failure) -> bool:
    """Whether a test has a service, and its Raft is not known to be at fault. Then the service is recorded."""
    return failure.blame is not None and failure.blame.layer is not Layer.RAFT


def has_open_blame(failure: Failure | None) -> bool:
    """Whether more runs may still tell if Raft or the service has failed."""
    return bool(failure and failure.blame and not failure.blame.is_final)


def without_line(result: Result, what_happened: str) -> Result:
    """Return a failed result that says what has become of its instrumented run, such as "was killed"."""
    assert result.failure is not None
    note = f"the rerun to find the faulty line {what_happened}"
    return replace(result, failure=replace(result.failure, watch_note=note))


def expected_seconds(cpu_seconds: float) -> float:
    """Return how long it takes to instrument a run that took this long."""
    return RERUN_FACTOR * cpu_seconds


def marked_uninstrumented(request: RunRequest, result: Result) -> Result:
    """Return a failed result without an instrumented rerun: it says whether ``raftkit why`` can find its line."""
    if result.failure is None or not can_be_instrumented(request, result):
        return with_reason_for_no_line(request, result)
    if is_above_raft(result.failure):
        return result  # it lacks only fields, and must not promise a line
    return replace(result, failure=replace(result.failure, is_watch_deferred=True, watch_note=""))
