"""Hands a run that has ended to the explainer."""

import time
from contextlib import suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from raftkit.course.forks import fork_of
from raftkit.explain.go_words import result_in_go
from raftkit.model import MISSING_PARTS, NOT_OFFERED, Result, Verdict
from raftkit.runner.instruments import progress
from raftkit.runner.request import RunRequest, records_service
from raftkit.runner.setup.go_lab import go_package
from raftkit.runner.setup.lookups import once_for_each_lab
from raftkit.support.explaining_limits import is_too_long, too_long_note
from raftkit.trace import Event, read_trace

if TYPE_CHECKING:
    from raftkit.explain.failed_run import Variations
    from raftkit.invariants.recording.records import Recording
    from raftkit.trace.clones import Clones

_fork_of = once_for_each_lab(fork_of)


def explained(
    result: Result,
    request: RunRequest,
    variations: "Variations | None" = None,
    recording: "Recording | None" = None,
    events: list[Event] | None = None,
    clones: "Clones | None" = None,
) -> Result:
    """Return a result with the explanation of its failure. The states of a recording are written beside the trace."""
    failure, package = result.failure, go_package(request.location, request.mode)
    has_broken_rule = (
        failure and result.verdict is not Verdict.ERROR and failure.kind not in (*MISSING_PARTS, NOT_OFFERED)
    )
    is_left_out = has_broken_rule and is_too_long(result.trace_file)
    if failure and is_left_out:
        result = replace(result, failure=replace(failure, watch_note=too_long_note()))
    if is_left_out or not has_broken_rule:
        return result_in_go(result, _fork_of(package[0].path.parent)) if package else result
    # A run that passes has no need of these.
    from raftkit.explain.failure import explain
    from raftkit.explain.instrumented.field_changes import write_states

    with progress.reported_by(time.monotonic_ns):  # a slow explanation must not look like a hang
        if events is None:
            events = list(read_trace(result.trace_file)) if result.trace_file else []
        if failure and recording is not None and records_service(request.purpose):
            from raftkit.explain.instrumented.service import with_service_fields
            from raftkit.trace.history import RunHistory

            if failure.explanation is None:
                failure = explain(result, events, go_package=package)[0].failure or failure
            return replace(
                result, failure=with_service_fields(failure, recording, RunHistory(events), result.trace_file)
            )
        result, states = explain(
            result,
            events,
            recording,
            go_package=package,
            variations=variations if events else None,
            clones=clones,
        )
        if recording is not None:
            from raftkit.explain.instrumented.recorded_changes import changes_of

            with suppress(OSError):
                write_states(result.trace_file, states, changes_of(recording, events))
    return result
