"""The tests that ``--profile`` skips."""

from collections.abc import Sequence
from pathlib import Path

from raftkit.course.name_filter import LAB_DEMANDS
from raftkit.model import Profile
from raftkit.suite import Test, find_tests, suites_dir


def is_skipped(profile: Profile, suite: str, test_id: str) -> bool:
    """Whether a profile skips a test. A user's own test may have the same id, as a shrunk one does."""
    if profile is Profile.LAB or test_id not in LAB_DEMANDS:
        return False
    return Path(suite).resolve().parent == suites_dir().resolve()


def tests_in_profile(tests: list[Test], profile: Profile, names: Sequence[str]) -> list[Test]:
    """Leave out the tests that a profile skips, unless one of ``names`` means just that test, as in a repeat line."""
    if profile is Profile.LAB:
        return tests
    named_ids = set()
    for name in names:
        named_tests = find_tests([name], suites_dir=suites_dir())
        if len(named_tests) == 1 and is_skipped(profile, named_tests[0].suite, named_tests[0].id):
            named_ids.add(named_tests[0].id)
    return [test for test in tests if test.id in named_ids or not is_skipped(profile, test.suite, test.id)]
