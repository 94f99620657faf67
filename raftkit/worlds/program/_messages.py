"""The protocol of docs/reference/protocol.md as types: what a program is told, and what it may say.

Each line is one JSON object, whose ``type`` tells the rest. What a program itself has made (arguments, replies, its
state) goes back to it, and to its peers, as it wrote it.
"""

from typing import Any

import msgspec

# -- to a program -------------------------------------------------------------------


class _Event(msgspec.Struct, frozen=True, kw_only=True, tag_field="type", gc=False):
    """Something that happens at ``time``, in microseconds of the server's own clock."""

    time: int


class InitEvent(_Event, frozen=True, kw_only=True, tag="init", gc=False, omit_defaults=True):
    """The first line: the program's server number, and what it saved before it crashed."""

    server: int
    servers: int
    seed: int
    state: msgspec.Raw
    snapshot: str | None
    voters: tuple[int, ...] | None = None


class WakeEvent(_Event, frozen=True, kw_only=True, tag="wake", gc=False):
    """It is the time at which the program wanted to be woken."""


class RequestEvent(_Event, frozen=True, kw_only=True, tag="request", gc=False):
    """Another server has sent a message."""

    source: int = msgspec.field(name="from")
    method: str
    args: msgspec.Raw


class ReplyEvent(_Event, frozen=True, kw_only=True, tag="reply", gc=False):
    """Another server has replied to a message, which comes along."""

    source: int = msgspec.field(name="from")
    method: str
    args: msgspec.Raw
    reply: msgspec.Raw


class StartEvent(_Event, frozen=True, kw_only=True, tag="start", gc=False):
    """The service has a command; wants an Answer with an index."""

    command: Any


class GetStateEvent(_Event, frozen=True, kw_only=True, tag="get_state", gc=False):
    """The tester asks for the term, and whether this server leads; wants an Answer."""


class SnapshotEvent(_Event, frozen=True, kw_only=True, tag="snapshot", gc=False):
    """The service has a snapshot of all up to ``index``."""

    index: int
    snapshot: str


class ReadEvent(_Event, frozen=True, kw_only=True, tag="read", gc=False):
    """The service wants to read; wants a ReadDone, now or at a later event."""

    token: int


class ChangeMembersEvent(_Event, frozen=True, kw_only=True, tag="change_members", gc=False):
    """The tester asks for this configuration; wants a Change."""

    voters: list[int]
    learners: list[int]


class GetMembersEvent(_Event, frozen=True, kw_only=True, tag="get_members", gc=False):
    """The tester asks for the configuration in force; wants Members."""


class TransferLeadershipEvent(_Event, frozen=True, kw_only=True, tag="transfer_leadership", gc=False):
    """The tester asks this server to hand leadership to another."""

    to: int


ToProgram = (
    InitEvent | WakeEvent | RequestEvent | ReplyEvent | StartEvent | GetStateEvent | SnapshotEvent
    | ReadEvent | ChangeMembersEvent | GetMembersEvent | TransferLeadershipEvent
)  # fmt: skip


# -- from a program -----------------------------------------------------------------


class _Output(
    msgspec.Struct,
    frozen=True,
    kw_only=True,
    tag_field="type",
    forbid_unknown_fields=True,
    omit_defaults=True,
    gc=False,
):
    pass


class SendLine(_Output, frozen=True, kw_only=True, tag="send", gc=False):
    """Send a message to another server."""

    to: int
    method: str
    args: msgspec.Raw


class ReplyLine(_Output, frozen=True, kw_only=True, tag="reply", gc=False):
    """Reply to the request that is being handled."""

    reply: msgspec.Raw


class SaveLine(_Output, frozen=True, kw_only=True, tag="save", gc=False):
    """Keep this over a crash; without a snapshot the saved one stays."""

    state: msgspec.Raw
    snapshot: str | None = None


class ApplyLine(_Output, frozen=True, kw_only=True, tag="apply", gc=False):
    """Hand a committed command to the service, or a snapshot that a leader has sent."""

    index: int
    command: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET
    snapshot: str | None = None
    term: int = 0


class WakeLine(_Output, frozen=True, kw_only=True, tag="wake", gc=False):
    """Say ``wake`` at that time; the latest of these counts."""

    at: int


class AnswerLine(_Output, frozen=True, kw_only=True, tag="answer", gc=False):
    """What a start or a get_state wants to know."""

    term: int
    leader: bool
    index: int = -1


class NamesLine(_Output, frozen=True, kw_only=True, tag="names", gc=False, omit_defaults=True):
    """What the paper calls the methods and fields of the messages, by the program's own names."""

    names: dict[str, str]
    first_index: int | None = None


class PartsLine(_Output, frozen=True, kw_only=True, tag="parts", gc=False):
    """The optional parts that the program has; only at ``init``."""

    reads: bool = False
    lease_drift: float | None = None
    changes: str | None = None
    in_force: str = "appended"
    has_learners: bool = False
    transfers: bool = False


class ReadDoneLine(_Output, frozen=True, kw_only=True, tag="read_done", gc=False):
    """The service may serve this read once it has applied ``index``; null refuses the read."""

    token: int
    index: int | None


class ChangeLine(_Output, frozen=True, kw_only=True, tag="change", gc=False):
    """Whether this server has begun the change of members."""

    begun: bool


class MembersLine(_Output, frozen=True, kw_only=True, tag="members", gc=False):
    """The configuration in force at this server."""

    voters: tuple[int, ...]
    learners: tuple[int, ...] = ()
    old_voters: tuple[int, ...] = ()


class DoneLine(_Output, frozen=True, kw_only=True, tag="done", gc=False):
    """That was all: time may go on."""


FromProgram = (
    SendLine
    | ReplyLine
    | SaveLine
    | ApplyLine
    | WakeLine
    | AnswerLine
    | NamesLine
    | PartsLine
    | ReadDoneLine
    | ChangeLine
    | MembersLine
    | DoneLine
)
