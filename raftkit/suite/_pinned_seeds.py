"""The field ``seeds`` of a test: its *pinned* seeds, which run beside those that a command picks at random."""

from raftkit.suite._yaml_nodes import Scalar, YamlNode, describe, items_of
from raftkit.support.option_values import SEED_BOUND, parse_seed

MAX_PINNED_SEEDS = 100
"""Each is a run of every plain command. More are a job for ``raftkit stress``."""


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
