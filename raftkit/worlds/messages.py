"""The boundary between the harness and a world, as types.

The harness holds the clock. It sends messages, then lets the world run until the next moment it
knows of; the world stops earlier, at the exact moment, when it has something to say. Bytes that come
from a world are opaque: the harness counts and carries them, and never unpickles them. Commands and
decoded views are MessagePack, which is data and nothing else.

A server has *incarnations*: each start makes a new one, and what an old one still says is ignored by
the harness because its number is out of date.

In an instrumented run (``CreateServer.is_instrumented``) a world also sends ``SourceLoaded`` and ``Recorded``. They
change nothing else: the world stops at the same moments with the same other outputs, and they never reach the trace.
"""

from enum import StrEnum
from typing import Annotated, Any, Literal, Protocol

import msgspec

from raftkit.course.testers import OWN_TESTER, Tester
from raftkit.model import OptionalParts, seconds
from raftkit.model.evidence import RaisedException
from raftkit.model.files import FileChange, FolderImage
from raftkit.model.injected_pauses import LONGEST_PAUSE_NS, LastPause, PlaceKind
from raftkit.simulator import DrawPlaces

# The bounds of the fields that a world sends. The decoder enforces them if that world is in another process.
_BOUND = 1 << 62
Number = Annotated[int, msgspec.Meta(gt=-_BOUND, lt=_BOUND)]
Size = Annotated[int, msgspec.Meta(ge=0, lt=_BOUND)]
Name = Annotated[str, msgspec.Meta(max_length=1_000)]
LONGEST_TEXT = 20_000
"""The Python world clips its texts at less than half of that."""
Text = Annotated[str, msgspec.Meta(max_length=LONGEST_TEXT)]


class _Message(msgspec.Struct, frozen=True, gc=False):
    pass


# -- harness to world --------------------------------------------------------


class Role(StrEnum):
    """What runs on a machine."""

    RAFT = "raft"  # below the harness's own service
    KV_SERVER = "kv_server"  # a key/value server of the user's, and the Raft below it
    CLERK = "clerk"


class CreateServer(_Message, frozen=True, tag="CreateServer", gc=False):
    """Load the implementation afresh and construct server ``server`` of ``servers``.

    Answered with value None when the constructor has returned. Its clocks are as by ``SetClock``. Without ``draws``,
    chance decides the numbers that it draws. ``is_instrumented`` is the same for all servers of a run. With
    ``records_service``, the service is recorded in place of its Raft. With ``fields_only``, no statement is.

    ``servers`` counts the machines with a Raft; the numbers of clerks follow theirs. A clerk's ``peers`` are these
    servers, in the order in which it gets them. A key/value server takes a snapshot near ``max_state`` bytes of saved
    Raft state, and none at -1. Each ``start`` that its Raft accepts returns late by the next of ``start_pauses_ns``,
    which repeat; that thread's next lock is as late.
    ``voters`` are those of the first configuration; None means all servers. ``folder`` has the files of a
    server that has used its own folder. The writes of the line ``flushed`` are flushed and synced before each message.
    With ``is_called_after_kill``, ``kill_and_inspect`` offers the killed Raft a command. ``commit_offset`` is that of
    the run's first ``AppStarted``. With ``awaits_load``, an app that has files is up only when it has looked at them.
    A Go lab's world calls the Raft as ``tester`` does. With ``checks_snapshots``, that world reads snapshots on
    applyCh, sends ``SnapshotFieldLacking``, and drops an unusable snapshot.
    Without ``needs_log``, an app is up as soon as its term and its role can be read.
    """

    call: int
    server: int
    incarnation: int
    servers: int
    state: bytes
    snapshot: bytes
    ahead_ns: int = 0
    drift_ppm: int = 0
    draws: DrawPlaces | None = None
    is_instrumented: bool = False
    records_service: bool = False
    fields_only: bool = False
    role: Role = Role.RAFT
    peers: tuple[int, ...] = ()
    max_state: int = -1
    voters: tuple[int, ...] | None = None
    start_pauses_ns: tuple[int, ...] = ()
    folder: FolderImage | None = None
    flushed: tuple[str, int] | None = None
    is_called_after_kill: bool = False
    commit_offset: int | None = None
    awaits_load: bool = False
    tester: Tester = OWN_TESTER
    checks_snapshots: bool = False
    needs_log: bool = True


class KillServer(_Message, frozen=True, tag="KillServer", gc=False):
    """Cut the server off, tell it (``kill()``), and end its threads wherever they stand."""

    server: int


class FreezeServer(_Message, frozen=True, tag="FreezeServer", gc=False):
    """Let none of the server's threads run, as a stopped process; its clock moves on, and messages to it wait."""

    server: int


class ThawServer(_Message, frozen=True, tag="ThawServer", gc=False):
    """Let the server go on. What fell due meanwhile is due now. KillServer does not need it."""

    server: int


class SetClock(_Message, frozen=True, tag="SetClock", gc=False):
    """Set the server's clocks wrong, or right again.

    The clock on its wall is ``ahead_ns`` ahead of the true time from now on; it jumps. That one and its monotonic
    clock gain ``drift_ppm`` microseconds a second, or lose them, and so does all that waits by a clock.
    """

    server: int
    ahead_ns: int
    drift_ppm: int


class FailSave(_Message, frozen=True, tag="FailSave", gc=False):
    """Let a save of the server raise OSError, after ``after`` others that go well; none does when it is below 0.

    Nothing of that save is kept, except that with ``is_partial``, a write to a file first writes a part of its data.
    SaveFailed reports it. Another FailSave, or a new incarnation, cancels it.
    """

    server: int
    after: int
    is_partial: bool = False


class FailReads(_Message, frozen=True, tag="FailReads", gc=False):
    """Let each read of the server's saved snapshot raise OSError, or no longer. ReadRefused reports such a read.

    A world ignores this if its persister cannot report an error. A new incarnation cancels it.
    """

    server: int
    is_failing: bool


class StallService(_Message, frozen=True, tag="StallService", gc=False):
    """Hold up a key/value server when it has taken a message from its Raft, or let it go on.

    A new incarnation cancels it.
    """

    server: int
    is_stalled: bool


class SetInjectedPauses(_Message, frozen=True, tag="SetSlowPlaces", gc=False):
    """Hold the machine's threads at the pause sites that follow from ``seed``; without one, begin no further pause.

    HeldAtPlace reports each pause. A new incarnation cancels it. All fields but ``server`` are the same for all
    machines. With ``holds_calls``, some calls are also held before their arguments are encoded.
    """

    server: int
    seed: int | None
    last: LastPause | None = None
    holds_calls: bool = False


class Start(_Message, frozen=True, tag="Start", gc=False):
    """Offer a command (MessagePack). Answered with ``[index, term, is_leader]``."""

    call: int
    server: int
    command: bytes


class GetState(_Message, frozen=True, tag="GetState", gc=False):
    """Answered with ``[term, is_leader]``."""

    call: int
    server: int


class Snapshot(_Message, frozen=True, tag="Snapshot", gc=False):
    """The service has a snapshot up to ``index``. Answered with None. ``line`` is as in DeliverRequest."""

    call: int
    server: int
    index: int
    snapshot: bytes
    line: int = 0


class Invoke(_Message, frozen=True, tag="Invoke", gc=False):
    """Call a method in a new thread, with ``args``, a MessagePack array. It may wait for other servers.

    A clerk has ``get``, ``put`` and ``append``. A Raft has the methods of the parts that it has ``Declared``.
    """

    call: int
    server: int
    method: str
    args: bytes


class DeliverRequest(_Message, frozen=True, tag="DeliverRequest", gc=False):
    """Run the handler ``method`` of server ``target``; it answers with an RpcReply of this ``call``.

    In an instrumented run, ``line`` is the line of the trace that shows this message. The world copies it into the
    ``Received`` record of the thread that gets the message.

    To put a question to a clone of a server, the harness reuses a real request. ``numbers`` then replace the values of
    some fields, because only the world can decode its ``args``.
    """

    call: int
    source: int
    target: int
    method: str
    args: bytes
    line: int = 0
    numbers: dict[str, int] | None = None


class DeliverReply(_Message, frozen=True, tag="DeliverReply", gc=False):
    """The reply to the RpcRequest ``call``; None when the call failed. ``line`` is as in DeliverRequest."""

    call: int
    reply: bytes | None
    line: int = 0


class Reach(StrEnum):
    """What an attempt to connect to a server meets."""

    OPEN = "open"
    REFUSED = "refused"  # the server is down
    CUT = "cut"  # nothing answers


class SetReach(_Message, frozen=True, tag="SetReach", gc=False):
    """What this server of an app meets at each of the servers from now on. Until the first one, all are open."""

    server: int
    targets: tuple[Reach, ...]


class SegmentKind(StrEnum):
    """What passes over an app's TCP connection besides its requests and replies."""

    OPEN = "open"
    ACCEPT = "accept"
    FINISH = "finish"
    RESET = "reset"
    DATA = "data"  # bytes that are no message: a newline that is written apart, or a receipt
    KILLED = "killed"  # the other end has finished, and resets the connection if more is written to it


class DeliverSegment(_Message, frozen=True, tag="DeliverSegment", gc=False):
    """A ``Segment`` of ``source`` arrives, or the harness resets a connection in its place."""

    server: int
    source: int
    connection: int
    kind: SegmentKind
    ports: tuple[int, int]
    data: bytes = b""


class TakeApply(_Message, frozen=True, tag="TakeApply", gc=False):
    """The service has taken this server's oldest pending ApplyMessage: its ``put`` may return."""

    server: int


class ReportLocks(_Message, frozen=True, tag="ReportLocks", gc=False):
    """The run has ended: record each ``HeldLock`` and ``Waiting`` of the server, after a ``Turn`` of its thread.

    The harness sends one for each running server, and lets the world run up to the present moment. It takes the
    ``Recorded`` of that stop, ignores all other outputs, and closes the world.
    """

    server: int


# -- world to harness --------------------------------------------------------


class NamesGiven(_Message, frozen=True, tag="NamesGiven", gc=False):
    """What the paper calls the methods and fields of a server's messages, by the names that it has for them.

    ``first_index`` is that of the first entry that a leader adds, if the server says it.
    """

    server: int
    incarnation: int
    names: dict[Name, str]
    first_index: int | None = None


class Declared(_Message, frozen=True, tag="Declared", gc=False):
    """The optional parts of the contract that a Raft has, if any. It comes before the answer to CreateServer.

    With ``assumes_order``, it is an adapter that drops late and repeated messages without having been told to.
    """

    server: int
    incarnation: int
    parts: OptionalParts
    assumes_order: bool = False


class AppStarted(_Message, frozen=True, tag="AppStarted", gc=False):
    """An app is up. It comes before the answer to CreateServer.

    ``variables`` says what is read as its state. Its commit index plus ``commit_offset`` is the number of committed
    entries in its list; only a first start shows that. ``reads_own_file`` says that it has opened a file which it
    wrote before its restart, and ``reads_commands`` that such a file has commands of the test.
    """

    server: int
    incarnation: int
    variables: Text
    commit_offset: int
    seeks_saved_state: bool
    term: int
    log_length: int
    reads_own_file: bool
    reads_commands: bool


class AppLogCut(_Message, frozen=True, tag="AppLogCut", gc=False):
    """An app's log lacks its beginning, for an unknown reason, and has this ``length``; None if it is whole again."""

    server: int
    incarnation: int
    length: int | None


class AppEntryLost(_Message, frozen=True, tag="AppEntryLost", gc=False):
    """A committed entry has left its ``position`` in an app's list. ``command`` is for people; empty for a no-op."""

    server: int
    incarnation: int
    position: int
    command: Text


class AppCompacted(_Message, frozen=True, tag="AppCompacted", gc=False):
    """An app has dropped the beginning of its log, so its commands can no longer be followed."""

    server: int
    incarnation: int
    is_declared: bool = False


class AppCommandTooLarge(_Message, frozen=True, tag="AppCommandTooLarge", gc=False):
    """The adapter cannot submit a command, because it does not fit into a datagram."""

    server: int
    incarnation: int


class AppWarning(_Message, frozen=True, tag="AppWarning", gc=False):
    """Something that an app survives, but that its author should know, such as an exception in a handler."""

    server: int
    incarnation: int
    text: Text


class SetUpMistake(_Message, frozen=True, tag="SetUpMistake", gc=False):
    """An app is not set up rightly; the texts are those of a ``ContractError``.

    Unless it ``is_certain``, the run goes on, and it counts only if no command is ever accepted.
    """

    server: int
    incarnation: int
    is_certain: bool
    message: Text
    where: Text
    found: Text
    advice: Text


class RpcRequest(_Message, frozen=True, tag="RpcRequest", gc=False):
    """Server ``source`` calls ``method`` of server ``target``. ``view`` (MessagePack) is for people;
    empty when ``args`` are MessagePack themselves. Only a message on an app's TCP socket has a ``connection``."""

    call: Number
    source: int
    incarnation: int
    target: int
    method: Name
    args: bytes
    view: bytes
    connection: int = 0


class Segment(_Message, frozen=True, tag="Segment", gc=False):
    """An app's server opens, accepts or ends a TCP connection. ``ports`` are its own and that of ``target``."""

    server: int
    incarnation: int
    target: int
    connection: int
    kind: SegmentKind
    ports: tuple[int, int]
    data: bytes = b""


class ConnectLost(_Message, frozen=True, tag="ConnectLost", gc=False):
    """An app's server has tried to connect over a cut link. The cut has had an effect, even if no call follows."""

    server: int
    incarnation: int
    target: int


class RpcReply(_Message, frozen=True, tag="RpcReply", gc=False):
    """The handler of ``call`` has returned."""

    call: int
    server: int
    incarnation: int
    reply: bytes
    view: bytes
    connection: int = 0


class ApplyMessage(_Message, frozen=True, tag="ApplyMessage", gc=False):
    """A server hands a message to its service, and waits for TakeApply.

    A command (``index`` and ``command``, MessagePack) or a snapshot (``index``, ``term``, ``snapshot``).
    """

    server: int
    incarnation: int
    index: Number
    command: bytes | None = None
    snapshot: bytes | None = None
    term: Number = 0


class LateApply(_Message, frozen=True, tag="LateApply", gc=False):
    """A Go lab has sent the command at ``index`` on applyCh after its crash. Nothing waits for an answer."""

    server: int
    incarnation: int
    index: Number


class SnapshotFieldLacking(_Message, frozen=True, tag="SnapshotFieldLacking", gc=False):
    """A Go lab has sent an ApplyMsg that needs this field. Its value in later outputs means nothing."""

    server: int
    incarnation: int
    declaration: Literal["SnapshotValid bool", "SnapshotIndex int", "SnapshotTerm int", "Snapshot []byte"]


class StartSeen(_Message, frozen=True, tag="StartSeen", gc=False):
    """A key/value server has called ``start`` of its Raft. ``command`` is a view in MessagePack."""

    server: int
    incarnation: int
    command: bytes
    index: Number
    term: Number
    is_accepted: bool


class ApplySeen(_Message, frozen=True, tag="ApplySeen", gc=False):
    """A key/value server has taken a message from its Raft: a command, as a view in MessagePack, or a snapshot."""

    server: int
    incarnation: int
    index: Number
    command: bytes | None = None
    snapshot_size: Size = 0
    term: Number = 0


class SnapshotSeen(_Message, frozen=True, tag="SnapshotSeen", gc=False):
    """A key/value server calls ``snapshot`` of its Raft, with ``size`` bytes whose CRC-32 is ``checksum``."""

    server: int
    incarnation: int
    index: Number
    size: Size
    checksum: int


class SaveDone(_Message, frozen=True, tag="Persisted", gc=False):
    """A server has saved its state; ``snapshot`` is None when the saved snapshot stays as it is.

    ``site`` has the lines that have led to the save, the innermost first, as in ``raft.go:31/raft.go:88``.
    """

    server: int
    incarnation: int
    state: bytes
    snapshot: bytes | None
    site: str = ""


class FolderChanged(_Message, frozen=True, tag="FolderChanged", gc=False):
    """A server has changed or synced something in its own folder. ``is_trial``: only because of ``flushed``."""

    server: int
    incarnation: int
    change: FileChange
    is_trial: bool = False


class SaveRefused(_Message, frozen=True, tag="SaveFailed", gc=False):
    """A save was refused, as FailSave wanted it; the server has got an OSError."""

    server: int
    incarnation: int


class ReadRefused(_Message, frozen=True, tag="ReadRefused", gc=False):
    """A read of the snapshot was refused, as FailReads wanted it; the server has got an OSError."""

    server: int
    incarnation: int


class NumberDrawn(_Message, frozen=True, tag="NumberDrawn", gc=False):
    """A server has drawn a number whose place CreateServer had chosen; sent once for each moment."""

    server: int
    incarnation: int


class LogLine(_Message, frozen=True, tag="LogLine", gc=False):
    """What a server logged or printed, or a note that ``breakpoint()`` was ignored. ``fields`` is a MessagePack map.

    A line with ``at_ns`` has not stopped its world, because a stop can change the order of what follows. It has waited
    for the next output. ``shown`` and ``own_level`` are as in the event ``Logged``. ``level_number`` is the exact level
    of a record, if its library has numbers. A line that ``is_hidden`` has only that number, and goes into no trace: the
    default level of ``logging`` has dropped it.
    """

    server: int
    incarnation: int
    topic: Text
    text: Text
    fields: bytes = b"\x80"
    is_breakpoint: bool = False
    at_ns: int | None = None
    shown: dict[str, str] = {}
    own_level: str = ""
    level_number: int | None = None
    is_hidden: bool = False


MOST_WAITING_LINES = 10_000
"""After so many lines without any other output, a world stops for them."""


class LockHeld(_Message, frozen=True, tag="LockHeld", gc=False):
    """A thread has held a lock over a call, for which another thread has waited for ``waited_ns`` meanwhile.

    ``lock`` says what it is and where it was taken, ``over`` what the holder waited for.
    """

    server: int
    incarnation: int
    lock: Text
    holder: Text
    over: Text
    waiter: Text
    waited_ns: Number
    holder_stack: Text
    waiter_stack: Text


class HeldAtPlace(_Message, frozen=True, tag="HeldAtPlace", gc=False):
    """An injected pause begins. ``site`` has its line and those of its callers: ``raft.go:31/raft.go:88``."""

    server: int
    incarnation: int
    place: Number
    operation: PlaceKind
    pause_ns: Annotated[int, msgspec.Meta(ge=0, le=LONGEST_PAUSE_NS)]
    is_in_gap: bool
    site: Text


class Polls(_Message, frozen=True, tag="Polls", gc=False):
    """A loop keeps a processor busy: one in Python that calls ``time.sleep(0)``, or one in Go that never waits."""

    server: int
    incarnation: int
    place: Text


class Answer(_Message, frozen=True, tag="Answer", gc=False):
    """The answer to a Start, GetState, Snapshot, Invoke or CreateServer: a MessagePack value."""

    call: int
    server: int
    value: bytes


class RaceAccess(msgspec.Struct, frozen=True, gc=False):
    """One of the two accesses of a data race. ``text`` has its thread and locks, and below them its place."""

    is_write: bool
    at_ns: int
    text: str

    def __str__(self) -> str:
        return f"{'write' if self.is_write else 'read'}, t={seconds(self.at_ns)}, {self.text}"


class ServerRaised(_Message, frozen=True, tag="ServerRaised", gc=False):
    """A server broke: it raised, it spun, or it answered out of shape. Ends the test.

    ``verdict`` is a Verdict value (crashed, busy, deadlocked, failed); ``place`` says where (constructor, a
    handler, thread Thread-3); ``details`` holds the traceback or the threads' stacks. ``observed`` says what was
    seen where that is more than kind and place. ``by_disk``: it raised over a save or read that was made to fail, as a
    process may that has lost its disk.
    ``lacks_snapshots``: it has no method that takes a snapshot. A data race has ``accesses`` instead of ``details``.
    ``variant`` is that of ``Failure``; by default it is the exception's message.
    """

    server: int
    incarnation: int
    verdict: str
    kind: Name
    summary: Text
    place: Text
    details: Text
    expected: Text = ""
    advice: Text = ""
    observed: Text = ""
    by_disk: bool = False
    lacks_snapshots: bool = False
    exception: RaisedException | None = None
    accesses: tuple[RaceAccess, ...] = ()
    variant: Text = ""


class SourceLoaded(_Message, frozen=True, tag="SourceLoaded", gc=False):
    """A file of the implementation, in an instrumented run.

    It comes before the first record that names one of its sites.

    ``file`` is its path from the implementation's folder. ``sites`` is a MessagePack array of ``Site``, all of this
    file; their numbers begin at ``first_site``, which is the number of sites in the world's earlier files. Where each
    server has its own world, all send the same files in the same order, and the harness keeps one of each.
    ``outline`` is the file's ``FileOutline``, in MessagePack too.
    """

    file: str
    text: str
    first_site: int
    sites: bytes
    outline: bytes = b""


class Recorded(_Message, frozen=True, tag="Recorded", gc=False):
    """What an instrumented world has recorded since its last ``Recorded``: a MessagePack array of ``Record``.

    It never makes a world stop. The world puts one among its outputs just before another output, and as the last
    output of every stop, unless there are no records. So a stop at the given moment may bring this output alone.
    The first record of each stop is a ``Turn``. The lines of ``Turn`` and ``Emitted`` are 0.

    An ``Emitted`` is always the last record of its array, and stands for the output that directly follows, which is
    one of ``RECORDED_OUTPUTS``.

    After ``MOST_RECORDED_BYTES`` the world sends one with ``is_complete`` False, and then only those that
    ReportLocks asks for.
    """

    records: bytes
    is_complete: bool = True


RECORDED_OUTPUTS = (RpcRequest, RpcReply, ApplyMessage, SaveDone, SaveRefused, Answer, ServerRaised)
MOST_RECORDED_BYTES = 32_000_000
"""The limit for the records of one run, as MessagePack."""

ToWorld = (
    CreateServer
    | KillServer
    | FreezeServer
    | ThawServer
    | SetClock
    | FailSave
    | FailReads
    | StallService
    | SetInjectedPauses
    | Start
    | GetState
    | Snapshot
    | Invoke
    | DeliverRequest
    | DeliverReply
    | DeliverSegment
    | SetReach
    | TakeApply
    | ReportLocks
)
ToHarness = (
    NamesGiven
    | Declared
    | AppStarted
    | AppCompacted
    | AppLogCut
    | AppEntryLost
    | AppCommandTooLarge
    | AppWarning
    | SetUpMistake
    | ConnectLost
    | Segment
    | RpcRequest
    | RpcReply
    | ApplyMessage
    | LateApply
    | SnapshotFieldLacking
    | StartSeen
    | ApplySeen
    | SnapshotSeen
    | SaveDone
    | FolderChanged
    | SaveRefused
    | ReadRefused
    | NumberDrawn
    | LogLine
    | LockHeld
    | HeldAtPlace
    | Polls
    | Answer
    | ServerRaised
    | SourceLoaded
    | Recorded
)


class Idle(msgspec.Struct, frozen=True, gc=False):
    """The world has stopped at ``now_ns``: it has output, or has reached the moment it was given."""

    now_ns: int
    outputs: list[Any]


class StuckThread(msgspec.Struct, frozen=True, gc=False):
    """A thread that waits for something that will not come, or the owner of what it waits for.

    ``asked_ns`` is when the harness asked for what it does (a handler, ``start``); -1 for the
    implementation's own threads. One that ``has_ended`` waits for nothing any more. If it ended with a lock,
    ``ended_ns`` is when, and the stack is the line that took the lock. ``began_ns`` is when it was
    started, and ``wakes_ns`` when it goes on by itself: -1 if it does not, or if its world cannot tell.
    ``is_in_put``: it waits for the service to take a message. ``is_ready``: it waits only for its turn to run.
    """

    server: int
    name: str
    waits_for: str
    stack: str
    asked_ns: int = -1
    has_ended: bool = False
    ended_ns: int = -1
    began_ns: int = -1
    wakes_ns: int = -1
    is_in_put: bool = False
    is_ready: bool = False


class GrownList(msgspec.Struct, frozen=True, gc=False):
    """A list in a request that has more elements now than when the request was sent."""

    server: int
    target: int
    method: str
    sent: int
    now: int


class AfterKillState(msgspec.Struct, frozen=True, gc=False):
    """What is left of a server after its end: threads that run on, and how many log entries it can still reach.

    ``entries`` is -1 if no object looks like a log entry, or if entries were not counted. ``hidden`` more lie before
    the start of the Go slice in the field ``hidden_by``. ``stuck_start`` is a call of ``start`` after the kill that
    still waits for a lock, and ``start_raised`` the panic or exception of such a call. ``stuck_kill`` is a call of a
    Go lab's ``Kill``, at a crash or now, that has not returned.
    """

    server: int
    threads: list[StuckThread]
    entries: int
    hidden: int = 0
    hidden_by: str = ""
    stuck_start: StuckThread | None = None
    start_raised: str = ""
    stuck_kill: StuckThread | None = None


class World(Protocol):
    """One run of one implementation's servers."""

    def send(self, message: ToWorld) -> None:
        """Take a message; it takes effect when the world next runs."""
        ...

    def run_until(self, at_ns: int) -> Idle:
        """Run up to ``at_ns`` (virtual nanoseconds), or to the first output, whichever is earlier."""
        ...

    def next_ns(self) -> int:
        """The moment before which the world does nothing without a message; ``NEVER`` is never."""
        ...

    def threads(self) -> list[StuckThread]:
        """Every thread of every live server, what it waits for, and its stack; those that ended themselves too."""
        ...

    def deadlock(self, *, certain: bool) -> list[StuckThread]:
        """Threads that wait for each other and can never go on; empty when there are none.

        ``certain``: only what no later event can resolve. Otherwise also locks that some other thread
        might still release, though nothing says that it will.
        """
        ...

    def grown_lists(self) -> list[GrownList]:
        """Return the lists in each server's recent requests that have grown since; empty if that is unknown."""
        ...

    def kill_and_inspect(self, now_ns: int, *, holdings: bool) -> list[AfterKillState]:
        """Call ``kill`` of every live server, let time pass without the harness, and return what remains.

        Entries are counted if ``holdings`` is set. Afterwards the world can only be closed.
        """
        ...

    def close(self) -> None:
        """End everything; the world is of no use afterwards."""
        ...

    def progress(self) -> int:
        """A number that changes while the world moves; cheap, and for any thread to ask."""
        ...

    @property
    def cpu_seconds(self) -> float:
        """Processor time beyond this process's own, once the world is closed."""
        ...
