"""The suite ``saves``, and the repeats that tell whether a failure needs its crashes."""

import shutil
from contextlib import closing
from dataclasses import replace
from unittest.mock import Mock

import pytest

from raftkit.cluster import ClusterOptions
from raftkit.cluster.faults._each_operation import LateSnapshot
from raftkit.course.editions import EDITIONS
from raftkit.model import USUAL_MODE, Failure, Limits, Result, Verdict
from raftkit.model.evidence import Evidence, SaveCrash
from raftkit.report.checks.check_summary import CheckExtent
from raftkit.runner import RunRequest
from raftkit.runner.child.client import never_cancel
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.gotest.build import Package
from raftkit.runner.request import FewerCrashes
from raftkit.runner.setup.unsupported_tests import runnable_tests as fitting_tests
from raftkit.runner.side_runs.fewer_crashes import SEVERAL, with_crash
from raftkit.sessions.batch.plan.crash_tests import WITH_SNAPSHOTS, WITHOUT_SNAPSHOTS
from raftkit.sessions.batch.plan.extra_runs import CrashRun
from raftkit.sessions.gotest.extra_run_worker import SuiteRuns
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.trace import RpcDuplicated, read_trace

REQUEST = RunRequest(
    suite=str(suites_dir() / "saves.yaml"), test=WITH_SNAPSHOTS, implementation="", seed=1, limits=Limits()
)
TAKES_AN_OLD_SNAPSHOT_AFTER_A_RESTART = """
    has_heard = False

    def append_entries(self, args):
        self.has_heard = True
        return super().append_entries(args)

    def install_snapshot(self, args):
        assert self.has_heard or args.term < self.current_term or args.last_included_index >= self.log.base_index
        return super().install_snapshot(args)
"""
SOON_REPLACES_A_SAVE_THAT_IT_CANNOT_READ = """
    def _install(self, index, term, data):
        self._persister.save_raft_state(b"unfinished")
        super()._install(index, term, data)
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "site"),
    [
        (TAKES_AN_OLD_SNAPSHOT_AFTER_A_RESTART, "reference.py:"),
        (SOON_REPLACES_A_SAVE_THAT_IT_CANNOT_READ, "mine.py:5/"),
    ],
    ids=["old snapshot", "unreadable save"],
)
def test_a_mistake_shows_only_with_the_crashes(tmp_path, code, site):
    (tmp_path / "reference.py").write_text((impls_dir() / "reference/raft.py").read_text())
    (tmp_path / "mine.py").write_text(f"from reference import Raft as Base\n\nclass Raft(Base):{code}")
    request = replace(REQUEST, implementation=str(tmp_path / "mine.py"))
    result = run_and_explain(replace(request, trace_file=str(tmp_path / "trace.jsonl")))
    assert not any(type(event) is RpcDuplicated for event in read_trace(result.trace_file))
    assert result.verdict is Verdict.CRASHED
    assert result.failure.evidence.crashes[-1].site.startswith(site)
    assert not run_and_explain(request.varied(FewerCrashes(()))).verdict.is_failure


@pytest.mark.parametrize(
    ("fails", "crash"),
    [
        (lambda seed, sites: sites is None or "a.go:1" in sites, "S1 crashed after the save at a.go:1"),
        (lambda seed, sites: sites is None, SEVERAL),
        (lambda seed, sites: True, ""),
        (lambda seed, sites: seed == 1 and sites != (), ""),
    ],
    ids=["one save", "several", "also without crashes", "by chance"],
)
def test_a_crash_is_named_only_if_repeats_need_it(fails, crash):
    crashes = SaveCrash(1, 0, "a.go:1", False), SaveCrash(2, 1, "a.go:2", False)
    passed = Result(id="", part="", title="", verdict=Verdict.PASSED, seed=1)
    failure = Failure(kind="Panic", summary="", evidence=Evidence(crashes=crashes))
    failed = replace(passed, verdict=Verdict.CRASHED, failure=failure)

    def run(request):
        return failed if fails(request.seed, request.change and request.change.sites) else passed

    found = with_crash(REQUEST, failed, run)
    assert found.failure.crash.endswith(crash) if crash else not found.failure.crash


def test_an_edition_without_an_atomic_save_is_not_asked_for_one():
    tests = find_tests(["saves"], suites_dir=suites_dir())
    assert [test.id for test in fitting_tests(EDITIONS[2017], tests)[0]] == [WITHOUT_SNAPSHOTS]
    assert fitting_tests(EDITIONS[2022], tests)[0] == tests


@pytest.mark.slow
def test_a_hunt_says_if_it_cannot_run_the_raft(tmp_path):
    with closing(SuiteRuns(Package(tmp_path, tmp_path, "lab"), never_cancel)) as crashes:
        check = next(crashes.check(CrashRun(1, takes_snapshots=False), Limits(), USUAL_MODE))
    assert check.broke is None
    assert "cannot run this Raft" in CheckExtent(why_no_crashes=check.blind_spot).lines()[-1]


@pytest.mark.parametrize(
    ("is_app", "shown", "is_held"), [(False, {}, True), (True, {}, False), (False, {"stamp": [0, 1]}, False)]
)
def test_no_request_is_held_whose_transport_may_keep_the_order(is_app, shown, is_held):
    cluster = Mock(now_ns=0, options=ClusterOptions(is_app=is_app))
    assert LateSnapshot(cluster).holds(Mock(title="InstallSnapshot", shown=shown)) is is_held


def test_a_users_folder_of_the_same_name_goes_first(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "saves").mkdir()
    shutil.copy(suites_dir() / "2A.yaml", "saves")
    assert {test.part for test in find_tests(["saves"], suites_dir=suites_dir())} == {"2A"}
