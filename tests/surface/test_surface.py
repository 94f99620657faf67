"""What raftkit has once offered to its users stays: others' scripts, suites, rubrics and programs are made for it."""

from collections.abc import Iterator
from pathlib import Path

import yaml
from surface import surface
from surface_json import Tree

V1 = Path(__file__).with_name("v1.yaml")
SINCE_V1 = {
    "raftkit linearizable": {"arguments": {"1": {}}, "--initial": {"value": {}}},
    "raftkit replay": {"--when-decided": {}, "--jobs": {"value": {}}},
    "raftkit chaos": {"--harsh": {}, "--no-harsh": {}},
    "raftkit chaos show": {"--harsh": {}},
}
"""Commands and options that came later."""


def gone(before: Tree, now: Tree, *place: str) -> Iterator[str]:
    """Yield what was there and is not; what is new does not matter."""
    for word, below in before.items():
        if word not in now:
            yield ": ".join((*place, word))
        elif below:
            yield from gone(below, now[word], *place, word)


def test_all_that_version_1_offered_is_still_there() -> None:
    """Left out of the help is fine, gone from the parser is not."""
    stored = yaml.load(V1.read_text(), yaml.BaseLoader)  # all words are texts, also `on` and `1`
    missing = list(gone(stored, surface()))
    assert not missing, "no longer there:\n" + "\n".join(missing)


def test_what_came_after_version_1_is_still_there() -> None:
    """These are promises, too."""
    assert not list(gone({"commands": SINCE_V1}, surface()))
