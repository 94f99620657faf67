"""Cuts that leave something out."""

from collections.abc import Iterator

from raftkit.commands.shrink.search import Candidate, chunks
from raftkit.commands.shrink.suite_tree import (
    Tree,
    TreePath,
    at,
    less,
    nodes,
    put,
    step_lists,
    test_path,
    the_test,
    without,
)

DEMANDS = ("must_happen", "must_bite", "ruled_out_by", "not_judged_by", "measures", "cost", "source")
"""Fields of a test that do not affect its run."""

CALMING = ("pause", "clients", "keys")
"""Fields whose removal would make more happen, not less."""


def remove_requirements(failing: Candidate) -> Iterator[Tree]:
    """Remove what a pass would have had to show, and the fields that only document the test."""
    path = test_path(failing.tree)
    for name in DEMANDS:
        if name in the_test(failing.tree):
            yield without(failing.tree, (*path, name))


def after_the_failure(failing: Candidate) -> Iterator[Tree]:
    """Remove all steps after the one that failed."""
    where = failing.result.failure.where if failing.result.failure else None
    number = where.step.partition(" ")[0].partition(".")[0] if where else ""
    path = (*test_path(failing.tree), "steps")
    steps = at(failing.tree, path)
    if number.isdigit() and int(number) < len(steps):
        yield put(failing.tree, path, list(steps)[: int(number)])


def faults(failing: Candidate) -> Iterator[Tree]:
    """Remove the injected pauses, and the background faults: all, halves, then one by one."""
    if "slow_places" in the_test(failing.tree):
        yield without(failing.tree, (*test_path(failing.tree), "slow_places"))
    path = (*test_path(failing.tree), "background")
    if "background" in the_test(failing.tree):
        yield without(failing.tree, path)
        yield from _shorter(failing.tree, path)


def steps(failing: Candidate) -> Iterator[Tree]:
    """Remove steps, the outermost first: halves, quarters, then one by one."""
    for path, _ in step_lists(failing.tree):
        yield from _shorter(failing.tree, path)


def fields(failing: Candidate) -> Iterator[Tree]:
    """Remove fields of steps and faults, items of lists, and unused shared steps."""
    calming = _calming(failing.tree)
    return (tree for tree in _without_a_field(failing.tree) if _calming(tree) == calming)


def _without_a_field(tree: Tree) -> Iterator[Tree]:
    if isinstance(tree, dict) and "shared" in tree:
        yield without(tree, ("shared",))
    for path, node in nodes(tree):
        if path == ("shared",) or (path[:1] == ("tests",) and len(path) > 2):
            yield from _lighter(tree, path, node)


def _calming(tree: Tree) -> int:
    return sum(path[-1:] != () and path[-1] in CALMING for path, _ in nodes(tree))


def _shorter(tree: Tree, path: TreePath) -> Iterator[Tree]:
    items = at(tree, path)
    assert isinstance(items, list)
    for part in chunks(len(items)):
        rest = items[: part.start] + items[part.stop :]
        if rest:
            yield put(tree, path, rest)


def _lighter(tree: Tree, path: TreePath, node: Tree) -> Iterator[Tree]:
    """Remove one field or item of a node; reduce a step to its name, and a node of one item to that item."""
    if isinstance(node, str):
        return
    if isinstance(node, dict) and len(node) == 1 and isinstance(path[-1], int):
        yield put(tree, path, next(iter(node)))
    if len(node) == 1:
        yield put(tree, path, next(iter(node.values() if isinstance(node, dict) else node)))
    else:
        for key in list(node) if isinstance(node, dict) else range(len(node)):
            yield put(tree, path, less(node, key))
