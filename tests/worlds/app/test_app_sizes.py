"""An app with a fixed number of servers gets the tests that a suite lists under ``other_sizes``."""

import pytest
from app_runs import changed_example, run_in_suite

from raftkit.commands.shrink.suite_tree import isolate_test
from raftkit.contract import Edition
from raftkit.errors import SuiteError
from raftkit.model import Verdict
from raftkit.runner.setup.unsupported_tests import lacking
from raftkit.suite import find_tests, load_suite, suites_dir

TESTS = find_tests(["2A", "2B", "2C"], suites_dir=suites_dir())
ELECTIONS = suites_dir() / "2A.yaml"


def test_five_servers_miss_only_the_tests_about_another_number():
    edition = Edition(is_app=True, cluster_size=5)
    assert [test.id for test in TESTS if lacking(edition, test)] == ["TestManyElections2A", "TestCount2B"]


@pytest.mark.slow
@pytest.mark.parametrize("size", [4, 5])
@pytest.mark.parametrize(
    "test", [test for test in TESTS if test.other_steps not in ((), test.steps)], ids=lambda test: test.id
)
def test_a_sound_app_passes_the_steps_for_other_sizes(child, tmp_path, test, size):
    changed_example(tmp_path, "with_grpc", {}, f"cluster_size = {size}")
    result = run_in_suite(child, tmp_path, suites_dir() / f"{test.part}.yaml", test.id)
    assert (result.failure, result.servers) == (None, size)


@pytest.mark.slow
def test_five_servers_must_replace_their_leader(child, tmp_path):
    never_stands_again = {"previous = request.prev": "self.deadline = 1e18; previous = request.prev"}
    changed_example(tmp_path, "with_grpc", never_stands_again, "cluster_size = 5")
    assert run_in_suite(child, tmp_path, ELECTIONS, "TestReElection2A").failure.kind == "NoLeader"


@pytest.mark.parametrize("size", [3, 4, 5, 6, 7])
def test_each_size_gets_a_bare_majority_and_a_lossy_network(size):
    edition = Edition(is_app=True, cluster_size=size)
    assert {"TestFailAgree2B", "TestUnreliableAgree2C"} <= {
        test.id for test in TESTS if not lacking(edition, test)
    }


@pytest.mark.slow
@pytest.mark.parametrize("size", [5, pytest.param(7, marks=pytest.mark.nightly)])
def test_a_leader_must_count_its_own_copy(child, tmp_path, size):
    only_followers = {"[len(self.log) - 1, *self.match_index.values()]": "self.match_index.values()"}
    changed_example(tmp_path, "with_grpc", only_followers, f"cluster_size = {size}")
    result = run_in_suite(child, tmp_path, suites_dir() / "2B.yaml", "TestFailAgree2B")
    assert (result.failure.kind, result.servers) == ("AgreementFailed", size)


def run_on_a_lossy_network(child, folder, size, changes):
    changed_example(folder, "with_grpc", changes, f"cluster_size = {size}")
    return run_in_suite(child, folder, suites_dir() / "2C.yaml", "TestUnreliableAgree2C")


@pytest.mark.nightly
@pytest.mark.parametrize("size", [3, 4, 7])
def test_a_sound_app_of_each_size_passes_on_a_lossy_network(child, tmp_path, size):
    result = run_on_a_lossy_network(child, tmp_path, size, {})
    assert (result.verdict, result.servers) == (Verdict.PASSED, size)


@pytest.mark.slow
def test_three_servers_must_not_cut_their_logs_for_a_late_request(child, tmp_path):
    always_cuts = {'index < len(self.log) and self.log[index]["term"] != entry.term': "True"}
    result = run_on_a_lossy_network(child, tmp_path, 3, always_cuts)
    assert (result.failure.kind, result.servers) == ("AcknowledgedEntryLost", 3)


@pytest.mark.parametrize("size", [3, 5])
def test_shrinking_begins_with_the_steps_that_ran(size):
    suite = isolate_test(find_tests(["TestReElection2A"], suites_dir=suites_dir())[0].with_servers(size))
    test = suite["tests"]["TestReElection2A"]
    assert "other_sizes" not in suite
    assert (test["servers"], "majority" in str(test["steps"])) == (str(size), size == 5)


@pytest.mark.parametrize(
    ("more", "sizes", "message"),
    [
        ("", "TestB: {servers: [5]}", "TestB"),
        ("", "TestA: {servers: 5}", "a list of numbers"),
        ("", "TestA: {servers: [0]}", "0 servers"),
        ("", "TestA: {servers: [5], steps: [connect: nobody]}", "nobody"),
        ("voters: [0],", "TestA: {servers: [5]}", "cannot have other sizes"),
    ],
)
def test_a_wrong_entry_is_refused(more, sizes, message):
    text = f"part: a\ntests: {{TestA: {{servers: 3, {more} steps: [sleep: 1s]}}}}\nother_sizes: {{{sizes}}}"
    with pytest.raises(SuiteError, match=message):
        load_suite("a.yaml", text=text.encode())
