"""Which failure of a batch is explained while its runs go on."""

from contextlib import closing
from itertools import permutations
from types import SimpleNamespace

import pytest
from msgspec import structs
from stress_fakes import asked, entry

from raftkit.model import Verdict
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.background_search import FailureSearch
from raftkit.sessions.batch.plan.second_runs import FailureToExplain
from raftkit.sessions.batch.tally.progress import RunProgress


class NotingSearch(FailureSearch):
    def __init__(self, progress):
        super().__init__(progress, lambda _: SimpleNamespace(close=list))
        self.begun = []

    def _cost_of(self, entry):
        return FailureToExplain(run=entry, symptom=None, seconds=0.0)

    def _begin(self, entry):
        self.begun.append((entry.test, entry.seed))

    def _search(self, worker, entry):
        raise AssertionError("no search is made")

    _take = _search


def failure(seed, test="Test0"):
    return entry(seed, Verdict.FAILED, test, folder=f"{test}-{seed}")


def explained(folder, spec, runs):
    """End these runs one after the other, and return those whose search has begun."""
    progress = RunProgress(folder, spec, jobs=2)
    with closing(NotingSearch(progress)) as search:
        for run in runs:
            (folder / run.folder).mkdir(exist_ok=True)
            progress.add(run)
            search.add(run)
            search.show(progress)
    return search.begun


def test_the_choice_does_not_depend_on_the_order_in_which_runs_end(tmp_path):
    for runs in permutations([entry(100), failure(101), failure(102), failure(103)]):
        assert explained(tmp_path, asked(tests=1), runs) == [("Test0", 101)]


def test_a_failure_waits_only_for_the_runs_that_began_before_it(tmp_path):
    assert explained(tmp_path, asked(tests=2), [failure(100, "Test1")]) == []
    assert explained(tmp_path, asked(tests=2), [failure(100, "Test0")]) == [("Test0", 100)]


@pytest.mark.parametrize(("in_turn", "begun"), [(True, [("Test0", 101)]), (False, [])])
def test_tests_that_run_in_turn_do_not_wait_for_a_later_test(tmp_path, in_turn, begun):
    spec = asked(tests=2, in_turn=in_turn)
    assert explained(tmp_path, spec, [entry(100), failure(101)]) == begun


def test_the_explained_failure_keeps_its_folder_whatever_the_tests_are_called(tmp_path):
    spec = asked(tests=4)
    spec = structs.replace(spec, tests=spec.tests[::-1])
    runs = [failure(100, test.name) for test in spec.tests]
    assert explained(tmp_path, spec, runs) == [("Test3", 100)]
    assert [run.test for run in runs if not (tmp_path / run.folder).is_dir()] == ["Test0"]


def test_kinds_that_are_equally_frequent_are_listed_whichever_ends_first(tmp_path):
    other = FailureSignature(kind="Other", summary="no", shape="no")
    for runs in permutations([entry(100, Verdict.FAILED, broke=other), entry(101, Verdict.FAILED)]):
        progress = RunProgress(tmp_path, asked(tests=1), jobs=2)
        for run in runs:
            progress.add(run)
        assert [group.broke.kind for group in progress.tally.groups] == ["Other", "Broken"]
