"""The field ``other_sizes`` of a suite: how its tests run on an app that has a fixed number of servers.

Traces name the lines of a suite. This field can stand at the end of a file, where it moves no line of a recorded run.
"""

from collections.abc import Callable
from dataclasses import replace

from raftkit.suite._model import Test
from raftkit.suite._step import Step, check_steps
from raftkit.suite._yaml_nodes import Sequence, YamlNode, describe, split_mapping
from raftkit.suite.expressions import Budget, Scope


def with_other_sizes(
    test: Test,
    node: YamlNode,
    read_size: Callable[[YamlNode], int],
    read_steps: Callable[[YamlNode], tuple[Step, ...]],
    budget: Budget,
) -> Test:
    """Add its entry of ``other_sizes`` to a test, and check the steps for each size."""
    if test.drawn or test.voters or test.timeouts or test.clerks:
        raise node.place.error("a test with `draw`, `voters`, `timeouts` or `clerks` cannot have other sizes")
    fields = split_mapping(
        node, ("servers", "steps"), f"the other sizes of `{test.id}`", required=("servers",)
    )
    listed = fields["servers"]
    if not isinstance(listed, Sequence) or not listed.items:
        raise listed.place.error(
            f"expected a list of numbers, found {describe(listed)}", advice="servers: [5, 7]"
        )
    sizes = tuple(sorted({read_size(item) for item in listed.items} - {test.servers}))
    steps = read_steps(fields["steps"]) if "steps" in fields else test.steps
    for size in sizes:
        check_steps(steps, Scope(size, budget=budget))
        for fault in test.background:
            fault.check(Scope(size, budget=budget))
    return replace(test, other_sizes=sizes, other_steps=steps)
