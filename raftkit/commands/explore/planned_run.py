"""A planned run: the order of timeouts and the faults, as a suite and in sentences."""

from collections.abc import Sequence
from typing import Any

import msgspec

from raftkit.commands.explore.bounds import PART, Bounds, TestSteps
from raftkit.commands.shrink.suite_tree import Tree, the_test
from raftkit.model import seconds

TEST = "TestExplored"
TIMEOUT = "timeout"
"""The kind of a strike that is no fault: a timeout has another length than the order gives it."""


class Strike(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One fault, or one timeout of another length, at a given time.

    Attributes:
        kind: Its first word is a key of ``KINDS``, or ``TIMEOUT``.
        target: What it strikes: a message, a save, or a server at that moment.
        text: A sentence that describes it, without the time.
        step: The step of a suite that causes it; for a timeout, the item of ``later``.
        began_ns: When a timeout was drawn.
    """

    at_ns: int
    kind: str
    target: str
    text: str
    step: Any
    began_ns: int = 0

    @property
    def is_fault(self) -> bool:
        """Whether this is a fault rather than a timeout."""
        return not self.kind.startswith(TIMEOUT)

    @property
    def rank(self) -> tuple[int, str, str]:
        """The key that orders all possible strikes of a run."""
        return self.at_ns, self.target, self.kind


class Story(msgspec.Struct, frozen=True, kw_only=True):
    """The plan of one run.

    Attributes:
        order: The order in which the servers time out.
        first: How long the first timeout of each server is; empty if the order decides that, too.
        strikes: The faults and changed timeouts, in order of time.
    """

    order: tuple[int, ...]
    first: tuple[str, ...] = ()
    strikes: tuple[Strike, ...] = ()

    @property
    def key(self) -> str:
        """A text that identifies the story among all within the same bounds."""
        strikes = (f"{strike.kind} {strike.target}" for strike in self.strikes)
        return ", ".join([" ".join(map(str, self.order)), *self.first, *strikes])

    @property
    def faults(self) -> int:
        """How many of its strikes are faults."""
        return sum(strike.is_fault for strike in self.strikes)

    @property
    def other_timeouts(self) -> int:
        """How many of its strikes are timeouts."""
        return len(self.strikes) - self.faults

    def followed_by(self, strikes: Sequence[Strike]) -> list["Story"]:
        """Return this story with one strike more, for each that comes after its last one."""
        rank = self.strikes[-1].rank if self.strikes else (-1, "", "")
        struck = {strike.target for strike in self.strikes}
        later = (each for each in strikes if each.rank > rank and each.target not in struck)
        return [Story(order=self.order, first=self.first, strikes=(*self.strikes, each)) for each in later]

    def lines(self, bounds: Bounds) -> list[str]:
        """Describe the run in sentences."""
        order = ", ".join(f"S{server}" for server in self.order)
        timeouts = [f"Election timeouts, shortest first: {order}."]
        if self.first:
            first = ", ".join(f"S{server} its {length}" for server, length in enumerate(self.first))
            timeouts = [
                f"The servers start with these election timeouts: {first}.",
                f"Later timeouts, shortest first: {order}.",
            ]
        strikes = sorted((strike.began_ns or strike.at_ns, strike.text) for strike in self.strikes)
        return [*timeouts, *bounds.setting, *(f"At t={seconds(at_ns)}, {text}." for at_ns, text in strikes)]

    def tree(self, bounds: Bounds) -> dict[str, Tree]:
        """Return the suite of this run.

        The last fault comes first: a rule counts the messages that it sees, and it does not see a
        message that a rule before it has dropped.
        """
        steps: list[Tree] = [strike.step for strike in reversed(self.strikes) if strike.is_fault]
        timeouts = self._timeouts(bounds.ends_ms)
        if isinstance(bounds, TestSteps):
            return _test_with(steps, bounds, timeouts)
        pause: Tree = {"sleep": f"{bounds.pace_ms}ms"}
        for number in range(1, bounds.commands + 1):
            steps += [pause, {"start": _command(number, bounds)}]
        steps += [{"sleep": f"{2 * bounds.pace_ms}ms"}, "heal", "check_liveness"]
        return _suite(len(self.order), timeouts, steps, bounds.service)

    def _timeouts(self, until_ms: int) -> dict[str, Tree]:
        lengths: dict[str, list[Tree]] = {
            "first": [*self.first],
            "later": [strike.step for strike in self.strikes if not strike.is_fault],
        }
        chosen = {name: items for name, items in lengths.items() if items}
        return {"order": [str(server) for server in self.order], **chosen, "for": f"{until_ms}ms"}


def _test_with(faults: list[Tree], bounds: TestSteps, timeouts: Tree) -> dict[str, Tree]:
    """Return the suite of a test, with faults in front of its own steps."""
    test = the_test(bounds.suite)
    own_steps = test["steps"]
    assert isinstance(own_steps, list)
    body: dict[str, Tree] = {
        **{name: value for name, value in test.items() if name != "steps"},
        "network": "steady",
        "deviations": "0",
        "judged_by": "safety",
        "timeouts": timeouts,
        "steps": [*faults, *own_steps],
    }
    return {**bounds.suite, "tests": {bounds.test: body}}


def _command(number: int, bounds: Bounds) -> dict[str, Tree]:
    if bounds.at_once == 1:
        return {"server": "all", "command": str(number)}
    return {"server": "all", "command": "random", "times": str(bounds.at_once)}


SILENCE_MS = 5_000
"""How long a Raft may take to send its first vote request: the time that the lab allows for an election."""


def silent_tree(servers: int) -> dict[str, Tree]:
    """Return the suite of a cluster in which no server reaches another: each times out by itself."""
    cuts: list[Tree] = [
        {"cut": {"from": str(server), "to": [str(other) for other in range(server + 1, servers)]}}
        for server in range(servers - 1)
    ]
    timeouts: Tree = {"order": [str(server) for server in range(servers)], "for": f"{SILENCE_MS}ms"}
    return _suite(servers, timeouts, [*cuts, {"sleep": f"{SILENCE_MS}ms"}])


def _suite(servers: int, timeouts: Tree, steps: list[Tree], service: str = "plain") -> dict[str, Tree]:
    body: dict[str, Tree] = {
        "servers": str(servers),
        "network": "steady",
        **({} if service == "plain" else {"service": service}),
        "deviations": "0",
        "delays": "false",
        "timeouts": timeouts,
        "steps": steps,
    }
    return {"part": PART, "tests": {TEST: body}}
