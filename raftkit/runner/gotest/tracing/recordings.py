"""Puts together what the recorder has written in a tapped run, for the servers of one trace."""

from collections.abc import Sequence

from msgspec import structs

from raftkit.invariants.recording.records import Record, Recording, Turn
from raftkit.runner.gotest.tracing.tapped_run import WrittenTrace
from raftkit.runner.side_runs.recording_parts import InvalidRecording, RecordingParts
from raftkit.worlds.messages import SourceLoaded


def recording_of(
    written: WrittenTrace, last_line: int, sources: Sequence[SourceLoaded] | None = None
) -> Recording | None:
    """Return the recording up to a line of the trace; None if there is none that can be read.

    ``sources`` are the recorded files, if these are not the Raft's.
    """
    parts = RecordingParts()
    for source in written.setting.sources if sources is None else sources:
        parts.add_source(source)
    for part in written.writer.parts:
        is_due = part.line < last_line or last_line == written.lines - 1
        if is_due and not parts.add(part) and part is written.writer.parts[-1]:
            parts.add_locks(part)  # who waits for whom is known even if the recording was full
    try:
        recording = parts.assemble(written.setting.raft, written.instances, 1)
    except InvalidRecording:
        return None
    records = _of_traced_servers(recording.records, written.writer.incarnations)
    return structs.replace(recording, records=records) if records else None


def _of_traced_servers(records: list[Record], incarnations: dict[int, tuple[int, int]]) -> list[Record]:
    """The recorder numbers the calls of Make, of all groups. A trace numbers servers, and may show only one group."""
    kept: list[Record] = []
    life = None
    for record in records:
        if type(record) is not Turn:
            if life:
                kept.append(record)
        elif life := incarnations.get(record.server):
            kept.append(Turn(*life, record.thread, record.at_ns, record.line))
    return kept
