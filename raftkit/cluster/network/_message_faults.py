"""What becomes of each message: its delay, and the rules that drop, hold or duplicate it.

Rules act on top of the network's own weather. A rule draws from a random stream of its own, so that it leaves the fates
of all other messages alone. The first that loses a message decides; delays add up, and so do duplicates.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random
from typing import Protocol

import msgspec

from raftkit.model import MS, machine_name
from raftkit.simulator import random_stream
from raftkit.trace.messages import MessageKind

Link = tuple[int, int]
"""From whom to whom: one direction of a cable."""
OnEffect = Callable[[str], None]
"""Called with a description whenever a rule has an effect."""
LEARNS_AFTER_MS = (0, 6_999)
"""How long the caller waits to learn that its call fell into a cut link; the same as for a server that is down."""
LEARNS_SOON_MS = (0, 99)
"""The same in the tests of a key/value service, as in the lab."""


_PARTITION = "partition"


class SentMessage(msgspec.Struct, frozen=True):
    """A request or a reply, when it is sent; ``term`` is the request's in both cases."""

    sender: int
    receiver: int
    is_reply: bool
    method: str
    rpc: MessageKind | None
    term: int | None
    servers: int
    """How many machines are servers; the others are clerks."""

    @property
    def is_of_clerk(self) -> bool:
        """Whether a clerk sends it or gets it."""
        return max(self.link) >= self.servers

    @property
    def link(self) -> Link:
        return self.sender, self.receiver

    def __str__(self) -> str:
        what = "reply" if self.is_reply else "request"
        sender, receiver = (machine_name(end, self.servers) for end in self.link)
        return f"the {what} of {self.method} from {sender} to {receiver}"


@dataclass(frozen=True, slots=True, kw_only=True)
class DeliveryPlan:
    """What rules make of a message.

    Attributes:
        lost: Why it never arrives; empty when it does.
        learns_ns: For a lost one: after how long the caller is told that its call has failed.
            One that is not lost still arrives, but its caller is told so, too.
        delay_ns: How much later than usual it arrives.
        duplicates_ns: For each duplicate of a request: how long after the original it arrives.
        why: The fault that delays or duplicates it.
    """

    lost: str = ""
    learns_ns: int = 0
    delay_ns: int = 0
    duplicates_ns: tuple[int, ...] = ()
    why: str = ""


ORDINARY = DeliveryPlan()
"""Of a message that no rule is aimed at."""


class Rule(Protocol):
    """Something that messages meet on their way."""

    def on_sent(self, message: SentMessage) -> DeliveryPlan | None:
        """A message is sent: its fate, or None when the rule is not aimed at it."""
        ...

    def on_arrival(self, link: Link) -> str:
        """A message is about to arrive: why it does not; empty when it does."""
        ...


class LinkCut:
    """Links that nothing passes.

    What is sent over one is lost, and its caller learns it after 0..6999 ms, as from a server that is down. What was
    on its way already is lost when it should arrive, as if the cable had been pulled.
    """

    def __init__(
        self,
        links: frozenset[Link],
        random: Random,
        bite: OnEffect,
        learns_after_ms: tuple[int, int] = LEARNS_AFTER_MS,
    ) -> None:
        self._learns_after_ms = learns_after_ms
        self.links = links
        self._random = random
        self._bite = bite

    def on_sent(self, message: SentMessage) -> DeliveryPlan | None:
        """Lose what is sent over a cut link."""
        if message.link not in self.links:
            return None
        self._bite(f"{message} is lost")
        return DeliveryPlan(lost=_PARTITION, learns_ns=self._random.randint(*self._learns_after_ms) * MS)

    def on_arrival(self, link: Link) -> str:
        """Lose what was on its way."""
        if link not in self.links:
            return ""
        self._bite(f"a message on its way from S{link[0]} to S{link[1]} is lost")
        return _PARTITION


@dataclass(frozen=True, slots=True, kw_only=True)
class MessageFilter:
    """Which messages a rule strikes; what is not given is no condition.

    Attributes:
        links: Those on these links.
        rpc: Those of one of Raft's RPCs, however the implementation calls it.
        is_other: Only those between servers that are none of these RPCs.
        of_clerks: Only those between clerks and servers, or only the others.
        is_reply: Only replies, or only requests.
        term: Those whose request is of this term.
        chance: The share of these that it strikes, 0 to 1.
        count: How many at most.
        nth: Of these only the nth, from 1; None for all.
    """

    links: frozenset[Link] | None = None
    rpc: MessageKind | None = None
    is_other: bool = False
    of_clerks: bool | None = None
    is_reply: bool | None = None
    term: int | None = None
    chance: float = 1.0
    count: int | None = None
    nth: int | None = None

    def fits(self, message: SentMessage) -> bool:
        """Whether a message meets every condition, chance and count left aside."""
        return (
            (self.links is None or message.link in self.links)
            and (self.is_reply is None or message.is_reply is self.is_reply)
            and (self.rpc is None or message.rpc is self.rpc)
            and (not self.is_other or (message.rpc is None and not message.is_of_clerk))
            and (self.of_clerks is None or message.is_of_clerk is self.of_clerks)
            and (self.term is None or message.term == self.term)
        )


class MessageRule:
    """Does something to the messages that it is aimed at, as they are sent.

    Args:
        effect: What happens to each; it may draw from the rule's stream.
        bite: Called for each message that is struck.
    """

    def __init__(
        self,
        aim: MessageFilter,
        effect: Callable[[Random], tuple[str, DeliveryPlan]],
        random: Random,
        bite: OnEffect,
    ) -> None:
        self.aim = aim
        self._effect = effect
        self._random = random
        self._bite = bite
        self._struck = self._met = 0

    def on_sent(self, message: SentMessage) -> DeliveryPlan | None:
        """Strike, if it is one of those, chance wills it, and there were not enough."""
        aim = self.aim
        if not aim.fits(message) or (aim.count is not None and self._struck >= aim.count):
            return None
        self._met += 1
        if aim.nth is not None and self._met != aim.nth:
            return None
        if aim.chance < 1 and self._random.random() >= aim.chance:
            return None
        self._struck += 1
        what, fate = self._effect(self._random)
        self._bite(f"{message} {what}")
        return fate

    def on_arrival(self, link: Link) -> str:
        """Nothing: what is on its way, is."""
        return ""


class Rules:
    """What messages meet on their way.

    Attributes:
        in_force: The rules, in the order in which they came; mostly none.
        on_change: Called when one has come or gone.
    """

    def __init__(self) -> None:
        self.in_force: list[Rule] = []
        self.on_change: Callable[[], None] = lambda: None

    @property
    def spare_only_replies(self) -> bool:
        """Whether a rule strikes every request on certain links, so that a server can only reply there."""
        aims = (rule.aim for rule in self.in_force if isinstance(rule, MessageRule))
        return any(aim.links and aim == MessageFilter(links=aim.links, is_reply=False) for aim in aims)

    def add(self, rule: Rule) -> Callable[[], None]:
        """Put a rule in force, until the function that is returned is called."""
        self.in_force.append(rule)
        self.on_change()
        return lambda: self._remove(rule)

    def _remove(self, rule: Rule) -> None:
        self.in_force.remove(rule)
        self.on_change()

    def cut(self, link: Link) -> bool:
        """Whether a rule lets nothing pass a link."""
        return any(isinstance(rule, LinkCut) and link in rule.links for rule in self.in_force)

    def on_sent(self, message: SentMessage) -> DeliveryPlan:
        """What becomes of a message."""
        delay_ns = learns_ns = 0
        duplicates_ns: tuple[int, ...] = ()
        whys = []
        for rule in self.in_force:
            fate = rule.on_sent(message)
            if fate is None:
                continue
            if fate.lost:
                return fate
            delay_ns += fate.delay_ns
            learns_ns = learns_ns or fate.learns_ns
            duplicates_ns += fate.duplicates_ns
            whys.append(fate.why)
        if not whys:
            return ORDINARY
        return DeliveryPlan(
            learns_ns=learns_ns, delay_ns=delay_ns, duplicates_ns=duplicates_ns, why=", ".join(whys)
        )

    def on_arrival(self, link: Link) -> str:
        """Why a message does not arrive after all; empty when it does."""
        for rule in self.in_force:
            if why := rule.on_arrival(link):
                return why
        return ""


# How long messages take, and which are late, come twice or get lost.
#
# An unreliable network delays and loses messages as the lab's does. Beside that there is rough weather on every
# network: Raft does not rely on the order of messages (Raft §5.5), and ordinary networks deliver a few of them late.
# But the lab's tests ask for some things within two seconds and without a second try, which needs a leader that
# stays. So on a reliable network a message is late by no more than the lab's unreliable one may hold it back. Where
# the network is unreliable, messages are later, and some replies come after whole terms.
#
# Which messages the weather meets follows from a stream of its own: with the same seed, everything else stays as it is.

LATENCY_US = (50, 500)
"""A delivery that nothing delays, microseconds."""
STEADY_NS = 275_000
"""The same on a steady network, nanoseconds."""
UNRELIABLE_WAIT_MS = (0, 26)
REFUSAL_MS = (1, 10)
"""How soon an app learns that nothing listens at a port."""
LOSS = 0.1
"""Share of requests, and of replies, that an unreliable network loses."""
REORDER = 2 / 3
"""Share of replies that long reordering holds back."""
REORDER_MIN_MS = 200
REORDER_SPREAD_MS = 2_000
RETRY_STEP_NS = 2 * MS
"""Once a clerk has asked each server in one operation, each further request takes so much longer than the last, up to
the longest wait of an unreliable network. Otherwise a clerk that never pauses sends thousands during one election."""

# -- Rough weather

LATE = 0.05
"""Share of requests and of replies that are late."""
TWICE = 0.03
"""Share of requests that arrive a second time."""
VERY_LATE = 0.03
"""Share of replies that an unreliable network holds back for long."""
SHORTEST_MS = 0.5
CALM_MS = 26.0
"""The longest delay while the network is reliable: what the lab's unreliable one may take for any message."""
ROUGH_MS = 200.0
"""The longest delay, and how long after a request its copy comes at the latest."""
VERY_LATE_MS = (100.0, 2_000.0)


def latency_ns(random: Random, *, steady: bool) -> int:
    """Draw how long a message takes that nothing delays."""
    if steady:
        return STEADY_NS
    low, high = LATENCY_US
    return int(low * 1_000 + random.random() * (high - low) * 1_000)


class Weather:
    """Draws what becomes of messages, on top of what rules and the lab's own network do to them.

    Attributes:
        has_struck: Whether it has delayed or repeated a message.
    """

    def __init__(self, seed: str) -> None:
        self._random = random_stream(f"{seed}/weather")
        self.has_struck = False

    def request(self, fate: DeliveryPlan, *, unreliable: bool) -> DeliveryPlan:
        """The fate of a request."""
        if self._random.random() < TWICE:
            fate = replace(
                fate, duplicates_ns=(*fate.duplicates_ns, self._delay(SHORTEST_MS, ROUGH_MS)), why=_why(fate)
            )
        return self._perhaps_late(fate, unreliable=unreliable)

    def reply(self, fate: DeliveryPlan, *, unreliable: bool) -> DeliveryPlan:
        """The fate of a reply."""
        if unreliable and self._random.random() < VERY_LATE:
            return replace(fate, delay_ns=fate.delay_ns + self._delay(*VERY_LATE_MS), why=_why(fate))
        return self._perhaps_late(fate, unreliable=unreliable)

    def _perhaps_late(self, fate: DeliveryPlan, *, unreliable: bool) -> DeliveryPlan:
        if self._random.random() >= LATE:
            return fate
        late_ns = self._delay(SHORTEST_MS, ROUGH_MS if unreliable else CALM_MS)
        return replace(fate, delay_ns=fate.delay_ns + late_ns, why=_why(fate))

    def _delay(self, shortest_ms: float, longest_ms: float) -> int:
        """A time between two others, each doubling as likely as the next."""
        self.has_struck = True
        return int(shortest_ms * (longest_ms / shortest_ms) ** self._random.random() * MS)


def _why(fate: DeliveryPlan) -> str:
    return fate.why or "random delay"
