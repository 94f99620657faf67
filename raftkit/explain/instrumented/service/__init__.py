"""What the fields of a service above Raft did in an instrumented run. These are facts; no rule judges them.

``_stored.py`` reads the recording, and makes what ``why --field`` lists. ``_facts.py`` chooses the row ``fields``, also
for a lost or doubled write, and for snapshots that are too large.
"""

from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from raftkit.explain.instrumented.field_changes import write_states
from raftkit.explain.instrumented.service._facts import facts_of_call, shared_tables
from raftkit.explain.instrumented.service._stored import ServiceRun, service_changes
from raftkit.invariants.recording.records import Recording
from raftkit.model import SAVED_SIZES, Failure
from raftkit.trace.history import RunHistory

__all__ = ["with_service_fields"]


def with_service_fields(
    failure: Failure, recording: Recording, history: RunHistory, trace_file: str | Path
) -> Failure:
    """Return a failure with the fields that its call has read, and store all changes beside the trace."""
    run = ServiceRun(recording, history)
    is_about_sizes = failure.explanation is not None and failure.explanation.cause == SAVED_SIZES
    facts = shared_tables(run) if is_about_sizes else facts_of_call(run, failure)
    with suppress(OSError):
        write_states(trace_file, [], service_changes(run, [each.name for each in facts]))
    return replace(failure, fields=facts)
