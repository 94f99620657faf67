"""The mode names a run's harsh condition, and so does the command that repeats it."""

import pytest

from raftkit.model import RunMode
from raftkit.model.harshness import Harshness
from raftkit.sessions.options import mode_options


@pytest.mark.parametrize(
    ("condition", "options"),
    [
        (None, []),
        (Harshness.INJECTED_PAUSES, ["--harsh"]),
        (Harshness.HELD_CALLS, ["--condition=held-calls"]),
    ],
)
def test_a_condition_has_its_option(condition, options):
    assert mode_options(RunMode(condition=Harshness.CRASHES).under(condition)) == options
