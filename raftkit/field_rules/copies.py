"""Tries what a server has saved: a copy of it is started from those bytes, and its fields are read.

The fields at a save do not tell what it holds. After ``self.save(term, candidate)``, the statement
``self.voted_for = candidate`` looks like a change that was never saved.
"""

from collections.abc import Callable, Sequence

from raftkit.field_rules.recording.history import History
from raftkit.field_rules.recording.life import END, TraceMark
from raftkit.field_rules.recording.records import Recording
from raftkit.field_rules.recording.replay import living, read_lives
from raftkit.field_rules.recording.variables import Field, State
from raftkit.model import MS
from raftkit.trace import Event, RpcSent

COPY_NS = 50 * MS
"""How long a copy runs. It may read its disk in a thread of its own."""

StartCopy = Callable[[TraceMark], tuple[Recording, Sequence[Event]] | None]
"""Records a copy that starts from the disk which its server had at a mark. None if that cannot be done."""


def restored_state(history: History, disk: TraceMark, start_copy: StartCopy) -> State | None:
    """Return the variables that a copy has read back from a disk; None if it has not come that far."""
    if (run := start_copy(disk)) is None or not run[1]:
        return None
    recording, events = run
    lives = read_lives(recording, [*living(recording, events)], events, {}, history.layout)
    copy = next((life for life in lives if life.server == disk.server and life.born), None)
    if copy is None:
        return None
    # What it writes for its first message, or for an election of its own, is not from the disk.
    end = copy.received[0].position if copy.received else END
    if (request := next((mark for mark in copy.emitted if mark.shows(RpcSent)), None)) and (
        candidacy := copy.last_write(Field.TERM, request.position)
    ):
        end = min(end, candidacy.position)
    restoring = [change.after for change in copy.changes if change.writes[-1].position < end]
    state = restoring[-1] if restoring else copy.first
    return None if state.term is None or (disk.state.term and not state.term) else state
