"""Starts a clone of a server from what it has saved in a lab's own test, and hands it requests for votes.

The taps have only the sizes of saves. So the run is repeated up to that save, to get its bytes. Then the test begins
once more, and the server finds these bytes in its persister. ``worlds/go/source/taps/copies.go`` is the other half.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from raftkit.cluster.network import NameTranslator
from raftkit.model import MS
from raftkit.runner.gotest.notes import SHARED_FILE
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.tracing import taps
from raftkit.trace import Event, Persisted, ServerCrashed, ServerCreated
from raftkit.trace.clones import Numbers

LARGEST_DISK = 60_000
"""In bytes. A disk is passed in a variable of the environment, which Linux limits to 128 KiB."""
COPY_NS = 100 * MS
"""How long a clone runs. An event loop may answer only at its next tick."""

Rerun = Callable[..., list[taps.Tap]]
"""Makes the same run again, with these attributes of its ``GoTestProgram`` changed, and returns its taps."""


def taps_of(ended: ProcessResult) -> list[taps.Tap]:
    """Return the taps of a run whose folder still exists."""
    return taps.read_taps(ended.output.with_name(SHARED_FILE))


@dataclass(frozen=True, slots=True)
class TappedClones:
    """Starts clones of the servers in one trace.

    Attributes:
        incarnations: The server and its incarnation, by the number of the call of Make.
        names: The translator that has made the events. Callers use its names, and the clone has the lab's own.
    """

    events: Sequence[Event]
    incarnations: Mapping[int, tuple[int, int]]
    rerun: Rerun
    names: NameTranslator

    def ask(self, server: int, line: int, method: str, requests: Sequence[Numbers]) -> list[Any]:
        """Return the replies of a clone that starts from the disk which a server had at a line of the trace."""
        handler = self.names.vote_method
        own_requests = [*filter(None, map(self.names.own_vote_numbers, requests))]
        if not own_requests or not all(name.isidentifier() for name in (handler, *own_requests[0])):
            return []
        disk = self._disk_at(server, line)
        if disk is None or len(disk.state) + len(disk.snapshot) > LARGEST_DISK:
            return []
        written = (",".join(f"{name}={value}" for name, value in numbers.items()) for numbers in own_requests)
        order = f"copy:{server}:{disk.state.hex()}:{disk.snapshot.hex()}:{handler}:{';'.join(written)}"
        run = self.rerun(recorded_servers=order, stop_ns=COPY_NS, harsh=None)
        return [self.names.reply(handler, tap.reply, method) for tap in run if type(tap) is taps.CopyReplied]

    def _disk_at(self, server: int, line: int) -> taps.SavedDisk | None:
        incarnation, saves, last = self._last_save(server, line)
        instances = (number for number, life in self.incarnations.items() if life == (server, incarnation))
        instance = next(instances, None)
        if instance is None or last is None:
            return None
        run = self.rerun(recorded_servers=f"disk:{instance}:{saves}", stop_ns=last.at_ns + MS)
        disks = (tap for tap in run if type(tap) is taps.SavedDisk)
        # A save that the trace lacks would shift the count.
        return next((disk for disk in disks if not saves or disk.at_ns == last.at_ns), None)

    def _last_save(self, server: int, line: int) -> tuple[int, int, Event | None]:
        """Return which incarnation has the disk at a line, how often it has saved, and its last save or its start."""
        incarnation = 1
        saves = 0
        found: tuple[int, int, Event | None] = incarnation, saves, None
        for event in self.events[:line]:
            if type(event) is ServerCrashed and event.server == server:
                incarnation = event.incarnation + 1
                saves = 0
            elif type(event) is Persisted and event.server == server:
                saves += 1
                found = incarnation, saves, event
            elif type(event) is ServerCreated and event.server == server and not saves:
                found = event.incarnation, saves, event
        return found
