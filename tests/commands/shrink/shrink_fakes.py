"""Suites as trees, and a search that runs nothing."""

from collections.abc import Callable, Iterator
from pathlib import Path

from raftkit.commands.shrink.passes import CUTS, is_smaller
from raftkit.commands.shrink.search import Candidate, minimise
from raftkit.commands.shrink.suite_tree import Tree, isolate_test, tree_of
from raftkit.model import Failure, FailureLocation, Result, Verdict
from raftkit.suite import load_suite
from raftkit.suite.yaml_document import parse_document

ROOT = Path(__file__).parents[3]
SUITES = sorted([*(ROOT / "suites").rglob("*.yaml"), *(ROOT / "tests").glob("end_to_end/broken/*.yaml")])


def distinct_tests() -> Iterator[tuple[Path, str]]:
    """Each test of each suite of ours, but only the first of the storms that are drawn from one text."""
    for suite in SUITES:
        for test in load_suite(suite).tests:
            if not test.drawn or test.id.endswith("1"):
                yield suite, test.id


def tree(text: str) -> Tree:
    """A tree from its text."""
    return tree_of(parse_document(text.encode(), "x.yaml"))


def failing(tree: Tree, *, step: str = "") -> Candidate:
    """A tree with a result, as if it had failed at a step."""
    where = FailureLocation(suite="x.yaml", line=1, test="T", step=step, at_ns=0) if step else None
    failure = Failure(kind="Broke", summary="it broke", where=where)
    result = Result(id="T", part="X", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    return Candidate(tree=tree, seed=1, result=result)


def shrunk(start: Tree, fails: Callable[[Tree], bool]) -> Tree:
    """What is left of a tree when a fake says what fails."""

    def trial(candidates: Iterator[tuple[int, Tree]]) -> tuple[int, Candidate] | None:
        return next(((number, failing(each)) for number, each in candidates if fails(each)), None)

    best = failing(start)
    for _, best in minimise(failing(start), CUTS, trial, is_smaller=is_smaller):
        assert fails(best.tree)
    return best.tree


__all__ = ["ROOT", "SUITES", "distinct_tests", "failing", "isolate_test", "shrunk", "tree"]
