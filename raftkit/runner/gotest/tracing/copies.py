"""Starts a copy of a server from what it has saved in a lab's own test.

The taps have only the sizes of saves. So the run is repeated up to that save, to get its bytes. Then the test begins
once more, and the server finds these bytes in its persister. ``worlds/go/source/taps/copies.go`` is the other half.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from raftkit.field_rules.copies import COPY_NS
from raftkit.field_rules.recording.life import TraceMark
from raftkit.field_rules.recording.records import Recording
from raftkit.model import MS
from raftkit.runner.gotest.notes import SHARED_FILE
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.tracing import taps
from raftkit.runner.gotest.tracing.recordings import recording_of
from raftkit.runner.gotest.tracing.tap_reader import NoTrace, TapReader
from raftkit.runner.gotest.tracing.tapped_run import WrittenTrace
from raftkit.trace import Event, Persisted
from raftkit.worlds.messages import SourceLoaded

LARGEST_DISK = 60_000
"""In bytes. A disk is passed in a variable of the environment, which Linux limits to 128 KiB."""

RepeatTapped = Callable[..., ProcessResult]
"""Makes the same run again, with these attributes of its ``GoTestProgram`` changed."""


@dataclass(frozen=True, slots=True)
class TappedCopies:
    """Starts copies of the servers in one trace."""

    reader: TapReader
    sources: Sequence[SourceLoaded]
    written: WrittenTrace
    repeat: RepeatTapped

    def start(self, mark: TraceMark) -> tuple[Recording, list[Event]] | None:
        """Record a copy that starts from the disk which its server had at a mark; None if that cannot be done."""
        disk = self._disk_at(mark)
        if disk is None or len(disk.state) + len(disk.snapshot) > LARGEST_DISK:
            return None
        order = f"copy:{mark.server}:{disk.state.hex()}:{disk.snapshot.hex()}"
        try:
            run = self.reader.read_checked(self.repeat(recorded_servers=order, stop_ns=COPY_NS, harsh=None))
        except NoTrace:
            return None
        if not run.layout.groups:
            return None
        events: list[Event] = []
        written = run.judge_group(run.layout.groups[0], events)
        recording = recording_of(self.reader.raft, self.sources, written, written.checked_lines)
        return (recording, events) if recording else None

    def _disk_at(self, mark: TraceMark) -> taps.SavedDisk | None:
        life = mark.server, mark.life.incarnation
        instance = next(number for number, each in self.written.incarnations.items() if each == life)
        saves = sum(each.shows(Persisted) for each in mark.life.emitted if each.position <= mark.position)
        ended = self.repeat(recorded_servers=f"disk:{instance}:{saves}", stop_ns=mark.at_ns + MS)
        disks = (
            tap for tap in taps.read_taps(ended.output.with_name(SHARED_FILE)) if type(tap) is taps.SavedDisk
        )
        # A save that the recorder has missed would shift the count.
        return next(
            (disk for disk in disks if not mark.shows(Persisted) or disk.at_ns == mark.event.at_ns), None
        )
