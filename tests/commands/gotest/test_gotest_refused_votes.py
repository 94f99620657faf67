"""With many seeds, gotest also runs raftkit's scenario of refused votes."""

import json
import shutil
from contextlib import closing

import pytest
from packages import LAB, needs_go
from raftkit_command import run_raftkit

from raftkit.model import USUAL_MODE, Limits
from raftkit.runner.child.client import never_cancel
from raftkit.runner.gotest.build import Package
from raftkit.sessions.batch.plan.extra_runs import RefusedVotesRun
from raftkit.sessions.gotest.extra_run_worker import SuiteRuns

pytestmark = [needs_go, pytest.mark.slow]
HUNT = ["gotest", "TestInitialElection2A", "-n", "10", "--seed", "1", "-j", "1", "--calm"]
NEW_TERM = "\t\trf.votedFor = -1\n"


@pytest.fixture(scope="module")
def restless_raft(tmp_path_factory):
    """Each new term restarts its election timer, also if it refuses the vote."""
    raft = shutil.copytree(LAB, tmp_path_factory.mktemp("restless") / "lab") / "src/raft"
    source = (raft / "raft.go").read_text()
    assert source.count(NEW_TERM) == 1
    (raft / "raft.go").write_text(source.replace(NEW_TERM, f"{NEW_TERM}\t\trf.postponeElection()\n"))
    return raft


def check_of(root, seed=1):
    package = Package(root / "raft", root, "6.824/raft")
    with closing(SuiteRuns(package, never_cancel)) as runs:
        return runs.check_refused_votes(RefusedVotesRun(seed), Limits(), USUAL_MODE)


def test_a_timer_that_a_refused_vote_restarts_gets_a_remark(restless_raft):
    done = run_raftkit(*HUNT, "--json", "report.json", cwd=restless_raft, timeout=600)
    (warning,) = json.loads((restless_raft / "report.json").read_text())["remarks"]
    assert "TestRefusedVotesChaos --impl " in warning["observed"]

    assert done.returncode == 0, done.stdout
    assert "a candidate that could not win" in " ".join(done.stdout.split())


@pytest.mark.nightly
def test_with_fail_on_remarks_it_is_a_finding_that_repeats(restless_raft):
    done = run_raftkit(*HUNT, "--fail-on-warnings", "--json", "report.json", cwd=restless_raft, timeout=600)
    report = json.loads((restless_raft / "report.json").read_text())

    assert done.returncode == 1, done.stdout
    assert [finding["test"] for finding in report["findings"]] == ["TestRefusedVotesChaos"]
    assert report["checked"]["with_refused_votes"] == 1
    assert run_raftkit("gotest", "--last-failed", cwd=restless_raft, timeout=600).returncode == 1


def test_a_correct_lab_gets_no_remark():
    check = check_of(LAB / "src")

    assert (check.warning, check.broke, check.blind_spot) == (None, None, "")


def test_a_lab_that_raftkit_cannot_run_is_told_so(tmp_path):
    check = check_of(tmp_path)

    assert (check.warning, check.broke) == (None, None)
    assert "cannot run this Raft" in check.blind_spot
