"""The protocol of docs/protocol.md as types: what a program is told, and what it may say.

Each line is one JSON object, whose ``type`` tells the rest. What a program itself has made (arguments, replies, its
state) goes back to it, and to its peers, as it wrote it.
"""

from typing import Any

import msgspec

# -- to a program -------------------------------------------------------------------


class _Event(msgspec.Struct, frozen=True, kw_only=True, tag_field="type", gc=False):
    """Something that happens at ``time``, in microseconds of the server's own clock."""

    time: int


class Init(_Event, frozen=True, kw_only=True, tag="init", gc=False):
    """The first line: the program's server number, and what it saved before it crashed."""

    server: int
    servers: int
    seed: int
    state: msgspec.Raw
    snapshot: str | None


class Wake(_Event, frozen=True, kw_only=True, tag="wake", gc=False):
    """It is the time at which the program wanted to be woken."""


class Request(_Event, frozen=True, kw_only=True, tag="request", gc=False):
    """Another server has sent a message."""

    source: int = msgspec.field(name="from")
    method: str
    args: msgspec.Raw


class Reply(_Event, frozen=True, kw_only=True, tag="reply", gc=False):
    """Another server has replied to a message, which comes along."""

    source: int = msgspec.field(name="from")
    method: str
    args: msgspec.Raw
    reply: msgspec.Raw


class Start(_Event, frozen=True, kw_only=True, tag="start", gc=False):
    """The service has a command; wants an Answer with an index."""

    command: Any


class GetState(_Event, frozen=True, kw_only=True, tag="get_state", gc=False):
    """The tester asks for the term, and whether this server leads; wants an Answer."""


class TakeSnapshot(_Event, frozen=True, kw_only=True, tag="snapshot", gc=False):
    """The service has a snapshot of all up to ``index``."""

    index: int
    snapshot: str


ToProgram = Init | Wake | Request | Reply | Start | GetState | TakeSnapshot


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


class Send(_Output, frozen=True, kw_only=True, tag="send", gc=False):
    """Send a message to another server."""

    to: int
    method: str
    args: msgspec.Raw


class Respond(_Output, frozen=True, kw_only=True, tag="reply", gc=False):
    """Reply to the request that is being handled."""

    reply: msgspec.Raw


class Save(_Output, frozen=True, kw_only=True, tag="save", gc=False):
    """Keep this over a crash; without a snapshot the saved one stays."""

    state: msgspec.Raw
    snapshot: str | None = None


class Apply(_Output, frozen=True, kw_only=True, tag="apply", gc=False):
    """Hand a committed command to the service, or a snapshot that a leader has sent."""

    index: int
    command: msgspec.Raw | msgspec.UnsetType = msgspec.UNSET
    snapshot: str | None = None
    term: int = 0


class WakeAt(_Output, frozen=True, kw_only=True, tag="wake", gc=False):
    """Say ``wake`` at that time; the latest of these counts."""

    at: int


class Answer(_Output, frozen=True, kw_only=True, tag="answer", gc=False):
    """What a start or a get_state wants to know."""

    term: int
    leader: bool
    index: int = -1


class Names(_Output, frozen=True, kw_only=True, tag="names", gc=False, omit_defaults=True):
    """What the paper calls the methods and fields of the messages, by the program's own names."""

    names: dict[str, str]
    first_index: int | None = None


class Done(_Output, frozen=True, kw_only=True, tag="done", gc=False):
    """That was all: time may go on."""


FromProgram = Send | Respond | Save | Apply | WakeAt | Answer | Names | Done
