"""The fields of a test of a key/value service, and which steps and fields fit such a test."""

import re
from collections.abc import Mapping

from raftkit.suite._model import Test
from raftkit.suite._step import StepTrait
from raftkit.suite._yaml_nodes import Scalar, YamlNode, describe
from raftkit.suite.steps.clerks import ClerkStep

MAX_CLERKS = 20
RAFT_FIELDS = ("service", "snapshot_every", "largest_snapshot", "needs", "voters")
SERVICE_FIELDS = ("max_raft_state", "handlers")


def read_clerks(node: YamlNode) -> int:
    """Read the field ``clerks``."""
    if (count := _number(node)) is None or not 1 <= count <= MAX_CLERKS:
        raise node.place.error(f"expected 1 to {MAX_CLERKS} clerks, found {describe(node)}")
    return count


def read_max_raft_state(node: YamlNode) -> int:
    """Read the field ``max_raft_state``."""
    if not (size := _number(node)):
        raise node.place.error(f"expected a number of bytes such as 1000, or -1, found {describe(node)}")
    return size


def check_service_test(test: Test, fields: Mapping[str, YamlNode]) -> None:
    """Refuse what only a test with ``clerks`` can have, or only one without."""
    misfit = "is not for a test with `clerks`" if test.clerks else "is only for a test with `clerks`"
    for name in RAFT_FIELDS if test.clerks else SERVICE_FIELDS:
        if name in fields:
            raise fields[name].place.error(f"`{name}` {misfit}")
    for step in test.all_steps:
        if StepTrait.ONLY_FOR_RAFT in step.traits if test.clerks else isinstance(step, ClerkStep):
            advice = "use `call`, `start_clerks` and `check_service`" if test.clerks else "add `clerks: 3`"
            raise step.place.error(f"`{step.name}` {misfit}", advice=advice)


def _number(node: YamlNode) -> int | None:
    is_number = isinstance(node, Scalar) and not node.quoted and re.fullmatch(r"-1|[0-9]{1,9}", node.text)
    return int(node.text) if isinstance(node, Scalar) and is_number else None
