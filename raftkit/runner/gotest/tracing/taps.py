"""What the taps of a run have written. It comes from the lab's process, and is untrusted.

A ``server`` is the number of a call of Make, from 0, or -1 for none. An ``operation`` counts from 1; 0 is none.
"""

import os
from pathlib import Path
from typing import Any, Literal

import msgspec
from msgspec import Raw

from raftkit.model.injected_pauses import PlaceKind
from raftkit.runner.gotest.notes import TAP_BYTES, TAPS_AT

_LENGTH_BYTES, _ARRAY_BYTES = 4, 5


class Tap(msgspec.Struct, array_like=True, tag=True, gc=False):
    """The base of all taps."""

    at_ns: int


class Reached(Tap):
    """The test's goroutine is in the statement at this place."""

    file: str
    line: int


class Configured(Tap):
    """A method of labrpc's Network has returned. ``values`` are its receiver, parameters and results."""

    method: str
    values: list[Any]


class Making(Tap):
    """Make begins. ``peers`` are the addresses of its ends; the checksum is that of the saved snapshot."""

    server: int
    me: int
    peers: list[int]
    state_bytes: int
    snapshot_bytes: int
    checksum: int


class OfServer(Tap):
    """The base of what a running server does."""

    server: int


class Made(OfServer):
    """Make has returned."""


class Stopped(OfServer):
    """The tester has copied the server's persister, or has called Kill."""


class SaveReturned(OfServer):
    """The persister's sizes after a save."""

    state_bytes: int
    snapshot_bytes: int
    has_snapshot: bool


class SavedDisk(Tap):
    """What a persister holds, in a run that is made only to get that."""

    state: bytes
    snapshot: bytes


class CopyReplied(Tap):
    """What a clone of a server has answered, in a run that is made only to ask it."""

    reply: Any


class StartReturned(OfServer):
    """Start has returned, perhaps in a handler that works on a clerk's operation."""

    operation: int
    command: Any
    index: int
    term: int
    accepted: bool


class GetStateReturned(OfServer):
    """GetState has returned."""

    term: int
    leader: bool


class Snapshotting(OfServer):
    """The service calls Snapshot."""

    index: int
    size: int
    checksum: int


class TookCommand(OfServer):
    """The service has received a command from applyCh."""

    index: int
    command: Any


class TookSnapshot(OfServer):
    """The service has received a snapshot from applyCh."""

    index: int
    term: int
    size: int


class TookOther(OfServer):
    """The service has received a message of the lab's own kind. Until 2020, snapshots came that way."""


class TookAfterStop(Tap):
    """A service has received a command or a snapshot from a Raft that was stopped."""

    server: int
    index: int
    is_snapshot: bool


class Unseen(Tap):
    """The run has shown that other taps miss or misread something, because the lab has other names."""

    what: Literal["commands", "snapshots", "saved snapshots", "saves"]
    why: str


class Installed(OfServer):
    """CondInstallSnapshot has returned."""

    agrees: bool


class Printed(OfServer):
    """A goroutine of the server has printed a text."""

    text: str


class Paused(Tap):
    """A goroutine of a server, or one that works on a clerk's operation, is held at a pause site."""

    server: int
    operation: int
    place: int
    doing: PlaceKind
    pause_ns: int
    is_in_gap: bool


class Sent(Tap):
    """Call begins, at the end with this address."""

    call: int
    server: int
    operation: int
    end: int
    method: str
    args: Raw


class Delivered(Tap):
    """A handler begins."""

    call: int
    server: int


class Replied(Tap):
    """A handler has returned."""

    call: int
    server: int
    reply: Raw


class Returned(Tap):
    """Call has returned."""

    call: int
    ok: bool


class Called(Tap):
    """A clerk's method begins."""

    operation: int
    clerk: int
    method: str
    arguments: list[Any]


class Answered(Tap):
    """A clerk's method has returned."""

    operation: int
    results: list[Any]


class Records(Tap):
    """What the recorder has written since the tap before."""

    records: bytes
    is_complete: bool


class FinalStack(Tap):
    """A goroutine at the end of a service's test. The first is the one that has ended the test.

    Attributes:
        request: The call whose handler it is, or 0.
        is_test: Whether it runs the test's function.
    """

    server: int
    operation: int
    request: int
    is_test: bool
    stack: bytes


class Ended(Tap):
    """The test has failed, or its process ends, in a goroutine of this server."""

    server: int


_Any = (
    Reached | Configured | Making | Made | Stopped | SaveReturned | StartReturned | GetStateReturned | Snapshotting
    | TookCommand | TookSnapshot | TookOther | Installed | Printed | Sent | Delivered | Replied | Returned | Called
    | Answered | Records | FinalStack | Paused | TookAfterStop | Unseen | SavedDisk | CopyReplied | Ended
)  # fmt: skip
_decode = msgspec.msgpack.Decoder(list[_Any]).decode


def read_taps(shared: Path) -> list[Tap]:
    """Return the taps in the file that a run has shared with raftkit.

    Raises:
        msgspec.DecodeError: No tap writes such a thing.
    """
    with open(shared, "rb") as file:
        length = min(int.from_bytes(os.pread(file.fileno(), _LENGTH_BYTES, TAPS_AT)), TAP_BYTES)
        data = os.pread(file.fileno(), _ARRAY_BYTES + length, TAPS_AT + _LENGTH_BYTES)
    return list(_decode(data)) if length else []
