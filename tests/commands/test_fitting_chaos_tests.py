"""A chaos test fits only if the parts of the lab that it takes for granted were tested."""

import pytest

from raftkit.commands.fitting_chaos_tests import fitting_chaos_tests
from raftkit.suite import Test, find_tests, suites_dir

NEEDED_PARTS = {
    "TestLateMessagesStorm": "2B",  # `restart: crashed` restarts nobody here
    "TestFigure7Chaos": "2B",
    "TestCrashStorm": "2C",  # a crash in the background
    "TestSplitVotesChaos": "2C",  # `down`
    "TestFigure8WithOwnEntryChaos": "2C",  # `restart` of a running server
    "TestCrashAfterEachSave": "2C",  # `crash_at_each_operation`
    "TestSnapshotStorm": "2D",
    "TestSwarm3": "2D",  # other seeds take snapshots
}


@pytest.fixture(scope="module")
def candidates() -> list[Test]:
    return find_tests(list(NEEDED_PARTS), suites_dir=suites_dir())


@pytest.mark.parametrize(
    ("names", "last_part"),
    [
        (["2A"], "2A"),
        (["2A", "2B"], "2B"),
        (["TestPersist12C"], "2C"),
        (["2D"], "2D"),
        (["2A", "TestOldVotesChaos"], "2B"),
        (["2B", "TestOldSnapshotStorm"], "2D"),
        (["kv"], ""),
    ],
)
def test_the_last_tested_part_decides(candidates: list[Test], names: list[str], last_part: str) -> None:
    tested = find_tests(names, suites_dir=suites_dir())

    fitting = fitting_chaos_tests(candidates, tested)

    assert {test.id for test in fitting} == {name for name, part in NEEDED_PARTS.items() if part <= last_part}
