"""Which servers, groups, links and clerks a tapped run has. Only labrpc and the arguments of Make say that.

The trace gets the state of the links in its own terms: servers that are connected, and partitions among those.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.runner.gotest.tracing import taps
from raftkit.trace import Connected, Disconnected, FaultBegan, FaultEnded, NetworkChanged, Trace

Name = tuple[int, str]
"""A server in all its incarnations: the address of its network, and what the tester calls it there."""
Group = tuple[Name, ...]


@dataclass(frozen=True, slots=True)
class Instance:
    """What one call of Make has made. ``links`` are the names of its ends, one for each member of its group."""

    name: Name
    group: Group
    links: tuple[str, ...]


class RunLayout:
    """The cast of one run.

    Attributes:
        instances: By the taps' number of a server.
        groups: Each Raft group, in the order of their first servers.
        others: The servers without a Raft, such as that of kvsrv.
        targets: By the name of an end, the server that it leads to.
        links: By the position of a tap that uses an end, the name of that end.
        has_own_messages: Whether a service has received what is neither a command nor a snapshot.
        has_snapshot_messages: Whether a service has received a snapshot in the way that is usual since 2021.
        delivered: The calls that have reached a handler.
        answered: The calls that have returned true.
        asks_before_installing: Whether a service calls CondInstallSnapshot.
    """

    def __init__(self, run: Sequence[taps.Tap]) -> None:
        self.instances: dict[int, Instance] = {}
        self.targets: dict[str, Name] = {}
        self.links: dict[int, str] = {}
        self._ends: dict[int, str] = {}  # by address, which a later end may have again
        self._served: list[Name] = []
        self.delivered = {tap.call for tap in run if type(tap) is taps.Delivered}
        self.answered = {tap.call for tap in run if type(tap) is taps.Returned and tap.ok}
        for position, tap in enumerate(run):
            if type(tap) is taps.Sent:
                self.links[position] = self._ends.get(tap.end, "")
            elif type(tap) is taps.Configured:
                self._configure(position, tap)
            elif type(tap) is taps.Making:
                links = tuple(self._ends.get(end, f"{position} {peer}") for peer, end in enumerate(tap.peers))
                for peer, link in enumerate(links):  # a labrpc with other names still has the ends of Make
                    self._ends[tap.peers[peer]] = link
                    self.targets.setdefault(link, (0, str(peer)))
                group = tuple(self.targets[link] for link in links)
                self.instances[tap.server] = Instance(group[tap.me], group, links)
        self.groups = list(dict.fromkeys(each.group for each in self.instances.values()))
        members = {name for group in self.groups for name in group}
        self.others = [name for name in dict.fromkeys(self._served) if name not in members]
        self.clerks = max((tap.clerk + 1 for tap in run if type(tap) is taps.Called), default=0)
        kinds = set(map(type, run))
        self.has_own_messages = taps.TookOther in kinds
        self.has_snapshot_messages = taps.TookSnapshot in kinds
        self.asks_before_installing = taps.Installed in kinds

    @property
    def servers(self) -> list[Name]:
        """All servers, group after group."""
        return list(dict.fromkeys([*(name for group in self.groups for name in group), *self.others]))

    def _configure(self, position: int, tap: taps.Configured) -> None:
        match tap.method, tap.values:
            case "MakeEnd", [_, link, int(end)]:
                self._ends[end] = str(link)
            case "Connect", [int(network), link, server]:
                self.targets[str(link)] = network, str(server)
            case "NewEnd", [int(network), server, int(end)]:
                self._ends[end] = str(position)
                self.targets[str(position)] = network, str(server)
            case "Enable", [_, link, bool()]:
                self.links[position] = self._ends.get(link, "") if type(link) is int else str(link)
            case "AddServer", [int(network), server, _]:
                self._served.append((network, str(server)))


def title_of(group: Sequence[Name]) -> str:
    """Return what the names of a group's servers have in common: ``server-100`` for ``server-100-0`` and the others."""
    return group[0][1].rstrip("0123456789").rstrip("-")


class Links:
    """The links between servers. A tester changes them one by one, so events are written only when it has finished."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._enabled: dict[str, bool] = {}
        self._ends: dict[int, dict[int, str]] = {}  # by source and target; a server that is down has none
        self._changed_ns: int | None = None
        self._connected: set[int] = set()
        self._cut: list[tuple[int, int]] = []
        self._partitions = 0
        self._reorders = self.is_unreliable = False

    def enable(self, link: str, is_enabled: bool, at_ns: int) -> None:
        """Open or cut a link."""
        if self._changed_ns not in (None, at_ns):
            self.settle()
        self._enabled[link], self._changed_ns = is_enabled, at_ns

    def attach(self, server: int, ends: dict[int, str], at_ns: int) -> None:
        """Replace the ends of a server by their names."""
        self._ends[server], self._changed_ns = ends, at_ns

    def set_conditions(self, method: str, is_on: bool, at_ns: int) -> None:
        """Take a call of the network's method for losses, or of that for late replies."""
        before = self.is_unreliable, self._reorders
        if method.endswith("Reordering"):
            self._reorders = is_on
        else:
            self.is_unreliable = is_on == (method == "SetUnreliable")
        if before != (self.is_unreliable, self._reorders):
            self.settle()
            self._trace.emit(NetworkChanged(at_ns, self.is_unreliable, self._reorders))

    def is_cut(self, link: str) -> bool:
        """Whether the tester has cut a link, or has not opened it yet."""
        return bool(self._enabled) and not self._enabled.get(link)

    def is_up(self, server: int) -> bool:
        """Whether a server has not crashed."""
        return self._ends.get(server) != {}

    def settle_before(self, at_ns: int) -> None:
        """Write what has changed at an earlier moment. At this one, the tester may not have finished."""
        if self._changed_ns != at_ns:
            self.settle()

    def settle(self) -> None:
        """Write what has changed. A connected server has an open link, if only that to itself."""
        if (at_ns := self._changed_ns) is None:
            return
        self._changed_ns = None
        connected = {each for each, ends in self._ends.items() if not all(map(self.is_cut, ends.values()))}
        cut = [
            (source, target)
            for source in sorted(connected)
            for target, link in self._ends[source].items()
            if target in connected and target != source and self.is_cut(link)
        ]
        if self._cut and cut != self._cut:
            self._trace.emit(FaultEnded(at_ns, self._partitions, 0))
        for server in sorted(self._connected - connected):
            self._trace.emit(Disconnected(at_ns, server))
        for server in sorted(connected - self._connected):
            self._trace.emit(Connected(at_ns, server))
        if cut and cut != self._cut:
            self._partitions += 1
            servers = sorted({server for link in cut for server in link})
            sides = ([each for each in servers if (own, each) not in cut] for own in servers)
            text = " | ".join(dict.fromkeys(" ".join(f"S{each}" for each in side) for side in sides))
            self._trace.emit(
                FaultBegan(at_ns, self._partitions, "partition", f"partition {text}", 0, servers, cut)
            )
        self._connected, self._cut = connected, cut
