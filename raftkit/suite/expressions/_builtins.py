"""The values of expressions, their kinds for the check before a run, and the built-in names and functions."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from enum import StrEnum
from fractions import Fraction
from random import Random
from typing import TypeAlias

import msgspec

from raftkit.cluster import Cluster
from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import MS, PPM, SECOND, US, Quorum


class ValueKind(StrEnum):
    """The sorts of values; each reads as what an error message calls it."""

    NUMBER = "a whole number"
    DECIMAL = "a decimal number"
    DURATION = "a duration"
    PERCENTAGE = "a percentage"
    TRUTH = "true or false"
    TEXT = "a string"
    SERVER = "a server"
    LIST = "a list"
    NUMBERS = "a range of numbers"
    DURATIONS = "a range of durations"
    NONE = "none"
    ANY = "anything"


class Duration(msgspec.Struct, frozen=True, order=True):
    """A length of virtual time."""

    ns: int

    def __str__(self) -> str:
        if not self.ns:
            return "0 ms"
        if self.ns % MS == 0 and self.ns % SECOND != 0:
            return f"{self.ns // MS} ms"  # as suites write it: 1500 ms
        for unit, name in ((SECOND, "s"), (MS, "ms"), (US, "us")):
            if abs(self.ns) >= unit:
                # It is not rounded, or a message could say that 100 ms is more than 100 ms.
                return f"{Decimal(self.ns) / unit:f} {name}"
        return f"{self.ns} ns"


class Percentage(msgspec.Struct, frozen=True, order=True):
    """A share of one: 10% is 1/10."""

    share: Fraction

    def __str__(self) -> str:
        return f"{float(self.share * 100):g}%"


class ServerNumber(msgspec.Struct, frozen=True, gc=False):
    """A server of the cluster; its number is already wrapped around modulo n."""

    number: int

    def __str__(self) -> str:
        return str(self.number)


class Range(msgspec.Struct, frozen=True):
    """Everything from low to high, both included."""

    low: int | Duration
    high: int | Duration

    def __str__(self) -> str:
        return f"{self.low}..{self.high}"


Value: TypeAlias = (
    int | Fraction | str | Duration | Percentage | ServerNumber | Range | Sequence["Value"] | None
)

_KINDS: dict[type, ValueKind] = {
    bool: ValueKind.TRUTH,
    int: ValueKind.NUMBER,
    Fraction: ValueKind.DECIMAL,
    str: ValueKind.TEXT,
    Duration: ValueKind.DURATION,
    Percentage: ValueKind.PERCENTAGE,
    ServerNumber: ValueKind.SERVER,
    list: ValueKind.LIST,
    tuple: ValueKind.LIST,
    type(None): ValueKind.NONE,
}


def kind_of(value: Value) -> ValueKind:
    """Name the kind of a value."""
    if isinstance(value, Range):
        return ValueKind.DURATIONS if isinstance(value.low, Duration) else ValueKind.NUMBERS
    return _KINDS[type(value)]


def show(value: Value) -> str:
    """Write a value as people read it in a message."""
    if value is None:
        return "none"
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str):
        text = value if len(value) <= 40 else f"{value[:37]}..."
        return f'"{text}"' if text.isprintable() else repr(text)
    if isinstance(value, list | tuple):
        return "[" + ", ".join(show(item) for item in value) + "]"
    if isinstance(value, Fraction):
        return f"{float(value):g}"
    return str(value)


ELECTION_TIMEOUT = Duration(SECOND)
"""The tester's idea of an election timeout (the lab's RaftElectionTimeout); no server is told of it."""
RANDOM_BELOW = 10**12
"""Random commands are below this: in practice all different, and every JSON reader takes them."""
MAX_TEXT = 1_000_000
"""Characters of one random text."""

_LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
_LETTER_OF_BYTE = bytes(ord(_LETTERS[byte % len(_LETTERS)]) for byte in range(256))


@dataclass(frozen=True, slots=True)
class KnownName:
    """A name with a meaning of its own; ``value`` asks the cluster or its group, ``constant`` needs only its size."""

    kind: ValueKind
    doc: str
    value: Callable[[Cluster, RaftGroup], Value]
    constant: Callable[[int], Value] | None = None


def _servers(cluster: Cluster, wanted: Callable[[int], bool]) -> list[Value]:
    return [ServerNumber(server) for server in range(cluster.n) if wanted(server)]


def _terms(cluster: Cluster, group: RaftGroup) -> list[Value]:
    """The terms of the running servers, each once, lowest first."""
    states = (group.get_state(server) for server in range(cluster.n) if cluster.is_alive(server))
    return [*sorted({state[0] for state in states if state is not None})]


def _current_leader(cluster: Cluster, group: RaftGroup) -> Value:
    best_term, leader = -1, None
    for server in range(cluster.n):
        state = group.get_state(server) if cluster.is_alive(server) else None
        if state is not None and state[1] and state[0] > best_term:
            best_term, leader = state[0], ServerNumber(server)
    return leader


def _majority(cluster: Cluster, group: RaftGroup) -> Value:
    if group.membership is None:
        return Quorum.of_size(cluster.n).majority
    return max(Quorum(voters).majority for voters in group.membership.current.voter_sets)


def _constant(kind: ValueKind, doc: str, of_n: Callable[[int], Value]) -> KnownName:
    return KnownName(kind, doc, lambda cluster, _: of_n(cluster.n), of_n)


_ALIVE = KnownName(ValueKind.LIST, "the running servers", lambda c, _: _servers(c, c.is_alive))
_CONNECTED = KnownName(ValueKind.LIST, "the connected servers", lambda c, _: _servers(c, c.is_connected))

NAMES: dict[str, KnownName] = {
    "n": _constant(ValueKind.NUMBER, "the number of servers", lambda n: n),
    "majority": KnownName(
        ValueKind.NUMBER,
        "`n / 2 + 1`; with `voters`, a majority of the current voters (during a joint change, of the larger set)",
        _majority,
        lambda n: Quorum.of_size(n).majority,
    ),
    "all": _constant(ValueKind.LIST, "every server", lambda n: [ServerNumber(server) for server in range(n)]),
    "alive": _ALIVE,
    "each_alive": replace(_ALIVE, doc="the same as `alive`"),
    "crashed": KnownName(
        ValueKind.LIST,
        "the servers that are down",
        lambda c, _: _servers(c, lambda s: not c.is_alive(s)),
    ),
    "connected": _CONNECTED,
    "each_connected": replace(_CONNECTED, doc="the same as `connected`"),
    "disconnected": KnownName(
        ValueKind.LIST,
        "the disconnected servers",
        lambda c, _: _servers(c, lambda s: not c.is_connected(s)),
    ),
    "election_timeout": _constant(
        ValueKind.DURATION,
        f"{ELECTION_TIMEOUT}, the election timeout that the tests assume",
        lambda n: ELECTION_TIMEOUT,
    ),
    "lease_drift": KnownName(
        ValueKind.PERCENTAGE,
        "the clock drift that the Raft's lease allows; 0% without a lease",
        lambda c, _: Percentage(Fraction(c.parts.lease_drift_ppm or 0, PPM)),
    ),
    "now": KnownName(
        ValueKind.DURATION, "the virtual time since the test began", lambda c, _: Duration(c.now_ns)
    ),
    "rpcs": KnownName(
        ValueKind.NUMBER,
        "the RPCs that have reached servers so far; a restart resets that server's count",
        lambda c, _: c.rpcs_received(),
    ),
    "bytes_sent": KnownName(ValueKind.NUMBER, "the bytes of RPCs sent so far", lambda c, _: c.bytes_sent()),
    "snapshots_saved": KnownName(
        ValueKind.NUMBER,
        "the number of new snapshots saved so far",
        lambda c, _: c.snapshots_saved(),
    ),
    "current_leader": KnownName(
        ValueKind.SERVER,
        "the running server that claims leadership in the highest term, or `none`",
        _current_leader,
    ),
    "terms": KnownName(ValueKind.LIST, "the distinct terms of the running servers", _terms),
    "random": KnownName(
        ValueKind.NUMBER, "a new random number each time", lambda c, _: c.rng.randrange(RANDOM_BELOW)
    ),
}


def _random_string(rng: Random, length: int) -> str:
    """Draw a text in one go: five thousand single draws would be felt."""
    bits = rng.getrandbits(8 * length).to_bytes(length, "little") if length else b""
    return bits.translate(_LETTER_OF_BYTE).decode()


class KnownFunction(msgspec.Struct, frozen=True):
    """A function; it takes one whole number from 0 to ``most``."""

    kind: ValueKind
    doc: str
    most: int
    value: Callable[[Random, int], Value]


FUNCTIONS: dict[str, KnownFunction] = {
    "random_string": KnownFunction(
        ValueKind.TEXT, "a new random string of `k` letters and digits", MAX_TEXT, _random_string
    ),
}
