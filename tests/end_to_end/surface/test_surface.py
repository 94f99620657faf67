"""What raftkit has once offered to its users stays: others' scripts, suites, rubrics and programs are made for it."""

from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from surface import surface
from surface_json import Tree

HERE = Path(__file__).parent


def gone(before: Tree, now: Tree, *place: str) -> Iterator[str]:
    """Yield what was there and is not; what is new does not matter."""
    for word, below in before.items():
        if word not in now:
            yield ": ".join((*place, word))
        elif below:
            yield from gone(below, now[word], *place, word)


@pytest.mark.parametrize(
    "file",
    [
        "v1.yaml",
        "v1_exports.yaml",
        "v2.yaml",
        "v3.yaml",
        "v4.yaml",
        "v5.yaml",
        "v6.yaml",
        "v7.yaml",
        "v8.yaml",
        "v9.yaml",
        "v10.yaml",
        "v11.yaml",
        "v12.yaml",
    ],
)
def test_all_that_a_release_offered_is_still_there(file: str) -> None:
    """Left out of the help is fine, gone from the parser is not."""
    stored = yaml.load(
        (HERE / file).read_text(), getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    )  # all words are texts, also `on` and `1`
    missing = list(gone(stored, surface()))
    assert not missing, "no longer there:\n" + "\n".join(missing)
