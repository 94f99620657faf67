"""Cuts that reduce a value: counts, times, servers, network and service, randomness."""

from collections.abc import Iterator

from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.size import (
    COUNTS,
    NETWORKS,
    SERVICES,
    UNBOUND,
    USUAL,
    constant,
    deviations_of,
    duration_text,
    has_delays,
    highest,
    servers_of,
    word_of,
)
from raftkit.commands.shrink.suite_tree import Tree, TreePath, nodes, put, test_path, the_test, without
from raftkit.model import MS
from raftkit.suite.expressions import Duration, Range

ALLOWED = ("index", "expect", "that", "within", "at_least", "at_most", "bytes_below")
"""Fields that state what a test expects; no cut changes them."""
FIRST = ("title", "source", "servers", "network", "service", "deviations", "delays", "schedule")
"""The fields of a test that are written before its steps, in this order."""
FIRST_BOUNDS = (0, 1, 3, 10, 30, 100, 300, 1_000, 3_000, 10_000, 30_000)
"""The bounds on deviations to try for a test that has no bound."""


def counts(failing: Candidate) -> Iterator[Tree]:
    """Reduce counts: to one, to a fraction, or by one."""
    for path, node in _scalars(failing.tree):
        value = constant(node, servers_of(failing.tree))
        if path[-1] in COUNTS and (type(value) is int or isinstance(value, Range)):
            for less in _less(highest(value)):
                yield put(failing.tree, path, str(less))


def servers(failing: Candidate) -> Iterator[Tree]:
    """Reduce the number of servers."""
    for fewer in range(1, servers_of(failing.tree)):
        yield _with(failing.tree, "servers", str(fewer))


def network_and_service(failing: Candidate) -> Iterator[Tree]:
    """Simplify the network (no loss, no delay) and the service (snapshots at the same indexes, or none)."""
    for field in ("largest_snapshot", "snapshot_every", "max_raft_state"):
        if field in the_test(failing.tree):
            yield without(failing.tree, (*test_path(failing.tree), field))
    for field, known in (("network", NETWORKS), ("service", SERVICES)):
        for simpler in known[: known.index(word_of(failing.tree, field)) + 1]:
            if simpler != USUAL[field]:
                yield _with(failing.tree, field, simpler)
            elif field in the_test(failing.tree):
                yield without(failing.tree, (*test_path(failing.tree), field))


def ranges(failing: Candidate) -> Iterator[Tree]:
    """Replace a range by its lowest or its highest value."""
    for path, node in _scalars(failing.tree):
        value = constant(node, servers_of(failing.tree))
        if isinstance(value, Range):
            for end in (value.low, value.high):
                yield put(failing.tree, path, _text(end))


def sleeps(failing: Candidate) -> Iterator[Tree]:
    """Shorten sleeps, which makes the trials of later cuts faster."""
    return (tree for path, tree in _shorter(failing.tree) if path[-1] == "sleep")


def times(failing: Candidate) -> Iterator[Tree]:
    """Shorten sleeps, faults and delays to a tenth, a half or three quarters; pauses between faults stay."""
    return (tree for path, tree in _shorter(failing.tree) if path[-1] != "pause")


def deviations(failing: Candidate) -> Iterator[Tree]:
    """Reduce the number of scheduling choices that the seed makes, to none if possible."""
    now = deviations_of(failing.tree)
    for fewer in FIRST_BOUNDS if now == UNBOUND else (0, *_less(now)):
        yield _with(failing.tree, "deviations", str(fewer))


def delays(failing: Candidate) -> Iterator[Tree]:
    """Turn the delays off, so that computing takes no time."""
    if has_delays(failing.tree):
        yield _with(failing.tree, "delays", "false")


def _shorter(tree: Tree) -> Iterator[tuple[TreePath, Tree]]:
    for path, node in _scalars(tree):
        value = constant(node, servers_of(tree))
        if isinstance(value, Duration):
            for shorter in (value.ns // 10, value.ns // 2, value.ns * 3 // 4):
                if shorter >= MS:
                    yield path, put(tree, path, duration_text(shorter))


def _less(number: int) -> list[int]:
    found = (1, number // 4, number // 2, number - number // 4, number - 1)
    return sorted({each for each in found if 1 <= each < number})


def _scalars(tree: Tree) -> Iterator[tuple[TreePath, str]]:
    """Fields of steps and faults that a cut may change."""
    for path, node in nodes(tree):
        is_inside = path[:1] == ("shared",) or (path[:1] == ("tests",) and len(path) > 3)
        if isinstance(node, str) and is_inside and not any(key in ALLOWED for key in path):
            yield path, node


def _text(end: int | Duration) -> str:
    return str(end) if isinstance(end, int) else str(end).replace(" ", "")


def _with(tree: Tree, field: str, text: str) -> Tree:
    """Set a field of the test, and keep the fields about the cluster first."""
    test = {**the_test(tree), field: text}
    return put(tree, test_path(tree), {name: test[name] for name in sorted(test, key=_place)})


def _place(field: str) -> int:
    return FIRST.index(field) if field in FIRST else len(FIRST)
