"""Counts the kinds of event in a run, and tells faults when a server has a rare one.

A bug often needs a fault within the microseconds between two saves, or just after a step down. A fault at a random time
nearly always falls among heartbeats. So the chance to choose an event falls with the count of its kind.
No list says which kinds are rare: a snapshot is rare in one run, and common in the next.

The kind of an *input* is what the server gets. The kind of an *output* is what the server does, with its last input.
That of a save also has the save before it, so the first save after a snapshot is a kind of its own.
"""

from collections import Counter
from collections.abc import Callable, Hashable
from math import sqrt
from random import Random
from typing import Any

import msgspec

from raftkit.cluster import Cluster, CrashPoint
from raftkit.model import MS
from raftkit.simulator import Task
from raftkit.trace import (
    Applied,
    ChangeAsked,
    RpcAnswered,
    RpcDelivered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
    TransferAsked,
)
from raftkit.trace.calls import outline_of, read_request
from raftkit.trace.messages import kind_of
from raftkit.worlds.messages import FolderChanged, RpcReply, RpcRequest, SaveDone

CHANCE = 0.15
"""To choose a rare event. With 1, the first of several rare events in a row would hide the others."""
SAVE_CHANCE = 0.8
"""Added for a save that is rare whatever led to it, such as a truncation: the next save may hide what it did wrong."""
RARE_NS = 1_000 * MS
"""A kind is rare if it comes at most once in this time. A hundred times as often gives 1/1000 of the chance."""
BEFORE = 0.25
"""The share of faults that begin before their output. Most places are also just after the input."""
LAGS_NS = (0, 30_000, 300_000, 3 * MS)
"""From an event to a fault after it: none, a few steps of threads, the way of a message, a few round trips."""
MOST_IN_A_ROW = 3
"""The second save of one handler is a kind of its own: the first may have left half of an update."""
RECOVERY_NS = 1_500 * MS
"""About two election timeouts. A test without commands has no commit to wait for."""
LOOK_NS = 20 * MS
_LOCAL_INPUTS: dict[type, str] = {
    ServerCreated: "starts",
    SnapshotTaken: "gets a snapshot from its service",
    SnapshotApplied: "installs a snapshot",
    ChangeAsked: "is asked for a change of members",
    TransferAsked: "is asked for a transfer",
}

Kind = tuple[str, Hashable]
"""What a server does or gets, in raftkit's own words; and what else tells it from similar events."""
Strike = Callable[[int, str], None]
"""Begins a fault at a server. The text names the event."""


class _Waiting(msgspec.Struct, eq=False):
    task: Task
    strike: Strike
    chosen: Counter[Kind]
    only_followers: bool


class RareEvents:
    """Watches a cluster from now on."""

    def __init__(self, cluster: Cluster, random: Random) -> None:
        self._cluster, self._random = cluster, random
        self._counts = Counter[Kind]()
        self._waiting: list[_Waiting] = []
        self._under_way: dict[int, Any] = {}  # by call: its request, and later its reply
        self._inputs: dict[int, Kind] = {}
        self._saves: dict[int, Kind] = {}
        self._saves_in_a_row = Counter[int]()  # since the last input
        self._terms = Counter[int]()  # the highest that each server has sent or got
        self._leaders: dict[int, int] = {}  # by term
        self._highest_applied = 0
        self._listeners: dict[Any, Callable[[Any], None]] = {
            RpcSent: self._on_sent,
            RpcDelivered: self._on_delivered,
            RpcReplied: self._on_replied,
            RpcAnswered: self._on_answered,
            RpcFailed: lambda event: self._under_way.pop(event.call, None),
            Applied: self._on_applied,
            Started: self._on_started,
            **dict.fromkeys(_LOCAL_INPUTS, self._on_local_input),
        }
        for kind, listener in self._listeners.items():
            cluster.trace.subscribe(listener, kind)
        self._unwatch = cluster.points.watch(self._on_point)

    def close(self) -> None:
        """Stop watching."""
        self._cluster.trace.unsubscribe(*self._listeners.values())
        self._unwatch()

    def wait(self, strike: Strike, chosen: Counter[Kind], *, only_followers: bool) -> None:
        """Return when ``strike`` has been called at a rare event. Kinds in ``chosen`` have less chance."""
        kernel = self._cluster.kernel
        assert kernel.current is not None
        self._waiting.append(_Waiting(kernel.current, strike, chosen, only_followers))
        if after := kernel.park("a rare event"):
            server, text = after
            text = text if self._cluster.is_alive(server) else "crashes"  # another fault has come first
            kernel.sleep(self._random.choice(LAGS_NS))
            strike(server, f"just after S{server} {text}")

    def wait_for_commit(self) -> None:
        """Return after the next commit, or after a while.

        A fault causes an election, whose events are rare, and attract the next fault. Without this wait, most of a
        test would have no leader.
        """
        cluster, highest = self._cluster, self._highest_applied
        until_ns = cluster.now_ns + RECOVERY_NS
        while self._highest_applied == highest and cluster.now_ns < until_ns:
            cluster.sleep(LOOK_NS)

    def _on_applied(self, event: Applied) -> None:
        self._highest_applied = max(self._highest_applied, event.index)

    def _count(self, kind: Kind) -> float:
        """Count an event, and return how rare its kind is, from 0 to 1."""
        count = self._counts[kind] = self._counts[kind] + 1
        rarity = min(1.0, self._cluster.kernel.now_ns / count / RARE_NS)
        return rarity * sqrt(rarity)  # the same on every machine, unlike a power

    def _offer(self, server: int, kind: Kind, chance: float = 0.0, *, is_output: bool) -> None:
        cluster, random = self._cluster, self._random
        chance += CHANCE * self._count(kind)
        for waiting in [each for each in self._waiting if random.random() < chance]:
            if waiting.only_followers and self._leaders.get(self._terms[server], server) == server:
                continue
            if server < cluster.n and cluster.answers(server) and not random.randint(0, waiting.chosen[kind]):
                self._choose(waiting, server, kind, is_output=is_output)

    def _choose(self, waiting: _Waiting, server: int, kind: Kind, *, is_output: bool) -> None:
        cluster, random = self._cluster, self._random
        waiting.chosen[kind] += 1
        self._waiting.remove(waiting)
        # Only a crash point can discard its event. An input is already in the trace.
        if is_output and random.random() < BEFORE:
            waiting.strike(server, f"just before S{server} {kind[0]}")
            cluster.kernel.wake(waiting.task)
        else:
            cluster.kernel.wake(waiting.task, (server, kind[0]))

    def _on_point(self, server: int, point: CrashPoint) -> None:
        output = self._cluster.points.output
        more: Hashable = None
        chance = 0.0
        if point is CrashPoint.SAVING:
            text, detail = kind_of_save(self._cluster, server)
            self._saves_in_a_row[server] += 1
            save = text, (detail, min(self._saves_in_a_row[server], MOST_IN_A_ROW))
            more = save, self._saves.get(server)
            self._saves[server], chance = save, SAVE_CHANCE * self._count(save)
        elif type(output) is RpcRequest:
            text, more = f"sends {_name(output.method)}", output.method
        elif type(output) is RpcReply:
            text = "replies"
        else:
            return
        self._offer(server, (text, (more, self._inputs.get(server))), chance, is_output=True)

    def _on_input(self, server: int, kind: Kind) -> None:
        self._inputs[server], self._saves_in_a_row[server] = kind, 0
        self._offer(server, kind, is_output=False)

    def _on_local_input(self, event: Any) -> None:
        self._on_input(event.server, (_LOCAL_INPUTS[type(event)], None))

    def _on_started(self, event: Started) -> None:
        if event.accepted:
            self._on_input(event.server, ("accepts a command", None))

    def _on_sent(self, event: RpcSent) -> None:
        self._under_way[event.call] = event.args
        call = read_request(event)
        if call.term is not None and call.term >= self._terms[call.source]:
            self._terms[call.source] = call.term
            if call.is_append:
                self._leaders[call.term] = call.source

    def _on_replied(self, event: RpcReplied) -> None:
        if not event.copy:
            self._under_way[event.call] = event.reply

    def _on_delivered(self, event: RpcDelivered) -> None:
        request = None if event.copy else self._under_way.get(event.call)
        self._on_message(event.target, _name(event.method), event.method, request)

    def _on_answered(self, event: RpcAnswered) -> None:
        reply = self._under_way.pop(event.call, None)
        self._on_message(event.source, f"a reply to {_name(event.method)}", event.method, reply)

    def _on_message(self, server: int, name: str, method: str, message: Any) -> None:
        """Messages differ by their flags, their entries, and whether they make a leader step down."""
        term, shape, changes_members = outline_of(message)
        known = self._terms[server]
        if changes_members:
            name += " with a change of members"
        if term is not None and term != known:
            shape += term > known, self._leaders.get(known) == server
            self._terms[server] = max(term, known)
        self._on_input(server, (f"gets {name}", (method, *shape)))


def kind_of_save(cluster: Cluster, server: int) -> Kind:
    """The kind of the save that a server is about to make. For a file, that is the operation and the calling lines."""
    output = cluster.points.output
    if type(output) is FolderChanged:
        change = output.change
        # Not the file's name: a counter, as in 0007.log, would make each file a kind. But in sqlite, one line
        # writes both the database and its journal.
        is_journal = change.path.endswith(("-wal", "-journal"))
        return f"does a file operation ({change.operation})", (change.site, is_journal)
    assert type(output) is SaveDone
    state, snapshot = cluster.disk(server)
    if output.snapshot not in (None, snapshot):
        return "saves a snapshot", len(output.snapshot or b"") < len(snapshot)
    return "saves a shorter state" if len(output.state) < len(state) else "saves", None


def _name(method: str) -> str:
    kind = kind_of(method)
    return "a request" if kind is None else kind.value
