"""The tests that follow the default ones when the user names none: chaos tests, and those of optional parts."""

from raftkit.commands.fitting_chaos_tests import fitting_chaos_tests
from raftkit.model import RunMode
from raftkit.suite import PARTS, Test


def following_tests(candidates: list[Test], default_tests: list[Test]) -> list[Test]:
    """Return the candidates that fit the default tests. A project's settings may have some of them already."""
    known = {(test.suite, test.id) for test in default_tests}
    new_tests = [test for test in candidates if (test.suite, test.id) not in known]
    return fitting_chaos_tests(new_tests, default_tests)


def tests_beyond_the_lab(implementation: str, mode: RunMode, default_tests: list[Test]) -> list[Test]:
    """Return the tests of what the implementation offers beyond the lab, such as reads or files of its own."""
    if not any(test.part in PARTS for test in default_tests):
        return []  # none would fit, and asking the implementation takes a run
    from raftkit.runs.batch.plan.offered_parts import (  # slow to import
        offered_parts,
        tests_of_files,
        tests_of_parts,
    )

    candidates = tests_of_parts(offered_parts(implementation, mode)) + tests_of_files(implementation)
    return following_tests(candidates, default_tests)
