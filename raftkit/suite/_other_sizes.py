"""The field ``other_sizes`` of a suite: how its tests run on an app that has a fixed number of servers."""

from collections.abc import Callable
from dataclasses import replace

import msgspec

from raftkit.suite._mistakes import read_each
from raftkit.suite._model import Test
from raftkit.suite._step import Step, check_steps
from raftkit.suite._yaml_nodes import (
    SourceLocation,
    YamlNode,
    items_of,
    split_mapping,
)
from raftkit.suite.expressions import Budget, Scope


class OtherSizes(msgspec.Struct, frozen=True):
    """One entry of ``other_sizes``. Without steps, it uses those of its test."""

    sizes: frozenset[int]
    steps: tuple[Step, ...]
    place: SourceLocation


def read_other_sizes(
    test: str,
    node: YamlNode,
    read_size: Callable[[YamlNode], int],
    read_steps: Callable[[YamlNode], tuple[Step, ...]],
) -> OtherSizes:
    """Read the entry of a test, which may have mistakes itself."""
    fields = split_mapping(node, ("servers", "steps"), f"the other sizes of `{test}`", required=("servers",))
    listed = items_of(fields["servers"], "a list of numbers", "servers: [5, 7]")
    sizes = frozenset(read_each(listed, read_size))
    return OtherSizes(sizes, read_steps(fields["steps"]) if "steps" in fields else (), node.place)


def with_other_sizes(test: Test, entry: OtherSizes, budget: Budget) -> Test:
    """Add its entry to a test, and check the steps for each size."""
    if test.drawn or test.voters or test.timeouts or test.clerks:
        raise entry.place.error(
            "a test with `draw`, `voters`, `timeouts` or `clerks` cannot have other sizes"
        )
    sizes, steps = tuple(sorted(entry.sizes - {test.servers})), entry.steps or test.steps
    for size in sizes:
        check_steps(steps, Scope(size, budget=budget))
        for fault in test.background:
            fault.check(Scope(size, budget=budget))
    return replace(test, other_sizes=sizes, other_steps=steps)
