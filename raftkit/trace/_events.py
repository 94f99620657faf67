"""Everything that happens, as types. One event is one line of a trace.

``at_ns`` is virtual time. ``call`` ties the events of one RPC together.
"""

from typing import Any

import msgspec

from raftkit.model import Configuration, OptionalParts, schedules


class Event(msgspec.Struct, frozen=True, tag_field="event", gc=False):
    """The base of all events."""

    at_ns: int


class TestBegan(Event, frozen=True, tag="test_began", omit_defaults=True):
    """The first event, with the settings of the run. ``schedule`` is the version of raftkit's scheduler; a trace
    without this field used version 1. The following fields appear only in some tests. ``deviations`` limits how many
    times the seed may choose which thread runs next. ``clerks`` is the number of clients of a key/value service; their
    machines are numbered after the servers. ``data_model`` says whether that service has an Append (``append``) or keys
    with versions (``versions``). ``max_raft_state`` is the size of the Raft state at which the service should take a
    snapshot. ``voters`` is the initial configuration in a test of membership changes. ``drawn`` lists the settings that
    the seed has chosen for a test with ``draw``. ``groups`` has the name and size of each Raft group in a sharded lab,
    in the order in which their servers are numbered. ``is_app`` says that an ``AppAdapter`` runs the servers: raftkit
    then reads their state and applies their committed entries itself.
    """

    __test__ = False
    schema_version: int
    test: str
    part: str
    seed: int
    servers: int
    network: str
    service: str
    deviations: int | None = None
    schedule: int = schedules.FIRST_SCHEDULE
    clerks: int = 0
    data_model: str = ""
    max_raft_state: int = -1
    voters: tuple[int, ...] | None = None
    drawn: str = ""
    groups: tuple[tuple[str, int], ...] = ()
    is_app: bool = False


class StepBegan(Event, frozen=True, tag="step_began"):
    """A step of the test begins. ``text`` says what it does."""

    step: str
    line: int
    text: str


class Warned(Event, frozen=True, tag="warned"):
    """A warning, which does not change the verdict."""

    text: str


class ServerCreated(Event, frozen=True, tag="server_created", omit_defaults=True):
    """A server has started: its constructor has returned. ``state_bytes`` and ``snapshot_bytes`` are the sizes of the
    data that the server had saved before. The event has the field ``first_index`` only if the implementation declares
    where its log begins. If ``has_files`` is true, the server keeps files of its own, and ``state_bytes`` includes
    their size.
    """

    server: int
    incarnation: int
    state_bytes: int
    snapshot_bytes: int
    first_index: int | None = None
    has_files: bool = False


class PartsDeclared(Event, frozen=True, tag="parts_declared"):
    """Lists the optional features that the Raft supports, such as membership changes.

    This event appears before the first step of a test that has the field `needs`.
    """

    parts: OptionalParts


class ServerCrashed(Event, frozen=True, tag="server_crashed", omit_defaults=True):
    """A server crashed. It lost everything that it had not saved. With ``is_wiped``, it also lost its disk."""

    server: int
    incarnation: int
    is_wiped: bool = False


class Connected(Event, frozen=True, tag="connected"):
    """A server was connected to the network."""

    server: int


class Disconnected(Event, frozen=True, tag="disconnected"):
    """A server was disconnected from the network. It continues to run."""

    server: int


class NetworkChanged(Event, frozen=True, tag="network_changed"):
    """The settings of the network changed. The step ``network`` explains them."""

    unreliable: bool
    long_reordering: bool


class FaultBegan(Event, frozen=True, tag="fault_began", omit_defaults=True):
    """A fault begins. ``fault`` is its number, and ``line`` is its line in the suite. ``servers`` lists the servers
    that the fault affects. ``links`` lists the links that it cuts. Each link goes from one server to another."""

    fault: int
    kind: str
    text: str
    line: int
    servers: list[int]
    links: list[tuple[int, int]] = []


class FaultBit(Event, frozen=True, tag="fault_bit"):
    """A fault has its first effect, which ``text`` describes."""

    fault: int
    text: str


class FaultEnded(Event, frozen=True, tag="fault_ended"):
    """A fault has ended. ``bites`` says how many times it had an effect."""

    fault: int
    bites: int


class Held(Event, frozen=True, tag="held"):
    """A thread of a server is held at a slow place until ``until_ns``. ``place`` numbers the places in the order in
    which the server's process first came to them. ``operation`` says what the thread does there, such as ``lock``.
    ``is_in_gap`` is true if it has just released a lock, or is about to start."""

    server: int
    place: int
    operation: str
    until_ns: int
    is_in_gap: bool


class RpcSent(Event, frozen=True, tag="rpc_sent"):
    """A server sends a request to another server. ``method`` is the name of the handler that the request calls."""

    call: int
    source: int
    target: int
    method: str
    bytes: int
    args: Any


class RpcDelivered(Event, frozen=True, tag="rpc_delivered", omit_defaults=True):
    """The request has arrived, and the handler starts. ``copy`` is true if the network has duplicated a request and
    this is the copy, or if the caller was told that the call has failed."""

    call: int
    source: int
    target: int
    method: str
    copy: bool = False


class RpcReplied(Event, frozen=True, tag="rpc_replied", omit_defaults=True):
    """The handler has returned. Its reply is sent, unless ``copy`` is true."""

    call: int
    source: int
    target: int
    method: str
    bytes: int
    reply: Any
    copy: bool = False


class RpcDelayed(Event, frozen=True, tag="rpc_delayed", omit_defaults=True):
    """A message is late, and arrives at ``until_ns``. Later messages can arrive first. If a request is late,
    ``held`` is ``request``. If a reply is late, there is no field ``held``. ``why`` is the reason for the delay."""

    call: int
    until_ns: int
    held: str = "reply"
    why: str = ""


class RpcDuplicated(Event, frozen=True, tag="rpc_duplicated"):
    """A copy of the request will arrive at ``until_ns``. The handler runs again, but its second reply is not sent."""

    call: int
    source: int
    target: int
    method: str
    until_ns: int


class RpcDropped(Event, frozen=True, tag="rpc_dropped"):
    """The network lost a message. The field ``lost`` says which message: ``request`` or ``reply``. The field
    ``why`` gives the reason."""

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
    """The caller learned that the call failed. The field ``why`` gives the reason."""

    call: int
    source: int
    target: int
    method: str
    why: str


class Persisted(Event, frozen=True, tag="persisted", omit_defaults=True):
    """A server saved its Raft state. If ``snapshot_bytes`` is null, the saved snapshot did not change. If the event has
    an ``operation``, the server changed one of its own files instead, which ``file`` names. A write puts ``bytes``
    bytes at ``offset``. A truncation sets the file's size to ``offset``. A rename has the previous name in
    ``old_file``.
    """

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
    """A server lost power before it had synced its ``files``.

    ``lost`` counts the changes that were lost, and ``torn`` those that reached the disk only in part.
    """

    server: int
    lost: int
    torn: int
    files: list[str]


class SaveFailed(Event, frozen=True, tag="save_failed"):
    """A server tried to save, but got an error. The data on its disk did not change."""

    server: int


class TimeoutDrawn(Event, frozen=True, tag="timeout_drawn"):
    """A server asked for a random number, usually for its election timeout.

    This event appears only in tests that have the field `timeouts`.
    """

    server: int


class Started(Event, frozen=True, tag="started", omit_defaults=True):
    """The test or a client gave a command to a server. ``accepted`` is true if the server is the leader and
    accepted the command. In a lab's own test, ``operation`` is the clerk's call that the server was handling."""

    server: int
    command: Any
    index: int
    term: int
    accepted: bool
    operation: int | None = None


class StateRead(Event, frozen=True, tag="state_read"):
    """The test asked a server for its state. ``term`` is the server's term. ``leader`` is true if the server said
    that it leads."""

    server: int
    term: int
    leader: bool


class ChangeAsked(Event, frozen=True, tag="change_asked"):
    """The test asks a server to change the membership to ``members``.

    The server has just said that it is in ``term``.
    """

    server: int
    term: int
    members: Configuration


class ChangeAnswered(Event, frozen=True, tag="change_answered"):
    """A server has answered a request for a membership change.

    ``accepted`` is true if the server has begun the change.
    """

    server: int
    members: Configuration
    accepted: bool


class MembersRead(Event, frozen=True, tag="members_read"):
    """A server said which ``members`` it uses: ``voters``, ``learners``, and ``old_voters`` during a joint change.
    The test asked at ``asked_ns``. ``is_new`` is true if the server used other members before."""

    server: int
    members: Configuration
    asked_ns: int
    is_new: bool


class ReadBegan(Event, frozen=True, tag="read_began"):
    """The test or a client calls ``read_index()`` of a server. ``read`` is the number of this read."""

    server: int
    read: int


class ReadEnded(Event, frozen=True, tag="read_ended", omit_defaults=True):
    """``read_index()`` has returned an ``index``, or null for a refusal. ``is_excused`` is true if the Raft has a
    lease, and a clock has drifted by more than the lease allows, so that a stale read is not the Raft's fault.
    """

    server: int
    read: int
    index: int | None
    is_excused: bool = False


class TransferAsked(Event, frozen=True, tag="transfer_asked"):
    """The test asks a server to transfer its leadership ``to`` another server."""

    server: int
    to: int


class Applied(Event, frozen=True, tag="applied"):
    """A server applied a ``command``: it gave the command to its service."""

    server: int
    incarnation: int
    index: int
    command: Any


class SnapshotApplied(Event, frozen=True, tag="snapshot_applied"):
    """A server's service got a snapshot from its Raft. The snapshot replaces the state of the service.
    ``term`` or ``bytes`` is null if a Go lab's ApplyMsg has no field for it."""

    server: int
    incarnation: int
    index: int
    term: int | None
    bytes: int | None


class AppliedAfterKill(Event, frozen=True, tag="applied_after_kill"):
    """In a lab's own test, a killed Raft has still applied a command or a snapshot. ``is_replaced`` is true if its
    server had started again by then."""

    server: int
    incarnation: int
    index: int
    is_snapshot: bool
    is_replaced: bool


class SnapshotTaken(Event, frozen=True, tag="snapshot_taken"):
    """A server's service made a snapshot and gave it to its Raft."""

    server: int
    index: int
    bytes: int


class Restored(Event, frozen=True, tag="restored"):
    """After a restart, a server's service loaded the saved snapshot."""

    server: int
    incarnation: int
    index: int


class OperationCalled(Event, frozen=True, tag="operation_called"):
    """A client of ``start_workload``, or a clerk, sends a request. ``kind`` is the operation, such as ``get``. For
    ``compare_and_set``, the field ``expected`` is the value that the key must have before the operation.
    If keys have versions, it is the version that a ``put`` names."""

    client: int
    operation: int
    kind: str
    key: str
    value: str
    expected: str


class OperationReturned(Event, frozen=True, tag="operation_returned"):
    """A request has ended. If the client got an answer, ``outcome`` is ``ok``. If no server accepted the request,
    ``outcome`` is ``fail``. If the client does not know what happened, ``outcome`` is ``info``.
    If keys have versions, ``result`` is the error of a ``put``, or the value, version and error of a ``get``."""

    client: int
    operation: int
    outcome: str
    result: str | bool | list[str] | None


class Logged(Event, frozen=True, tag="logged", omit_defaults=True):
    """The implementation logged or printed a line. ``shown`` appears only if JSON changes how some of the ``fields``
    read, as for a set or a dict whose keys are numbers. It has their texts. A record's level is usually
    ``level`` in its ``fields``. If the implementation has a field of that name, too, then ``own_level`` has it."""

    server: int
    topic: str
    text: str
    fields: dict[str, Any]
    shown: dict[str, str] = {}
    own_level: str = ""


class LockOverCall(Event, frozen=True, tag="lock_over_call"):
    """A thread held a lock while it waited for something, such as a reply. ``holder`` names this thread, and the
    field ``over`` says what it waited for. Meanwhile, a second thread waited for the lock. ``waiter`` names the
    second thread, and ``waited_ns`` says how many nanoseconds it waited."""

    server: int
    lock: str
    holder: str
    over: str
    waiter: str
    waited_ns: int
    holder_stack: str
    waiter_stack: str


class Raised(Event, frozen=True, tag="raised"):
    """The code of a server raised an exception. ``kind`` is the type of the exception."""

    server: int
    kind: str
    summary: str


class RanOn(Event, frozen=True, tag="ran_on"):
    """A thread still runs, although ``kill()`` was called on its server. raftkit looks for such threads only after
    a test has passed."""

    server: int
    thread: str
    waits_for: str
    stack: str


class TestEnded(Event, frozen=True, tag="test_ended"):
    """The last event, with the verdict and its reason. The reason is ``Kind: summary``, or empty after a pass."""

    __test__ = False
    verdict: str
    reason: str

    @property
    def failure_kind(self) -> str:
        return self.reason.partition(":")[0]


EVENTS: tuple[type[Event], ...] = tuple(
    value
    for value in vars().values()
    if isinstance(value, type) and issubclass(value, Event) and value is not Event
)
"""Every kind of event."""
