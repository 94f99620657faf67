"""The service above each server: it takes what is applied, and in 2D makes snapshots.

One task for each incarnation reads the apply channel. Because it calls ``snapshot`` itself, it takes no
further message until that call has returned, just as in the lab: an implementation that holds a lock
over ``apply_ch.put`` which its ``snapshot`` needs stands still here.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import asdict, replace
from typing import Any

import msgspec

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group import _service_warnings as warnings
from raftkit.cluster.raft_group._applied_logs import AppliedLogs, corrupt_snapshot, snapshot_mismatch
from raftkit.cluster.raft_group._snapshot_bytes import Contents, SnapshotBytes, SnapshotSizes
from raftkit.course.testers import OWN_TESTER, ApplyFault, Tester
from raftkit.errors import RunFailed
from raftkit.model import MS, BehaviourWarning, BeyondCourse
from raftkit.oracles.shared.applied_in_order import old_snapshot
from raftkit.trace import Applied, Restored, SnapshotApplied, SnapshotTaken
from raftkit.worlds.messages import ApplyMessage, Snapshot, TakeApply

SNAPSHOT_EVERY = 10
STAGGER = 3
"""Indexes by which the snapshots of neighbours lie apart, where they do; it shares no factor with ten."""
SLOW_NS = 250 * MS
"""The time that a slow service needs for an entry: enough that a snapshot arrives while others wait behind it."""
SLOW_FOR = 20
"""Entries after which it is another server's turn to be slow."""
SLOW_EVERY = 5
CONSTRUCTOR_POLL_NS = 1 * MS
"""How often a service looks whether a constructor that already applies entries has returned."""
RESUME_POLL_NS = 10 * MS
RESUME_POLLS = 100
"""How long a service waits for another server to apply the entries that its own server skips after a restart."""
ADAPTER_IMAGE = b"\x00service"
"""Marks the saved state of a Go adapter (``imageStart`` in service.go). Its library's snapshot is one of the service
and the commands since, so a newer one may contain an older one of the service."""
_decode = msgspec.msgpack.Decoder().decode


class ServiceOptions(msgspec.Struct, frozen=True, kw_only=True):
    """How the services of a group behave.

    Attributes:
        snapshots: Whether a service makes snapshots.
        every: After how many applied entries it makes the next.
        sizes: Draws the sizes to which snapshots are padded; None for no padding.
        staggered: Whether each service makes its snapshots at different indexes.
        slow: Whether one service at a time is slow for some entries.
        tester: The tester whose service they stand for.
        is_as_course: Whether they allow all that this tester does not notice.
        sees_late_applies: Whether a server's threads go on after its crash, as under the course's tester.
    """

    snapshots: bool = False
    every: int = SNAPSHOT_EVERY
    sizes: SnapshotSizes | None = None
    staggered: bool = False
    slow: bool = False
    tester: Tester = OWN_TESTER
    is_as_course: bool = False
    sees_late_applies: bool = True

    @property
    def missed(self) -> ApplyFault:
        """The faults that the course's tester does not notice in this test."""
        return self.tester.misses_with_snapshots if self.snapshots else self.tester.misses

    @property
    def allowed(self) -> ApplyFault:
        """The faults that get only a warning."""
        return self.tester.allows | self.missed if self.is_as_course else self.tester.allows


class _Reading:
    def __str__(self) -> str:
        return "an ApplyMsg"


_READING = _Reading()


class TesterService:
    """The state machine above one incarnation of a server.

    The course's testers do not notice some faults of a Raft. This service goes on after those that are allowed, as
    that tester does, and warns of them. The others fail the test, and the failure says that the tester differs.

    Attributes:
        last_applied: Highest index that it has taken; 0 at first.
    """

    def __init__(
        self,
        cluster: Cluster,
        logs: AppliedLogs,
        server: int,
        incarnation: int,
        options: ServiceOptions,
        on_warning: Callable[[BehaviourWarning], None],
    ) -> None:
        self._cluster = cluster
        self._server = server
        self._incarnation = incarnation
        self._logs = logs
        self._options = options
        self._on_warning = on_warning
        self._offset = STAGGER * server if options.staggered else 0
        self._inbox: deque[ApplyMessage] = deque()
        self._log: list[Any] = [None]
        self.last_applied = 0
        self._allowed = options.allowed
        self._snapshots = SnapshotBytes(options.tester.snapshot_form, logs, options.sizes)
        self._may_resume = incarnation > 1
        self._has_unread_snapshot = False
        self._snapshot_at_start = b""
        self._is_restored = False
        self._task = cluster.kernel.spawn(self._read, name=f"service of S{server}")

    @property
    def commands(self) -> list[Any]:
        """All that it has taken, from index 1 on."""
        return self._log[1:]

    @property
    def waiting(self) -> list[ApplyMessage]:
        """What the server has handed over, and this has not taken yet."""
        return list(self._inbox)

    def offer(self, message: ApplyMessage) -> None:
        """The server wants to hand over a message."""
        self._inbox.append(message)
        self.resume()

    def resume(self) -> None:
        """Look again whether there is a message to take."""
        if self._task.waits_for is _READING:
            self._cluster.kernel.wake(self._task)

    def on_snapshot_shrunk(self, old: bytes, new: bytes) -> None:
        """Warn of a saved snapshot that goes back."""
        if ADAPTER_IMAGE in self._cluster.disk(self._server)[0]:
            return
        before = self._snapshots.read(old, self.last_applied)
        after = self._snapshots.read(new, self._logs.highest_applied)
        if before and after and after[0] < before[0]:
            self._warn(warnings.older_snapshot_saved(self._server, before[0], after[0]))

    def on_start(self) -> None:
        """The server's constructor is about to be called."""
        self._notify_of_log()
        if not self._options.tester.restores_after_make:
            self._restore()

    def on_made(self) -> None:
        """The server's constructor has returned."""
        if not self._is_restored:
            self._restore()

    def _restore(self) -> None:
        """Start from the snapshot that the server has saved, if there is one."""
        self._is_restored = True
        _, snapshot = self._cluster.disk(self._server)
        self._snapshot_at_start = snapshot
        if not (self._options.snapshots and snapshot):
            return
        had_applied = len(self._logs.applied[self._server])
        may_be_unread = self._may_resume and ApplyFault.OWN_SAVED_FORM in self._allowed
        if may_be_unread and self._snapshots.read(snapshot, had_applied) is None:
            self._has_unread_snapshot = True
            self._warn(warnings.snapshot_in_own_form(self._server))
            return
        index, commands = self._open(snapshot, had_applied)
        self._log = commands
        self.last_applied = index
        self._logs.remember(self._server, commands)
        self._notify_of_log()
        self._cluster.trace.emit(Restored(self._cluster.now_ns, self._server, self._incarnation, index))

    def stop(self) -> None:
        """End the service, because its server has crashed."""
        highest = self._logs.highest_offered
        waiting = (message.index for message in self._inbox)
        highest[self._server] = max(highest.get(self._server, 0), self.last_applied, *waiting)
        if self._task is not self._cluster.kernel.current:
            self._cluster.kernel.kill(self._task)

    def _notify_of_log(self) -> None:
        """Tell the observers that this service starts anew with its present commands."""
        for observer in self._logs.observers:
            observer.begin(self._server, self.commands)

    def _read(self) -> None:
        while True:
            if not self._inbox or self._cluster.is_stalled(self._server):
                self._cluster.kernel.park(_READING)
                continue
            self.on_made()  # a message can arrive together with the constructor's answer
            message = self._inbox.popleft()
            self._cluster.world.send(TakeApply(self._server))
            if message.command is not None:
                self._apply(message.index, _command(message.command))
                if self._options.slow and self._is_slow_at(message.index):
                    self._cluster.sleep(SLOW_NS)
            elif message.snapshot is not None:
                self._install(message.index, message.term, message.snapshot)

    def _apply(self, index: int, command: Any) -> None:
        cluster = self._cluster
        fault = ApplyFault.NONE
        if index <= self.last_applied:
            fault = ApplyFault.OLD_COMMAND
            if fault in self._allowed:
                self._ignore(index, command)
                return
        elif self._may_resume and index > self.last_applied + 1:
            # A gap behind a snapshot that has come since the restart is one that no earlier incarnation has filled.
            has_new_snapshot = cluster.disk(self._server)[1] != self._snapshot_at_start
            if ApplyFault.SKIPPED_LOG in self._allowed and not (self._options.snapshots and has_new_snapshot):
                self._resume(index)
            elif index - 1 in self._logs.applied[self._server]:
                fault = ApplyFault.SKIPPED_LOG
        self._may_resume = False
        if self._options.tester.is_of_course and self._logs.is_unknown(index, command):
            self._allow_if_own(index, command)
        cluster.trace.emit(Applied(cluster.kernel.now_ns, self._server, self._incarnation, index, command))
        try:
            self._logs.record(self._server, index, command, self.last_applied)
        except RunFailed as error:
            raise self._marked(error, fault) from None
        self.last_applied = index
        self._log.append(command)
        for observer in self._logs.observers:
            observer.apply(self._server, command)
        if self._options.snapshots and (index + 1 + self._offset) % self._options.every == 0:
            self._take_snapshot(index)

    def _take_snapshot(self, index: int) -> None:
        """Make a snapshot, and pass it to the server's Raft once its constructor has returned."""
        cluster, server = self._cluster, self._server
        snapshot = self._snapshots.make(index, self._log)
        cluster.trace.emit(SnapshotTaken(cluster.now_ns, server, index, len(snapshot)))
        while cluster.is_starting(server):
            cluster.sleep(CONSTRUCTOR_POLL_NS)
        cluster.ask(server, "snapshot()", lambda call: Snapshot(call, server, index, snapshot))

    def _marked(self, error: RunFailed, fault: ApplyFault) -> RunFailed:
        """Return the failure for a fault, which says so if the course's tester does not notice that."""
        if fault & self._options.missed:
            error.failure = replace(error.failure, beyond_course=BeyondCourse.CHECK)
        return error

    def _allow_if_own(self, index: int, command: Any) -> None:
        """Let a Raft apply a command of its own, such as the no-op of a new leader (Raft §8)."""
        # If the very first command is not the one that start() has put there, the Raft loses its commands' contents.
        is_garbled = not self._logs.committed_command and index in self._logs.accepted_indexes
        if is_garbled and not self._options.is_as_course:
            return
        if self._options.tester.wants_ints and type(command) is not int:
            return
        self._logs.allow(command)
        self._warn(warnings.own_command(self._server, index))

    def _ignore(self, index: int, command: Any) -> None:
        """Drop an old command. It must still be the one that was applied at its index."""
        if index > 0:
            self._logs.check_command(self._server, index, command)
        self._warn(warnings.old_command(self._server, index, self.last_applied))

    def _resume(self, index: int) -> None:
        """Take the commands before ``index`` as applied by an earlier incarnation.

        A crash may have come between the save of lastApplied and the ApplyMsg. The lab's tester still got that message
        from the old goroutine. Here only its index is known, and the command comes from another server.
        """
        cluster = self._cluster
        for _ in range(RESUME_POLLS):
            if index - 1 in self._logs.committed_command and self._may_have_applied(index - 1):
                break
            cluster.sleep(RESUME_POLL_NS)
        else:
            return
        if not self._has_unread_snapshot:
            self._warn(warnings.skipped_log(self._server, index, self.last_applied))
        self._log += [self._logs.committed_command[each][1] for each in range(self.last_applied + 1, index)]
        self.last_applied = index - 1
        self._logs.remember(self._server, self._log)
        self._notify_of_log()

    def _may_have_applied(self, index: int) -> bool:
        """Whether an earlier incarnation may have got as far as an index."""
        if not self._options.sees_late_applies:
            return True  # the crash has ended what was on its way, so nothing proves the opposite
        had_taken = self._logs.highest_offered.get(self._server, 0)
        return index <= max(had_taken, self._cluster.applied_late(self._server))

    def _warn(self, warning: warnings.ServiceWarning) -> None:
        self._on_warning(
            BehaviourWarning(**asdict(warning), at_ns=self._cluster.now_ns, servers=(self._server,))
        )

    def _is_slow_at(self, index: int) -> bool:
        members = list(self._logs.applied)
        return members[index // SLOW_FOR % len(members)] == self._server and index % SLOW_EVERY == 0

    def _install(self, index: int, term: int, snapshot: bytes) -> None:
        if index == 0 and not snapshot and not self._options.tester.is_of_course:
            return  # some implementations hand one over when they start; the course's testers fail on it
        cluster = self._cluster
        known_term = None if "SnapshotTerm int" in cluster.lacking_fields else term
        cluster.trace.emit(
            SnapshotApplied(cluster.now_ns, self._server, self._incarnation, index, known_term, len(snapshot))
        )
        if not self._options.snapshots:
            return
        _, commands = self._open(snapshot, index, is_claimed=True)
        if index < self.last_applied:
            self._go_back(index)
        elif index > self.last_applied:
            self._may_resume = False
        self._log = commands
        self.last_applied = index
        self._logs.remember(self._server, commands)
        self._notify_of_log()

    def _go_back(self, index: int) -> None:
        """Object to a snapshot that is older than the service's state, unless that is allowed."""
        if ApplyFault.OLD_SNAPSHOT not in self._allowed:
            raise self._marked(old_snapshot(self._server, index, self.last_applied), ApplyFault.OLD_SNAPSHOT)
        self._warn(warnings.old_snapshot(self._server, index, self.last_applied))

    def _open(self, snapshot: bytes, index: int, *, is_claimed: bool = False) -> Contents:
        """Return a snapshot's contents. ``index`` is the one that the server has claimed, or else a likely one."""
        contents = self._snapshots.read(snapshot, index)
        if contents is not None and (contents[0] == index or not is_claimed):
            return contents
        if contents is None:
            error = corrupt_snapshot(self._server, snapshot)
        else:
            error = snapshot_mismatch(self._server, index, contents[0])
        as_course = self._snapshots.read_as_course(snapshot, index) if self._options.missed else None
        if as_course is None or (is_claimed and as_course[0] != index):
            raise error
        if ApplyFault.CHANGED_SNAPSHOT not in self._allowed:
            raise self._marked(error, ApplyFault.CHANGED_SNAPSHOT)
        self._warn(warnings.changed_snapshot(self._server))
        return as_course


def _command(data: bytes) -> Any:
    try:
        return _decode(data)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return data
