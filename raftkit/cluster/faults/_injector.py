"""What every fault is, and the injector, which numbers faults, begins and ends them, and writes that into the trace."""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from random import Random
from typing import ClassVar

import msgspec

from raftkit.cluster import Cluster
from raftkit.cluster.faults._rare_events import Kind, RareEvents
from raftkit.cluster.network import Link
from raftkit.model import MS
from raftkit.model.injected_pauses import SLOWNESS
from raftkit.simulator import random_stream
from raftkit.support.fields_only import fields_only
from raftkit.trace import FaultBegan, FaultBit, FaultEnded

OnEffect = Callable[[str], None]
"""Called with a description whenever a fault has an effect."""
End = Callable[[], None]
NOBODY_NS = 50 * MS
"""How soon a nemesis that finds no server to strike tries again."""
SHORTEST_NS = 1 * MS
"""How long a fault that comes again and again lasts at least, so that time goes on."""


@fields_only
class Fault:
    """Something that goes wrong for a while.

    Attributes:
        kind: A word for its sort, the step's name in a suite.
        text: What it is, in words: ``isolate S2``.
        servers: The affected servers; empty if it affects none in particular.
    """

    kind: ClassVar[str] = ""

    text: str
    servers: tuple[int, ...] = ()
    links: frozenset[Link] = frozenset()

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Let it take hold, at once.

        Args:
            random: A stream of its own.
            bite: To be called at each effect.

        Returns:
            What ends it; it is called once, from a task.
        """
        raise NotImplementedError

    def is_spent(self, bites: int) -> bool:
        """Whether it can do nothing more after so many effects, although it has not been ended."""
        return False


class _ActiveFault(msgspec.Struct):
    fault: Fault
    end: End
    bites: int = 0


class FaultInjector:
    """Injects faults into a cluster.

    Args:
        seed: Names the faults' random streams: each has one of its own.
    """

    def __init__(self, cluster: Cluster, seed: str) -> None:
        self._cluster = cluster
        self._seed = seed
        self._open: dict[int, _ActiveFault] = {}
        self._coming: dict[str, int] = {}  # schedules in the background: their line in the suite
        self._count = 0
        self.is_healed = False
        self._rare_events: RareEvents | None = None

    def begin(self, fault: Fault, *, line: int, lasts_ns: int | None = None) -> int:
        """Let a fault take hold, for a while or until it is ended; return its number."""
        self._count += 1
        number, cluster = self._count, self._cluster
        opened = self._open[number] = _ActiveFault(fault, end=lambda: None)
        cluster.trace.emit(
            FaultBegan(
                cluster.now_ns,
                number,
                fault.kind,
                fault.text,
                line,
                list(fault.servers),
                sorted(fault.links),
            )
        )
        random = random_stream(f"{self._seed}/fault/{number}")
        opened.end = fault.begin(cluster, random, lambda text: self._bite(number, opened, text))
        if lasts_ns is not None:
            cluster.spawn(self._end_after, number, lasts_ns, name=f"end of fault {number}")
        return number

    def end(self, number: int) -> None:
        """End a fault; nothing when it is over."""
        opened = self._open.pop(number, None)
        if opened is not None:
            opened.end()
            self._cluster.trace.emit(FaultEnded(self._cluster.now_ns, number, opened.bites))

    def heal(self, kind: str | None = None) -> None:
        """End every fault of a kind; without one all, and what plagues in the background stops for good."""
        if kind in (None, SLOWNESS):
            self._cluster.slowness.end()
        self.is_healed = self.is_healed or kind is None
        if self.is_healed and self._rare_events is not None:
            self._rare_events.close()
            self._rare_events = None
        for number, opened in list(self._open.items()):
            if kind in (None, opened.fault.kind):
                self.end(number)

    def troubles(self) -> list[str]:
        """Describe the active faults, and those that will still come."""
        on = [opened.fault.text for opened in self._open.values() if not opened.fault.is_spent(opened.bites)]
        coming = [f"the background faults of line {line} have not ended" for line in self._coming.values()]
        return on if self.is_healed else on + coming

    def cut_links(self) -> frozenset[Link]:
        """The links that faults have cut, each in its direction."""
        return frozenset().union(*(opened.fault.links for opened in self._open.values()))

    def plague(
        self,
        make: Callable[[Random], tuple[Fault, int | None] | None],
        *,
        pause_ns: Callable[[Random], int],
        line: int,
        name: str,
    ) -> None:
        """Bring a fault again and again, in the background, until all is healed.

        Args:
            make: The next fault and how long it lasts in nanoseconds, None for one that comes once and stays;
                None when there is no server to strike now.
            pause_ns: How long to wait before each.
            line: Of the suite.
            name: Names the schedule's random stream.
        """
        random = random_stream(f"{self._seed}/nemesis/{name}")
        self._coming[name] = line
        self._cluster.spawn(self._plague, make, pause_ns, line, random, name, name=f"nemesis {name}")

    def _plague(
        self,
        make: Callable[[Random], tuple[Fault, int | None] | None],
        pause_ns: Callable[[Random], int],
        line: int,
        random: Random,
        name: str,
    ) -> None:
        while True:
            self._cluster.sleep(pause_ns(random))
            made = None if self.is_healed else make(random)
            if self.is_healed:
                return
            if made is None:
                self._cluster.sleep(NOBODY_NS)
                continue
            fault, lasts_ns = made
            number = self.begin(fault, line=line)
            if lasts_ns is None:
                del self._coming[name]
                return
            self._end_after(number, max(lasts_ns, SHORTEST_NS))

    def aim(
        self,
        make: Callable[[Random, int], tuple[Fault, int | None] | None],
        *,
        pause_ns: Callable[[Random], int],
        line: int,
        name: str,
        only_followers: bool,
    ) -> None:
        """Like :meth:`plague`, but after each pause the fault waits for a rare event. ``make`` gets its server."""
        cluster, random = self._cluster, random_stream(f"{self._seed}/nemesis/{name}")
        events = self._rare_events = self._rare_events or RareEvents(
            cluster, random_stream(f"{self._seed}/aim")
        )
        faults: list[tuple[Fault, int | None] | None] = []
        begun: list[tuple[int, int]] = []

        def strike(server: int, moment: str) -> None:
            if (made := faults[server]) and not self.is_healed:
                fault = replace(made[0], text=f"{made[0].text}, {moment}")
                begun.append((self.begin(fault, line=line), max(made[1] or 0, SHORTEST_NS)))

        def run() -> None:
            chosen = Counter[Kind]()
            while True:
                cluster.sleep(pause_ns(random))
                if self.is_healed:
                    return
                # In advance: `make` may query servers, and nothing can wait at a crash point.
                faults[:] = [make(random, server) for server in range(cluster.n)]
                events.wait(strike, chosen, only_followers=only_followers)
                if begun:
                    self._end_after(*begun.pop())
                    events.wait_for_commit()

        self._coming[name] = line
        cluster.spawn(run, name=f"nemesis {name}")

    def _end_after(self, number: int, lasts_ns: int) -> None:
        self._cluster.sleep(lasts_ns)
        self.end(number)

    def _bite(self, number: int, opened: _ActiveFault, text: str) -> None:
        opened.bites += 1
        if opened.bites == 1:
            self._cluster.trace.emit(FaultBit(self._cluster.now_ns, number, text))
