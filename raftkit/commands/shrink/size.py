"""The size of a suite of one test: the measures that shrinking reduces, the most important first."""

from collections.abc import Sequence
from functools import lru_cache, partial

from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.suite_tree import Quoted, Tree, at, nodes, test_path, the_test
from raftkit.errors import SuiteError
from raftkit.model import MS, SECOND
from raftkit.suite.expressions import Duration, Range, Value, fold, parse
from raftkit.suite.yaml_document import BOOLEANS, SourceLocation
from raftkit.support.text import pluralize

COUNTS = ("repeat", "attempts", "parallel", "background", "times", "clients", "keys", "nth", "count")
"""Fields that say how often, or how many."""
NETWORKS = ("steady", "reliable", "unreliable")
SERVICES = ("plain", "snapshotting", "staggered", "slow")
"""All values of a test's ``network`` and ``service``, the simplest first."""
UNBOUND = 1 << 62
"""The deviations of a test that sets no bound: more choices than any run makes."""
USUAL = {"network": "reliable", "service": "plain"}
"""The defaults of a test's ``network`` and ``service``."""
_NOWHERE = SourceLocation("", 1, 1)


def servers_of(tree: Tree) -> int:
    """The size of the cluster."""
    return int(str(the_test(tree)["servers"]))


def word_of(tree: Tree, field: str) -> str:
    """The network or the service of the test."""
    return str(the_test(tree).get(field, USUAL[field]))


def deviations_of(tree: Tree) -> int:
    """How many scheduling choices the seed makes; ``UNBOUND`` if it makes all."""
    return int(str(the_test(tree).get("deviations", UNBOUND)))


def has_delays(tree: Tree) -> bool:
    """Whether the test runs with delays. ``isolate_test`` has written the key if it does not."""
    return "delays" not in the_test(tree)


def faults_of(tree: Tree) -> int:
    """How many background faults the test has; its injected pauses count as one."""
    test = the_test(tree)
    return len(test.get("background", ())) + BOOLEANS.get(str(test.get("slow_places")), False)


@lru_cache(maxsize=4096)
def _folded(text: str, servers: int) -> Value:
    try:
        return fold(parse(text, _NOWHERE), servers)
    except SuiteError:
        return None


def constant(node: Tree, servers: int) -> Value:
    """The value of a field that does not depend on the run; None for any other field."""
    return _folded(node, servers) if isinstance(node, str) and not isinstance(node, Quoted) else None


def steps_of(tree: Tree) -> int:
    """How many steps the test takes, judging by its text: every round and every alternative counts."""
    shared = at(tree, ("shared",)) if isinstance(tree, dict) and "shared" in tree else {}
    return _steps(the_test(tree)["steps"], shared, servers_of(tree))


def _steps(steps: Tree, shared: Tree, servers: int) -> int:
    return sum(_step(step, shared, servers) for step in steps)


def _step(step: Tree, shared: Tree, servers: int) -> int:
    count = partial(_steps, shared=shared, servers=servers)
    if not isinstance(step, dict):
        return 1
    if "use" in step:
        return 2 + count(at(shared, (str(step["use"]), "steps")))
    if "choose" in step:
        return 1 + sum(count(at(way, ("steps",))) for way in step["choose"])
    inner = sum(count(step[key]) for key in ("steps", "else") if key in step)
    return 1 + inner * _rounds(step, servers)


def _rounds(step: dict[str, Tree], servers: int) -> int:
    if "for_each" in step:
        items = constant(step["for_each"], servers)
        return len(items) if isinstance(items, Sequence) else servers
    for name in ("repeat", "attempts", "parallel", "background"):
        if name in step:
            return max(1, highest(constant(step[name], servers)))
    return 1


def highest(value: Value) -> int:
    """The value of a constant, or the upper end of a range; 1 if it is no number."""
    value = value.high if isinstance(value, Range) else value
    return value if type(value) is int else 1


def size(tree: Tree) -> tuple[int, ...]:
    """Measure a suite of one test. Of two suites, the one with the smaller tuple is simpler.

    The measures are faults and steps, servers, network and service, nodes and ranges, times, counts,
    delays, and deviations. Each candidate must be simpler than the last, so that shrinking ends.
    """
    servers, body = servers_of(tree), at(tree, test_path(tree))
    network_and_service = NETWORKS.index(word_of(tree, "network")) + SERVICES.index(word_of(tree, "service"))
    shared = at(tree, ("shared",)) if isinstance(tree, dict) and "shared" in tree else ""
    written, drawn, times_ns, counts = 0, 0, 0, 0
    for path, node in [*nodes(body), *nodes(shared)]:
        written += path[:1] not in (("network",), ("deviations",), ("schedule",), ("delays",))
        if not isinstance(node, str):
            continue
        value = constant(node, servers)
        drawn += isinstance(value, Range)
        for end in (value.low, value.high) if isinstance(value, Range) else (value,):
            times_ns += end.ns if isinstance(end, Duration) else 0
        counts += highest(value) if path[-1:] and path[-1] in COUNTS else 0
    return (
        faults_of(tree) + steps_of(tree),
        servers,
        network_and_service,
        written + drawn,
        times_ns,
        counts,
        has_delays(tree),
        deviations_of(tree),
    )


def duration_text(ns: int) -> str:
    """A duration as suites write it, to two digits."""
    unit = 10 ** max(0, len(str(ns // MS)) - 2) * MS
    ns = max(MS, ns // unit * unit)
    return f"{ns // SECOND}s" if ns % SECOND == 0 else f"{ns // MS}ms"


# -- The size of a failing run, for display


def size_change_text(before: Candidate, after: Candidate) -> str:
    """``14 steps → 3, 5 servers → 3, 22.1 s → 1.4 s, 3,412 events → 210``."""
    changes = []
    if steps := steps_of(before.tree):
        changes.append(f"{pluralize(steps, 'step')} → {steps_of(after.tree):,}")
    if faults := faults_of(before.tree):
        changes.append(f"{pluralize(faults, 'fault')} → {faults_of(after.tree)}")
    if servers := servers_of(before.tree):
        changes.append(f"{pluralize(servers, 'server')} → {servers_of(after.tree)}")
    changes.append(f"{before.result.lab_ns / SECOND:.1f} s → {after.result.lab_ns / SECOND:.1f} s")
    if events := before.result.counted_events:
        changes.append(f"{events:,} events → {after.result.counted_events:,}")
    return ", ".join(changes)
