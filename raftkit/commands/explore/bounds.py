"""The bounds of a search: the size of the cluster, the commands, and the faults.

A test can be explored only if it has no faults or random choices of its own.
"""

import math
from dataclasses import dataclass, replace
from itertools import permutations, product
from typing import ClassVar

from raftkit.commands.shrink.suite_tree import STEP_LISTS, Tree, isolate_test, the_test
from raftkit.errors import RaftkitError
from raftkit.model import MS, TIMEOUT_LENGTHS
from raftkit.sessions.batch.plan.batch_tests import only_for_rafts
from raftkit.suite import StepTrait, Test, find_tests, steps_with, suites_dir
from raftkit.support.text import pluralize

KINDS = {
    "lost": "lost messages",
    "late": "late messages",
    "twice": "duplicate messages",
    "crash": "crashes before and after a save",
    "cut": "servers cut off",
}
"""The kinds of fault, with their names in the summary."""
PARTS = {
    "2A": (0, ("lost", "late", "twice", "cut")),
    "2B": (2, ("lost", "late", "twice", "cut")),
    "2C": (2, tuple(KINDS)),
    "2D": (2, tuple(KINDS)),
}
"""For each part of the lab: the number of commands, and the kinds of fault."""
PART = "explored"
"""The ``part`` of the generated suites."""
MOST_SERVERS = 5
ALL = 1 << 30
"""More timeouts than any run has."""
BACK_AFTER_MS = 50
"""How soon a crashed server restarts: before any other server notices its absence."""
SHORTEST_PACE_MS = 200
SHARE_FOR_ELECTION = 0.8
"""The longest election timeout's share of the pace."""
SHARE_OF_SHORTEST = 0.9
"""A server asks for votes a little after its timeout has ended."""
EXAMPLE = "TestRejoin2B"

_CLIENTS = "it has clients, which choose at random what they send"
_CHOICES = "it makes random choices"
_NETWORK = "its network loses messages at random"
_FAULTS = "it injects its own faults"
UNSUITABLE_STEPS = {
    **dict.fromkeys(("start_clients", "start_workload"), _CLIENTS),
    **dict.fromkeys(("pick_server", "chance", "choose"), _CHOICES),
    "network": _NETWORK,
    **dict.fromkeys(("partition", "cut", "drop", "delay", "duplicate", "down", "freeze"), _FAULTS),
    **dict.fromkeys(("disk_error", "unreadable_snapshot", "stall", "clock", "heal"), _FAULTS),
    **dict.fromkeys(("crash_at_each_operation", "wipe"), _FAULTS),
    "check_liveness": "its step `check_liveness` needs a cluster without faults",
}
"""Steps that a test must not have, and why."""
_EXPECTATIONS = ("must_happen", "must_bite", "ruled_out_by", "schedule")
"""Fields of a test that apply only to the run without added faults."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Bounds:
    """The bounds of a search.

    Attributes:
        commands: How many commands are offered, one in each ``pace_ms``.
        service: The service of the suite; whether it takes snapshots.
        at_once: How many commands are offered together each time.
        faults: The most faults in one run.
        kinds: The kinds of fault; keys of ``KINDS``.
        all_timeouts: Whether faults are added to every combination of first timeouts, too.
        later_timeouts: How many timeouts after the first ones may have another length in one run.
        pace_ms: Enough time for an election, whichever server times out first.
        shortest_ms: No election timeout ends sooner.
    """

    servers: int = 3
    commands: int = 2
    faults: int = 1
    kinds: tuple[str, ...] = tuple(KINDS)
    all_timeouts: bool = False
    later_timeouts: int = 0
    pace_ms: int = 1_000
    shortest_ms: int = 0
    service: ClassVar[str] = "plain"
    at_once: ClassVar[int] = 1
    only_safety: ClassVar[bool] = False
    """Whether only a violation of safety fails a run."""

    @property
    def orders(self) -> list[tuple[int, ...]]:
        """Every order in which the servers can time out."""
        return list(permutations(range(self.servers)))

    @property
    def first_timeouts(self) -> list[tuple[str, ...]]:
        """Every combination of lengths of the servers' first timeouts."""
        return list(product(TIMEOUT_LENGTHS, repeat=self.servers))

    @property
    def late_ms(self) -> int:
        """The delay of a late message: long enough for another leader to be elected."""
        return self.pace_ms

    @property
    def cut_ms(self) -> int:
        """How long a server is cut off: long enough for another leader to accept the next command."""
        return self.pace_ms * 3 // 2

    @property
    def ends_ms(self) -> int:
        """When all faults are healed."""
        return (self.commands + 2) * self.pace_ms

    @property
    def setting(self) -> tuple[str, ...]:
        """Sentences that describe what happens in every run, apart from its faults."""
        when = f"{'After' if self.commands == 1 else 'Every'} {in_seconds(self.pace_ms)}"
        clients = f"{when}, a client sends {pluralize(self.at_once, 'command')}."
        snapshots = "Each server takes a snapshot after entry 9, and then after every ten entries."
        return (*([clients] if self.commands else []), *([snapshots] if self.service != "plain" else []))

    @property
    def faults_text(self) -> str:
        """The number and kinds of faults, in words."""
        kinds = ", ".join(KINDS[kind] for kind in self.kinds)
        return f"at most {pluralize(self.faults, 'fault')} in each run ({kinds})"

    @property
    def later_text(self) -> str:
        """Which later timeouts have all three lengths, as the end of a sentence."""
        if not self.later_timeouts:
            return ""
        most = (
            "in all combinations"
            if self.later_timeouts == ALL
            else f"at most {self.later_timeouts} changed in each run"
        )
        return f"; later timeouts also take their shortest, middle and longest values, {most}"

    def __str__(self) -> str:
        return (
            f"{self.servers} servers, {pluralize(self.commands * self.at_once, 'command')}, "
            f"{'snapshots, ' if self.service != 'plain' else ''}servers time out in any fixed order, "
            f"{self.faults_text}; {'with and ' if self.all_timeouts else ''}without faults, also all "
            f"{len(self.first_timeouts)} combinations of shortest, middle and longest first timeouts"
            f"{self.later_text}"
        )


@dataclass(frozen=True, slots=True, kw_only=True)
class SnapshotBounds(Bounds):
    """Bounds with snapshots.

    Ten commands at once cause a snapshot, so a server that misses them needs the leader's.

    This is a separate class because a search is resumed by the ``repr`` of its bounds, which must not
    change for ``Bounds``.
    """

    service: ClassVar[str] = "snapshotting"
    at_once: ClassVar[int] = 10


LONGEST_TEST_MS = 120_000
"""A test never takes longer."""


@dataclass(frozen=True, slots=True, kw_only=True)
class TestSteps(Bounds):
    """Bounds that add faults to the steps of an existing test.

    Tests name servers relative to the leader, as in ``leader + 1``. So it does not matter which server
    times out first, but it matters which is second.

    Attributes:
        suite: The test's suite, without other tests and without the test's expectations.
    """

    __test__: ClassVar[bool] = False  # pytest: not a test class
    only_safety: ClassVar[bool] = True

    test: str
    suite: "dict[str, Tree]"

    @property
    def orders(self) -> list[tuple[int, ...]]:
        """Server 0 times out first, any other server second, and the rest by their numbers."""
        others = range(1, self.servers)
        return [(0, second, *(each for each in others if each != second)) for second in others] or [(0,)]

    @property
    def first_timeouts(self) -> list[tuple[str, ...]]:
        """None beyond those of the orders: server 0 times out alone."""
        return []

    @property
    def ends_ms(self) -> int:
        """Faults strike until the test ends."""
        return LONGEST_TEST_MS

    @property
    def setting(self) -> tuple[str, ...]:
        return (f"The steps come from {self.test}, but its checks are ignored.",)

    def __str__(self) -> str:
        return (
            f"{self.test}, {pluralize(self.servers, 'server')}, S0 times out first and any other server second, "
            f"{self.faults_text}{self.later_text}"
        )


def in_seconds(milliseconds: int) -> str:
    """``1.1 s``."""
    return f"{milliseconds / 1_000:g} s"


def pace_for(longest_ns: int) -> int:
    """Return the pace in milliseconds, given the longest election timeout."""
    return max(SHORTEST_PACE_MS, math.ceil(longest_ns / SHARE_FOR_ELECTION / (100 * MS)) * 100)


def shortest_for(asked_ns: int) -> int:
    """Return a lower bound of the election timeout in milliseconds, given the time of the first vote request."""
    return int(asked_ns * SHARE_OF_SHORTEST) // MS


def steps_of(name: str, *, faults: int, kinds: tuple[str, ...] | None) -> TestSteps:
    """Find a test, and return the bounds that add faults to its steps.

    Args:
        name: As ``raftkit test`` takes it.
        faults: The most faults in one run.
        kinds: The kinds of fault; None for those of the test's part of the lab.

    Raises:
        RaftkitError: The name matches no test or several, or the test has faults or random choices of
            its own.
    """
    test, *others = find_tests([name], suites_dir=suites_dir())
    if test.clerks:
        raise only_for_rafts("explore")
    if others:
        raise RaftkitError(f"`{name}` means {1 + len(others)} tests: name only one, such as {test.id}")
    if reason := _unsuitable(test):
        raise RaftkitError(
            f"raftkit explore cannot try {test.id}, because {reason}; try another test, such as {EXAMPLE}"
        )
    return TestSteps(
        test=test.id,
        suite=_suite_of(test),
        servers=test.servers,
        commands=0,
        faults=faults,
        kinds=kinds or PARTS.get(test.part, (0, tuple(KINDS)))[1],
    )


def _unsuitable(test: Test) -> str:
    """Why a test cannot be tried; empty when it can."""
    if test.servers > MOST_SERVERS:
        return f"it has {test.servers} servers, and the limit is {MOST_SERVERS}"
    if test.network == "unreliable":
        return _NETWORK
    if test.background:
        return _FAULTS
    found = [reason for name, reason in UNSUITABLE_STEPS.items() if name in test.step_names]
    return found[0] if found else _CHOICES if test.draws else ""


def _suite_of(test: Test) -> dict[str, Tree]:
    suite = isolate_test(replace(test, delays=False))  # the search chooses every fault
    body: Tree = {name: value for name, value in the_test(suite).items() if name not in _EXPECTATIONS}
    shared = {"shared": _without_checks(suite["shared"])} if "shared" in suite else {}
    return {"part": PART, **shared, "tests": {test.id: _without_checks(body)}}


def _without_checks(tree: Tree) -> Tree:
    """Remove the checks that would end a test early, so that more of it runs after a fault.

    ``agree`` tries again, and it does not matter at which index a command lands, or whether a server takes it.
    """
    if isinstance(tree, str):
        return tree
    if isinstance(tree, list):
        return [_without_checks(each) for each in tree]
    made = {name: _without_checks(each) for name, each in tree.items()}
    for name in STEP_LISTS:
        if isinstance(steps := made.get(name), list):
            checks = steps_with(StepTrait.ONLY_CHECKS)
            made[name] = [each for each in steps if _step_name(each) not in checks] or steps
    for step, expectation, more in (("agree", "index", {"retry": "true"}), ("start", "expect", {})):
        fields = made.get(step)
        if isinstance(fields, dict) and "command" in fields:
            made[step] = {**{name: each for name, each in fields.items() if name != expectation}, **more}
    return made


def _step_name(item: Tree) -> str:
    """The first word of a step: its name, unless steps stand inside of it."""
    return item if isinstance(item, str) else str(next(iter(item), ""))
