"""A list can only be read and appended to."""

import pytest

from raftkit.linearizability import MODELS, Action, Kind


@pytest.mark.parametrize("kind", [Kind.PUT, Kind.COMPARE_AND_SET])
def test_a_list_refuses_the_operations_of_a_register(kind):
    with pytest.raises(ValueError, match="a list does not have the operation"):
        MODELS["list_append"].step(("a",), Action(kind, "k", "b"))
