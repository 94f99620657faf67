"""Tells the state of labrpc's links as a trace does: servers that are connected, and partitions among those."""

from raftkit.trace import Connected, Disconnected, FaultBegan, FaultEnded, NetworkChanged, Trace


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
