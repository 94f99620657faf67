"""Read the field ``timeouts`` of a test: the order in which servers time out, and the timeouts' lengths."""

from collections.abc import Callable

from raftkit.cluster import ChosenTimeout, TimeoutOrder
from raftkit.model import TIMEOUT_LENGTHS
from raftkit.suite._field_types import word, words
from raftkit.suite._yaml_nodes import Scalar, Sequence, YamlNode, describe, split_mapping

_OF_ONE = ("server", "at", "length")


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
