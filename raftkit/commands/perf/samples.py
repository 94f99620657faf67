"""Reads the samples of all metrics from one trace.

No metric looks into a message, so each works for every language and design. Whatever began and never finished is a
sample too, of infinite time: without it, a Raft that loses its slowest commands would seem faster.
"""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from math import inf
from typing import Any

from raftkit.model import MS, SECOND
from raftkit.trace import (
    Applied,
    Connected,
    Disconnected,
    Event,
    FaultBegan,
    FaultEnded,
    Persisted,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    SnapshotApplied,
    Started,
    StateRead,
    TestEnded,
)

SETTLE_NS = 500 * MS
"""So long after the last command or fault, a cluster is idle."""
SHORTEST_IDLE_NS = SECOND
"""A shorter idle time has too few heartbeats to give their rate."""


@dataclass(slots=True, kw_only=True)
class TimedCommand:
    """One command of a client.

    Attributes:
        sent_ns: When its client first called ``start``, even if that server refused.
        asked_ns: The first call that was accepted, if there is one.
        applied_ns: When a server that had accepted it applied it; infinite for never.
        term: The term of the latest server that has accepted it.
    """

    sent_ns: int
    asked_ns: int
    applied_ns: float
    term: int


@dataclass(slots=True)
class Outage:
    """A fault, or the time for which a server was down or cut off."""

    text: str
    began_ns: int
    ended_ns: float = inf


@dataclass(frozen=True, slots=True, kw_only=True)
class RunSamples:
    """What one run has measured.

    Attributes:
        by_metric: The samples, with times in milliseconds.
    """

    by_metric: dict[str, list[float]]
    commands: list[TimedCommand]
    outages: list[Outage]
    end_ns: int


def read_samples(events: Iterable[Event], metrics: Collection[str]) -> RunSamples | None:
    """Return a run's samples of these metrics, or None if its trace ends too early."""
    commands, traffic, outages = _Commands(), _Traffic(), _Outages()
    for event in events:
        match event:
            case RpcSent() | RpcReplied() | Persisted():
                traffic.add(event)
            case StateRead():
                outages.add(event)
            case Started() | Applied() | SnapshotApplied():
                traffic.note_activity(event.at_ns, was_calm=outages.is_calm)
                commands.add(event)
                outages.add(event)
            case Connected() | Disconnected() | ServerCrashed() | FaultBegan() | FaultEnded():
                traffic.note_activity(event.at_ns, was_calm=outages.is_calm)
                outages.add(event)
            case TestEnded():
                traffic.note_activity(event.at_ns, was_calm=outages.is_calm)
                return _samples(commands, traffic, outages, event.at_ns, metrics)
    return None


def _samples(
    commands: "_Commands", traffic: "_Traffic", outages: "_Outages", end_ns: int, metrics: Collection[str]
) -> RunSamples:
    timed = sorted([*commands.accepted(), *commands.never_accepted()], key=lambda command: command.asked_ns)
    alone, loaded = _split_by_overlap(timed)
    by_metric = {
        "commit_latency": _latencies(alone),
        "loaded_latency": _latencies(loaded),
        "failover": _failovers(outages.leader_crashes, commands),
        "catch_up": outages.catch_ups(),
        "idle_rpcs": traffic.idle_rate(),
    }

    # A workload that names only one of the two says what its commands are. Else its slowest ones might be left out.
    if ("commit_latency" in metrics) != ("loaded_latency" in metrics):
        latencies = by_metric["commit_latency"] + by_metric["loaded_latency"]
        by_metric |= {"commit_latency": latencies, "loaded_latency": latencies}

    # Batching shows only under load, so a command that merely waits for the first election must not dilute it.
    counted = timed[timed.index(loaded[0]) :] if loaded else timed
    if counted:
        finished = sum(command.applied_ns < inf for command in counted)
        began_ns = counted[0].asked_ns
        ended_ns = min(end_ns, max(command.applied_ns for command in counted))
        for metric, total in traffic.totals(began_ns, ended_ns).items():
            by_metric[metric] = [total / finished if finished else inf]
        if not finished:
            by_metric["throughput"] = [0]
        elif loaded and ended_ns > began_ns:  # a single server in Go takes no time at all
            by_metric["throughput"] = [finished * SECOND / (ended_ns - began_ns)]
    by_metric = {metric: samples for metric, samples in by_metric.items() if samples and metric in metrics}
    return RunSamples(by_metric=by_metric, commands=timed, outages=outages.all, end_ns=end_ns)


def _latencies(commands: list[TimedCommand]) -> list[float]:
    return [(command.applied_ns - command.asked_ns) / MS for command in commands]


def _split_by_overlap(commands: list[TimedCommand]) -> tuple[list[TimedCommand], list[TimedCommand]]:
    """Return the commands that were the only one under way, and the others. All are in the order of their calls."""
    alone, loaded = [], []
    busy_until_ns: float = 0
    next_calls = [command.asked_ns for command in commands[1:]]
    for command, next_ns in zip(commands, [*next_calls, inf], strict=False):
        # A lost command must not make all later ones count as load, but those of the same moment do.
        ended_ns = command.applied_ns if command.applied_ns < inf else command.asked_ns + 1
        if command.asked_ns < busy_until_ns or next_ns < ended_ns:
            loaded.append(command)
        else:
            alone.append(command)
        busy_until_ns = max(busy_until_ns, ended_ns)
    return alone, loaded


def _failovers(crashes: list[int], commands: "_Commands") -> list[float]:
    """Only a call from after the crash ends a failover: followers may still apply older ones without a leader."""
    finished = commands.finished_calls()
    samples = []
    for crash_ns in crashes:
        if commands.last_asked_ns < crash_ns:
            break  # the workload has no further command, so nothing could end it
        place = bisect_left(finished, (crash_ns, 0))
        _, applied_ns = finished[place] if place < len(finished) else (None, inf)
        samples.append((applied_ns - crash_ns) / MS)
    return samples


class _Commands:
    """Matches each call of ``start`` with the apply of its command on the same server."""

    def __init__(self) -> None:
        self.last_asked_ns = -1
        self._first_asked_ns: dict[str, int] = {}  # by the command's text, like the next one
        self._refusals = Counter[str]()
        self._accepted: list[Started] = []
        # The match comes at the end, because `start` may return only after the apply.
        self._applies: dict[tuple[int, int], list[tuple[int, Any]]] = defaultdict(list)

    def add(self, event: Started | Applied | SnapshotApplied) -> None:
        if isinstance(event, Applied):
            self._applies[event.server, event.index].append((event.at_ns, event.command))
        elif isinstance(event, Started):
            self.last_asked_ns = max(self.last_asked_ns, _asked_ns(event))
            self._first_asked_ns.setdefault(repr(event.command), _asked_ns(event))
            if event.accepted:
                self._accepted.append(event)
            else:
                self._refusals[repr(event.command)] += 1

    def accepted(self) -> list[TimedCommand]:
        """Return the accepted commands in the order of their calls."""
        commands = []
        under_way: dict[str, list[TimedCommand]] = defaultdict(list)  # a suite may use one value many times
        first_asked_ns = dict(self._first_asked_ns)
        for started in sorted(self._accepted, key=_asked_ns):
            text, asked_ns, applied_ns = repr(started.command), _asked_ns(started), self._applied_ns(started)
            alike = under_way[text] = [
                command for command in under_way[text] if command.applied_ns > asked_ns
            ]

            # A client that sends its command again to a new leader still waits for that one command.
            if resent := next((command for command in alike if command.term != started.term), None):
                resent.applied_ns = min(resent.applied_ns, applied_ns)
                resent.term = started.term
                continue
            sent_ns = first_asked_ns.pop(text, asked_ns)
            commands.append(
                TimedCommand(sent_ns=sent_ns, asked_ns=asked_ns, applied_ns=applied_ns, term=started.term)
            )
            alike.append(commands[-1])
        return commands

    def never_accepted(self) -> list[TimedCommand]:
        """Return the commands for which a client has found no leader. One refusal alone is no search for a leader."""
        accepted = {repr(started.command) for started in self._accepted}
        commands = []
        for text, refusals in self._refusals.items():
            if refusals > 1 and text not in accepted:
                sent_ns = self._first_asked_ns[text]
                commands.append(TimedCommand(sent_ns=sent_ns, asked_ns=sent_ns, applied_ns=inf, term=-1))
        return commands

    def finished_calls(self) -> list[tuple[int, float]]:
        """Return when each call began and when its server applied it, in order. A command may have several calls."""
        calls = sorted((_asked_ns(started), self._applied_ns(started)) for started in self._accepted)
        return [(asked_ns, applied_ns) for asked_ns, applied_ns in calls if applied_ns < inf]

    def _applied_ns(self, started: Started) -> float:
        for at_ns, command in self._applies.get((started.server, started.index), ()):
            if command == started.command and at_ns >= _asked_ns(started):
                return at_ns
        return inf


def _asked_ns(started: Started) -> int:
    """A key/value service calls ``start`` itself, so raftkit only sees that call return."""
    return started.at_ns if started.asked_ns is None else started.asked_ns


class _Traffic:
    """Counts RPCs, their bytes, and the bytes that are saved."""

    def __init__(self) -> None:
        self._amounts: dict[str, list[tuple[int, int]]] = {  # when, and how much
            "rpcs_per_command": [],
            "bytes_per_command": [],
            "saved_bytes_per_command": [],
        }
        self._active_ns = 0
        self._rpcs_since_settled = 0
        self._idle_rpcs = 0
        self._idle_ns = 0

    def add(self, event: RpcSent | RpcReplied | Persisted) -> None:
        if isinstance(event, Persisted):
            # The persister replaces the whole state at each save. A write to a file counts only its own bytes.
            size = event.bytes if event.operation else event.state_bytes + (event.snapshot_bytes or 0)
            self._amounts["saved_bytes_per_command"].append((event.at_ns, size))
        elif isinstance(event, RpcSent):
            self._amounts["rpcs_per_command"].append((event.at_ns, 1))
            self._amounts["bytes_per_command"].append((event.at_ns, event.bytes))
            self._rpcs_since_settled += event.at_ns >= self._active_ns + SETTLE_NS
        elif not event.copy:
            self._amounts["bytes_per_command"].append((event.at_ns, event.bytes))

    def note_activity(self, at_ns: int, *, was_calm: bool) -> None:
        """End a quiet time. It was idle time if the cluster was calm."""
        idle_ns = at_ns - self._active_ns - SETTLE_NS
        if was_calm and idle_ns >= SHORTEST_IDLE_NS:
            self._idle_ns += idle_ns
            self._idle_rpcs += self._rpcs_since_settled
        self._active_ns = at_ns
        self._rpcs_since_settled = 0

    def idle_rate(self) -> list[float]:
        """Return the one sample of ``idle_rpcs``, or none."""
        return [self._idle_rpcs * SECOND / self._idle_ns] if self._idle_ns else []

    def totals(self, began_ns: int, ended_ns: float) -> dict[str, int]:
        """Return the sums between two moments, by the metrics that divide them."""
        totals = {}
        for metric, amounts in self._amounts.items():
            totals[metric] = sum(amount for at_ns, amount in amounts if began_ns <= at_ns <= ended_ns)
        return totals


class _Outages:
    """Follows who leads, who is away, and how far each server has applied."""

    def __init__(self) -> None:
        self.all: list[Outage] = []
        self.leader_crashes: list[int] = []
        self._away: dict[int, Outage] = {}  # by server
        self._faults: dict[int, Outage] = {}  # by number
        self._leader: int | None = None
        self._leader_term = -1
        self._applied: dict[int, int] = {}  # the highest index of each server, in any incarnation
        self._behind: dict[int, tuple[int, int]] = {}  # by server: when it returned, and the index to reach
        self._catch_ups: list[float] = []

    @property
    def is_calm(self) -> bool:
        """Whether the cluster has applied a command, and has no fault."""
        return bool(self._applied) and not (self._away or self._faults)

    def catch_ups(self) -> list[float]:
        """Return the samples of ``catch_up``, at the end of the run."""
        return self._catch_ups + [inf] * len(self._behind)

    def add(self, event: Event) -> None:
        match event:
            case Started():
                self._note_role(event.server, event.term, leads=event.accepted)
            case StateRead():
                self._note_role(event.server, event.term, leads=event.leader)
            case Applied() | SnapshotApplied():
                self._note_progress(event.server, event.index, event.at_ns)
            case Disconnected() if event.server not in self._away:
                self._away[event.server] = self._begin(f"S{event.server} cut off", event.at_ns)
                if self._behind.pop(event.server, None):
                    self._catch_ups.append(inf)
            case ServerCrashed():
                self._note_crash(event.server, event.at_ns)
            case Connected() if event.server in self._away:
                self._note_return(event.server, event.at_ns)
            case FaultBegan():
                self._faults[event.fault] = self._begin(event.kind, event.at_ns)
            case FaultEnded() if event.fault in self._faults:
                self._faults.pop(event.fault).ended_ns = event.at_ns

    def _begin(self, text: str, at_ns: int) -> Outage:
        self.all.append(Outage(text, at_ns))
        return self.all[-1]

    def _note_role(self, server: int, term: int, *, leads: bool) -> None:
        if leads and term >= self._leader_term:
            self._leader, self._leader_term = server, term
        elif server == self._leader:
            self._leader = None

    def _note_crash(self, server: int, at_ns: int) -> None:
        if server in self._away:  # a crash disconnects the server first
            self._away[server].text = f"S{server} down"
        if server == self._leader:
            self.leader_crashes.append(at_ns)
            self._leader = None

    def _note_return(self, server: int, at_ns: int) -> None:
        self._away.pop(server).ended_ns = at_ns
        highest = max(self._applied.values(), default=0)
        if self._applied.get(server, 0) < highest:
            self._behind[server] = at_ns, highest

    def _note_progress(self, server: int, index: int, at_ns: int) -> None:
        self._applied[server] = max(index, self._applied.get(server, 0))
        if server in self._behind and index >= self._behind[server][1]:
            returned_ns, _ = self._behind.pop(server)
            self._catch_ups.append((at_ns - returned_ns) / MS)
