"""What faults of messages are aimed at, by the names that suites use."""

from random import Random
from typing import ClassVar

from raftkit.cluster import Cluster
from raftkit.cluster.faults._injector import End, Fault, OnEffect
from raftkit.cluster.network import DeliveryPlan, LinkCut, MessageFilter, MessageRule
from raftkit.model import MS
from raftkit.support.fields_only import fields_only
from raftkit.trace.messages import MessageKind

RPCS = {
    "request_vote": MessageKind.REQUEST_VOTE,
    "append_entries": MessageKind.APPEND_ENTRIES,
    "install_snapshot": MessageKind.INSTALL_SNAPSHOT,
}
"""Raft's RPCs, however an implementation spells their names."""


# -- Network faults
# Each is a rule on the links, in force from the fault's beginning to its end.


@fields_only
class CutLinks(Fault):
    """Cut links: a partition, a single cable, one direction of it."""

    kind: ClassVar[str] = "partition"

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        """Cut them."""
        network = cluster.network
        return network.rules.add(LinkCut(self.links, random, bite, network.learns_after_ms))


@fields_only
class _MessageFault(Fault):
    aim: MessageFilter

    def begin(self, cluster: Cluster, random: Random, bite: OnEffect) -> End:
        return cluster.network.rules.add(MessageRule(self.aim, self._strike, random, bite))

    def _strike(self, random: Random) -> tuple[str, DeliveryPlan]:
        """Return what happens to one message, in words and as a plan."""
        raise NotImplementedError


LEARNS_OF_LOSS_MS = (1, 26)
"""After how long a caller is told that its message is lost: the unreliable network's own delay."""


@fields_only
class Drop(_MessageFault):
    """Lose messages; their callers are told soon, as on an unreliable network.

    Not at once: a server that retries as soon as a call has failed would then retry without pause.
    """

    kind: ClassVar[str] = "drop"

    def _strike(self, random: Random) -> tuple[str, DeliveryPlan]:
        return "is dropped", DeliveryPlan(lost="dropped", learns_ns=random.randint(*LEARNS_OF_LOSS_MS) * MS)


@fields_only
class Delay(_MessageFault):
    """Hold messages back.

    Attributes:
        low_ns: The shortest time.
        high_ns: The longest.
        long_tail: Whether most are held back for little more than ``low_ns``, and a few up to ``high_ns``: one in
            two for less than 6 % of the way between, one in ten for more than 65 %. Otherwise all times
            between the two are as likely.
        times_out: Whether the caller is told soon that its call has failed, although the request arrives later.
    """

    kind: ClassVar[str] = "delay"

    low_ns: int
    high_ns: int
    long_tail: bool = False
    times_out: bool = False

    def _strike(self, random: Random) -> tuple[str, DeliveryPlan]:
        share = random.random()
        if self.long_tail:
            share = (
                share * share * share * share
            )  # products are the same on every machine; logarithms may differ
        delay_ns = self.low_ns + int((self.high_ns - self.low_ns) * share)
        learns_ns = random.randint(*LEARNS_OF_LOSS_MS) * MS if self.times_out else 0
        return "is delayed", DeliveryPlan(learns_ns=learns_ns, delay_ns=delay_ns, why="delay")


@fields_only
class Duplicate(_MessageFault):
    """Deliver requests twice; the copy arrives ``low_ns`` to ``high_ns`` after the first."""

    kind: ClassVar[str] = "duplicate"

    low_ns: int
    high_ns: int

    def _strike(self, random: Random) -> tuple[str, DeliveryPlan]:
        after_ns = random.randint(self.low_ns, self.high_ns)
        return "will arrive twice", DeliveryPlan(duplicates_ns=(after_ns,), why="duplicate")
