"""Everything that happens, as types. One event is one line of a trace.

``at_ns`` is virtual time. ``call`` ties the events of one RPC together.
"""

from typing import Any

import msgspec

from raftkit.model import Configuration, Failure, OptionalParts, Verdict


class Event(msgspec.Struct, frozen=True, tag_field="event", gc=False):
    """The base of all events."""

    at_ns: int


class TestBegan(Event, frozen=True, tag="test_began", omit_defaults=True):
    """The first event, with the run's settings. ``schedule`` is the simulator version (1 if absent). Only some tests
    have the remaining fields. ``deviations`` limits how often the seed may choose the next thread. ``clerks`` counts
    the clients of a key/value service; they are numbered after the servers. ``data_model`` is ``append`` or
    ``versions`` (versioned keys). ``max_raft_state`` is the state size at which the service should take a snapshot.
    ``voters`` is the initial configuration. ``drawn`` lists the random settings of a test with ``draw``. ``groups`` has
    the name and size of each Raft group of a sharded lab, in server order. ``is_app`` means that an ``AppAdapter`` runs
    the servers, so raftkit itself reads their state and applies their entries. ``delays`` is false in a run
    without delays, or in which goroutines only begin a little late."""

    __test__ = False
    schema_version: int
    test: str
    part: str
    seed: int
    servers: int
    network: str
    service: str
    deviations: int | None = None
    schedule: int = 1
    clerks: int = 0
    data_model: str = ""
    max_raft_state: int = -1
    voters: tuple[int, ...] | None = None
    drawn: str = ""
    groups: tuple[tuple[str, int], ...] = ()
    is_app: bool = False
    delays: bool = True


class StepBegan(Event, frozen=True, tag="step_began"):
    """A test step begins. ``text`` describes the step."""

    step: str
    line: int
    text: str


class Warned(Event, frozen=True, tag="warned"):
    """A warning. It does not change the verdict."""

    text: str


class ServerCreated(Event, frozen=True, tag="server_created", omit_defaults=True):
    """A server's constructor returned. ``state_bytes`` and ``snapshot_bytes`` are the sizes of its persisted data.
    ``first_index`` appears only if the implementation declares where its log begins. With ``has_files``, the server
    keeps its own files, and ``state_bytes`` includes them."""

    server: int
    incarnation: int
    state_bytes: int
    snapshot_bytes: int
    first_index: int | None = None
    has_files: bool = False


class PartsDeclared(Event, frozen=True, tag="parts_declared"):
    """The optional features that the Raft supports, such as membership changes. Appears only in tests with ``needs``,
    before the first step."""

    parts: OptionalParts


class ServerCrashed(Event, frozen=True, tag="server_crashed", omit_defaults=True):
    """A server crashed and lost its unpersisted state. With ``is_wiped``, it also lost its disk."""

    server: int
    incarnation: int
    is_wiped: bool = False


class Connected(Event, frozen=True, tag="connected"):
    """A server was connected to the network."""

    server: int


class Disconnected(Event, frozen=True, tag="disconnected"):
    """A server was disconnected, but keeps running."""

    server: int


class NetworkChanged(Event, frozen=True, tag="network_changed"):
    """The step ``network`` changed these settings."""

    unreliable: bool
    long_reordering: bool


class FaultBegan(Event, frozen=True, tag="fault_began", omit_defaults=True):
    """Fault number ``fault`` begins. It affects ``servers`` and cuts ``links``. Each link has one direction."""

    fault: int
    kind: str
    text: str
    line: int
    servers: list[int]
    links: list[tuple[int, int]] = []


class FaultBit(Event, frozen=True, tag="fault_bit"):
    """A fault takes effect for the first time. ``text`` says how."""

    fault: int
    text: str


class FaultEnded(Event, frozen=True, tag="fault_ended"):
    """A fault ended. ``bites`` counts how often it took effect."""

    fault: int
    bites: int


class Held(Event, frozen=True, tag="held"):
    """An injected pause stops a thread until ``until_ns``. ``place`` numbers the pause points in the order in which the
    process first reached them. ``operation`` is what the thread does there, such as ``lock``. With ``is_in_gap``, the
    thread has just released a lock or is about to start."""

    server: int
    place: int
    operation: str
    until_ns: int
    is_in_gap: bool


class RpcSent(Event, frozen=True, tag="rpc_sent"):
    """A server sends a request. ``method`` names the handler."""

    call: int
    source: int
    target: int
    method: str
    bytes: int
    args: Any


class RpcDelivered(Event, frozen=True, tag="rpc_delivered", omit_defaults=True):
    """The request arrives and the handler starts. ``copy`` is true for a duplicate, or if the caller was already told
    that the call failed."""

    call: int
    source: int
    target: int
    method: str
    copy: bool = False


class RpcReplied(Event, frozen=True, tag="rpc_replied", omit_defaults=True):
    """The handler returned. The reply is sent, unless ``copy`` is true."""

    call: int
    source: int
    target: int
    method: str
    bytes: int
    reply: Any
    copy: bool = False


class RpcDelayed(Event, frozen=True, tag="rpc_delayed", omit_defaults=True):
    """A message is delayed until ``until_ns``, so later messages can overtake it. ``held`` is ``request`` for a
    request, and absent for a reply."""

    call: int
    until_ns: int
    held: str = "reply"
    why: str = ""


class RpcDuplicated(Event, frozen=True, tag="rpc_duplicated"):
    """A duplicate request will arrive at ``until_ns``. The handler runs again, but its second reply is not sent."""

    call: int
    source: int
    target: int
    method: str
    until_ns: int


class RpcDropped(Event, frozen=True, tag="rpc_dropped"):
    """The network lost a message. ``lost`` is ``request`` or ``reply``."""

    call: int
    source: int
    target: int
    method: str
    lost: str
    why: str


class RpcAnswered(Event, frozen=True, tag="rpc_answered"):
    """The caller got the reply."""

    call: int
    source: int
    target: int
    method: str


class RpcFailed(Event, frozen=True, tag="rpc_failed"):
    """The caller learned that the call failed."""

    call: int
    source: int
    target: int
    method: str
    why: str


class Persisted(Event, frozen=True, tag="persisted", omit_defaults=True):
    """A server persisted its Raft state. ``snapshot_bytes`` is null if the snapshot did not change. With ``operation``,
    the server changed its own ``file`` instead: a write puts ``bytes`` bytes at ``offset``, a truncation sets the size
    to ``offset``, and a rename has the previous name in ``old_file``."""

    server: int
    state_bytes: int
    snapshot_bytes: int | None
    operation: str = ""
    file: str = ""
    old_file: str = ""
    offset: int = 0
    bytes: int = 0


class FileSynced(Event, frozen=True, tag="file_synced"):
    """A server synced a ``file``."""

    server: int
    file: str


class PowerLost(Event, frozen=True, tag="power_lost"):
    """A server lost power before it synced its ``files``. ``lost`` counts lost changes, and ``torn`` counts partly
    written changes."""

    server: int
    lost: int
    torn: int
    files: list[str]


class SaveFailed(Event, frozen=True, tag="save_failed"):
    """A server got an error when it tried to persist. Its disk is unchanged."""

    server: int


class TimeoutDrawn(Event, frozen=True, tag="timeout_drawn"):
    """A server asked for a random number, usually for its election timeout. Appears only in tests with ``timeouts``."""

    server: int


class Started(Event, frozen=True, tag="started", omit_defaults=True):
    """The test or a client gave a server a command. ``accepted`` is true if the server accepted it as leader. In a
    test of a suite, ``asked_ns`` is when the call of ``start`` began. In a lab's own test, ``operation`` is the clerk's
    call."""

    server: int
    command: Any
    index: int
    term: int
    accepted: bool
    operation: int | None = None
    asked_ns: int | None = None


class StateRead(Event, frozen=True, tag="state_read"):
    """The test asked a server for its ``term`` and whether it is ``leader``."""

    server: int
    term: int
    leader: bool


class ChangeAsked(Event, frozen=True, tag="change_asked"):
    """The test asks a server to change the membership to ``members``. The server has just reported ``term``."""

    server: int
    term: int
    members: Configuration


class ChangeAnswered(Event, frozen=True, tag="change_answered"):
    """A server answered a membership request. With ``accepted``, it began the change."""

    server: int
    members: Configuration
    accepted: bool


class MembersRead(Event, frozen=True, tag="members_read"):
    """A server reported its ``members``: ``voters``, ``learners`` and, during a joint change, ``old_voters``. The test
    asked at ``asked_ns``. With ``is_new``, the members have changed."""

    server: int
    members: Configuration
    asked_ns: int
    is_new: bool


class ReadBegan(Event, frozen=True, tag="read_began"):
    """The test or a client calls ``read_index()``. ``read`` numbers the reads."""

    server: int
    read: int


class ReadEnded(Event, frozen=True, tag="read_ended", omit_defaults=True):
    """``read_index()`` returned an ``index``, or null for a refusal. With ``is_excused``, a clock drifted more than the
    Raft's lease allows, so a stale read is not a violation."""

    server: int
    read: int
    index: int | None
    is_excused: bool = False


class TransferAsked(Event, frozen=True, tag="transfer_asked"):
    """The test asks a server to transfer leadership ``to`` another server."""

    server: int
    to: int


class Applied(Event, frozen=True, tag="applied"):
    """A server gave a ``command`` to its service."""

    server: int
    incarnation: int
    index: int
    command: Any


class SnapshotApplied(Event, frozen=True, tag="snapshot_applied"):
    """Raft gave its service a snapshot, which replaces the service's state. ``term`` or ``bytes`` is null if a Go lab's
    ApplyMsg lacks that field."""

    server: int
    incarnation: int
    index: int
    term: int | None
    bytes: int | None


class AppliedAfterKill(Event, frozen=True, tag="applied_after_kill"):
    """In a lab's own test, a killed Raft applied a command or a snapshot. With ``is_replaced``, its server had already
    restarted."""

    server: int
    incarnation: int
    index: int
    is_snapshot: bool
    is_replaced: bool


class SnapshotTaken(Event, frozen=True, tag="snapshot_taken"):
    """A service gave its Raft a new snapshot."""

    server: int
    index: int
    bytes: int


class Restored(Event, frozen=True, tag="restored"):
    """After a restart, a service loaded the persisted snapshot."""

    server: int
    incarnation: int
    index: int


class OperationCalled(Event, frozen=True, tag="operation_called"):
    """A client or clerk sends a request. ``kind`` is the operation, such as ``get``. ``expected`` is the value that
    ``compare_and_set`` requires, or the version that a versioned ``put`` requires."""

    client: int
    operation: int
    kind: str
    key: str
    value: str
    expected: str


class OperationReturned(Event, frozen=True, tag="operation_returned"):
    """A request ended. ``outcome`` is ``ok`` (answered), ``fail`` (no server accepted it) or ``info`` (unknown). With
    versioned keys, ``result`` is the error of a ``put``, or the value, version and error of a ``get``."""

    client: int
    operation: int
    outcome: str
    result: str | bool | list[str] | None


class Logged(Event, frozen=True, tag="logged", omit_defaults=True):
    """The implementation logged or printed a line. ``shown`` has the original text of any ``fields`` that JSON alters,
    such as sets. The log level is ``level`` in ``fields``, or ``own_level`` if the implementation uses that field name
    itself."""

    server: int
    topic: str
    text: str
    fields: dict[str, Any]
    shown: dict[str, str] = {}
    own_level: str = ""


class LockOverCall(Event, frozen=True, tag="lock_over_call"):
    """Thread ``holder`` held a lock while it waited for ``over``, such as a reply. Thread ``waiter`` waited
    ``waited_ns`` for that lock."""

    server: int
    lock: str
    holder: str
    over: str
    waiter: str
    waited_ns: int
    holder_stack: str
    waiter_stack: str


class Raised(Event, frozen=True, tag="raised"):
    """A server raised an exception of type ``kind``."""

    server: int
    kind: str
    summary: str


class RanOn(Event, frozen=True, tag="ran_on"):
    """A thread is still running after ``kill()``. raftkit checks this only after a test passes."""

    server: int
    thread: str
    waits_for: str
    stack: str


class TestEnded(Event, frozen=True, tag="test_ended", omit_defaults=True):
    """The last event. ``reason`` is ``Kind: summary``, or empty after a pass. ``variant`` tells apart the ways in which
    that kind of failure can happen; for an exception or a panic, it is the message."""

    __test__ = False
    verdict: str
    reason: str
    variant: str = ""

    @classmethod
    def of(cls, at_ns: int, verdict: Verdict, failure: Failure | None) -> "TestEnded":
        """Return the last event of a run that has ended in this way."""
        if failure is None:
            return cls(at_ns, verdict.value, "")
        return cls(at_ns, verdict.value, f"{failure.kind}: {failure.summary}", failure.variant)

    @property
    def failure_kind(self) -> str:
        return self.reason.partition(":")[0]


EVENTS: tuple[type[Event], ...] = tuple(
    value
    for value in vars().values()
    if isinstance(value, type) and issubclass(value, Event) and value is not Event
)
"""Every kind of event."""
