"""Which tests an implementation does not get, by its edition or by what it declares."""

import pytest

from raftkit.contract import SAVING, SNAPSHOTS, Edition
from raftkit.course.testers import TESTER_2018
from raftkit.errors import RunFailed
from raftkit.model import Verdict
from raftkit.runner.setup import unsupported_tests
from raftkit.suite import find_tests, suites_dir

BYTES, PERSIST, NO_CRASH, SNAPSHOT = (
    "TestRPCBytes2B",
    "TestPersist12C",
    "TestUnreliableAgree2C",
    "TestSnapshotBasic2D",
)
TESTS = find_tests(["TestBasicAgree2B", BYTES, PERSIST, NO_CRASH, SNAPSHOT], suites_dir=suites_dir())


def is_refused(edition, test):
    try:
        unsupported_tests.refuse_lacking(edition, test)
    except RunFailed as error:
        return error.verdict is Verdict.NOT_APPLICABLE
    return False


@pytest.mark.parametrize(
    ("edition", "skipped", "owner"),
    [
        (Edition(), set(), ""),
        (Edition(has_snapshots=False), {SNAPSHOT}, "edition"),
        (Edition(has_persister=False), {PERSIST, NO_CRASH, SNAPSHOT}, "edition"),
        (Edition(has_lab_demands=False), {BYTES}, "edition"),
        (Edition(tester=TESTER_2018), {BYTES}, "edition"),
        (Edition(has_snapshots=False, hint="it has no Snapshot"), {SNAPSHOT}, "implementation"),
        (Edition(has_snapshots=False, missing=frozenset({SNAPSHOTS})), {SNAPSHOT}, "implementation"),
        (Edition(has_persister=False, missing=frozenset({SAVING})), {PERSIST, SNAPSHOT}, "implementation"),
        (Edition(has_snapshots=False, is_app=True), {SNAPSHOT}, "this app"),
    ],
)
def test_the_plan_and_a_single_run_skip_the_same_tests(edition, skipped, owner):
    kept, line = unsupported_tests.runnable_tests(edition, TESTS)
    assert {test.id for test in TESTS if test not in kept} == skipped
    assert {test.id for test in TESTS if is_refused(edition, test)} == skipped
    assert owner in line
    assert bool(line) is bool(skipped)


def test_an_app_of_two_servers_gets_no_test_of_three():
    edition = Edition(is_app=True, cluster_size=2)
    kept, line = unsupported_tests.runnable_tests(edition, TESTS[:1])
    assert (kept, "exactly 2 servers" in line) == ([], True)
    with pytest.raises(RunFailed, match="this test has 3 servers, but the app always has 2"):
        unsupported_tests.refuse_lacking(edition, TESTS[0])
