"""Reads the fields of a test that are not steps: those of a key/value service, ``seeds`` and ``timeouts``.

It also checks which steps and fields fit a test of a service. ``seeds`` has a test's *pinned* seeds, which run beside
those that a command picks at random. ``timeouts`` has the order in which servers time out, and the timeouts' lengths.
"""

import re
from collections.abc import Callable, Mapping

from raftkit.cluster import ChosenTimeout, TimeoutOrder
from raftkit.model import TIMEOUT_LENGTHS
from raftkit.suite._field_types import word, words
from raftkit.suite._model import Test
from raftkit.suite._step import StepTrait
from raftkit.suite._yaml_nodes import Scalar, Sequence, YamlNode, describe, items_of, split_mapping
from raftkit.suite.steps.clerks import ClerkStep
from raftkit.support.option_values import SEED_BOUND, parse_seed

MAX_CLERKS = 20
RAFT_FIELDS = ("service", "snapshot_every", "largest_snapshot", "needs", "voters")
SERVICE_FIELDS = ("max_raft_state", "handlers")
MAX_PINNED_SEEDS = 100
"""Each is a run of every plain command. More are a job for ``raftkit stress``."""
_OF_ONE = ("server", "at", "length")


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


def read_seeds(node: YamlNode) -> tuple[int, ...]:
    """Read a list such as ``[7, 19]``."""
    items = items_of(node, "a list of seeds", "seeds: [7, 19]")
    if len(items) > MAX_PINNED_SEEDS:
        raise node.place.error(f"{len(items)} seeds: at most {MAX_PINNED_SEEDS} are allowed in a test")
    seeds: list[int] = []
    for item in items:
        seed = _read_seed(item)
        if seed in seeds:
            raise item.place.error(f"seed {seed} is in this list twice")
        seeds.append(seed)
    return tuple(seeds)


def _read_seed(node: YamlNode) -> int:
    text = node.text if isinstance(node, Scalar) and not node.quoted else ""
    try:
        return parse_seed(text)
    except ValueError:
        raise node.place.error(
            f"expected a seed, found {describe(node)}",
            advice=f"write a whole number from 0 to {SEED_BOUND - 1}",
        ) from None


def read_timeouts(node: YamlNode, servers: int, duration: Callable[[YamlNode], int]) -> TimeoutOrder:
    """Read it for a cluster of so many servers; ``duration`` reads a time, in nanoseconds."""
    fields = split_mapping(node, ("order", "first", "later", "for"), "`timeouts`", required=("order", "for"))
    numbers = tuple(map(str, range(servers)))
    order = fields["order"]
    items = (
        [item.text for item in order.items if isinstance(item, Scalar)] if isinstance(order, Sequence) else []
    )
    if sorted(items) != sorted(numbers):
        raise order.place.error(
            f"`order` must be a list with each of the {servers} servers once",
            advice=f"order: [{', '.join(numbers)}]",
        )
    first = words(fields["first"], tuple(TIMEOUT_LENGTHS)) if "first" in fields else ()
    if first and len(first) != servers:
        raise fields["first"].place.error(
            f"expected one word for each of the {servers} servers, found {len(first)}"
        )
    later = _later(fields["later"], numbers, duration) if "later" in fields else ()
    return TimeoutOrder(
        servers=tuple(map(int, items)), first=first, later=later, until_ns=duration(fields["for"])
    )


def _later(
    node: YamlNode, servers: tuple[str, ...], duration: Callable[[YamlNode], int]
) -> tuple[ChosenTimeout, ...]:
    if not isinstance(node, Sequence):
        raise node.place.error(
            f"expected a list, found {describe(node)}",
            advice="later: [{server: 0, at: 1250ms, length: longest}]",
        )
    items = (split_mapping(item, _OF_ONE, "a timeout in `later`", required=_OF_ONE) for item in node.items)
    return tuple(
        ChosenTimeout(
            server=int(word(fields["server"], servers)),
            at_ns=duration(fields["at"]),
            length=word(fields["length"], tuple(TIMEOUT_LENGTHS)),
        )
        for fields in items
    )
