"""What every fault is."""

from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import ClassVar

from raftkit.cluster import Cluster
from raftkit.cluster.network import Link

OnEffect = Callable[[str], None]
"""Called with a description whenever a fault has an effect."""
End = Callable[[], None]


@dataclass(frozen=True, kw_only=True)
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
