"""Two commands that differ are told by the field in which they do."""

import pytest

from raftkit.explain.value_text import difference


@pytest.mark.parametrize(
    ("one", "other", "text"),
    [
        ({"key": "k", "clerk": 7}, {"key": "k", "clerk": 8}, "clerk is 7, then 8"),
        ({"id": 1, "op": {"seq": 4}}, {"id": 1, "op": {"seq": 5}}, "seq is 4, then 5"),
        (["put", "k", 4], ["put", "k", 5], "4, then 5"),
        ({"a": 1}, {"b": 1}, "a=1, then b=1"),
    ],
)
def test_the_first_field_that_differs_is_named(one, other, text):
    assert difference(one, other) == text
