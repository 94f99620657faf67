"""Which servers, groups, links and clerks a tapped run has. Only labrpc and the arguments of Make say that."""

from collections.abc import Sequence
from dataclasses import dataclass

from raftkit.runner.gotest.tracing import taps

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
