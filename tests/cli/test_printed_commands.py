"""A printed command leads to the failure that it stands under, and one that cannot work is not printed."""

import re
import shlex
import shutil
import sys
from dataclasses import replace
from pathlib import Path

import pytest
from packages import make_package, needs_go
from raftkit_command import run_raftkit

from raftkit.errors import NoSuchRun
from raftkit.model import TOTAL_LIMIT, Clock, Failure, Result, Verdict
from raftkit.report.failure.advised_commands import advised_commands, with_argument
from raftkit.report.reported_result import ReportedResult
from raftkit.sessions.saved.lookup import all_runs, find_run
from raftkit.support.paths import impls_dir
from raftkit.support.run_names import failure_id

SUITE = """
part: mine
tests:
  TestShort: {servers: 1, steps: [sleep: 1s]}
  TestLong: {servers: 1, steps: [sleep: 3s]}
"""
GO_TESTS = """
func TestShort(t *testing.T) { time.Sleep(time.Second) }
func TestLong(t *testing.T) { time.Sleep(3 * time.Second) }
"""
RUN = "20260301T101500Z-7-4711"


@pytest.fixture
def project(tmp_path, monkeypatch):
    (tmp_path / "my.yaml").write_text(SUITE)
    (tmp_path / "below").mkdir()
    shutil.copy(impls_dir() / "reference/raft.py", tmp_path)
    monkeypatch.chdir(tmp_path)
    return tmp_path


def said(command, code):
    done = run_raftkit(*shlex.split(command), timeout=300)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def printed(output, command):
    return re.findall(rf"raftkit ({command}\b[^`\n]*)", output)[-1]


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["test", "stress -n 1", "stress -n 1 -o hunt"])
@pytest.mark.parametrize(
    ("limit", "kind"), [("--test-limit 2s", "TestLimit"), ("--total-limit 3.5s", TOTAL_LIMIT)]
)
def test_why_and_its_repeat_work_after_another_run_and_in_a_subfolder(
    project, monkeypatch, command, limit, kind
):
    why = printed(said(f"{command} my.yaml {limit} -j 1", 1), "why")
    said("test my.yaml::TestShort", 0)
    monkeypatch.chdir("below")
    explained = said(why, 0)
    assert kind in explained
    assert kind in said(printed(explained, "test"), 1)
    assert said(why, 0) == explained  # although this folder now has runs of its own


@pytest.mark.nightly
def test_a_batch_in_an_output_folder_is_the_last_run_and_is_never_pruned(project, monkeypatch):
    said("stress my.yaml --test-limit 2s -n 1 -j 1 -o hunt", 1)
    assert find_run().path == project / "hunt"
    assert said("runs", 0).splitlines()[1].startswith("hunt * ")
    monkeypatch.chdir("below")
    assert "TestLimit" in said(printed(said("stress --resume -n 2 -j 1", 1), "test"), 1)
    monkeypatch.chdir(project)
    said("runs prune --keep 0", 0)
    assert all_runs() == []
    assert find_run("hunt").report.counts["failed"] == 2


@needs_go
@pytest.mark.nightly
def test_gotest_repeats_a_total_limit_with_all_tests_and_advises_nothing_that_is_not_kept(
    tmp_path, monkeypatch
):
    monkeypatch.chdir(make_package(tmp_path, GO_TESTS, "testing time"))
    Path(".raftkit").touch()  # unlike a read-only folder, this also stops root
    assert TOTAL_LIMIT in said(printed(said("gotest --total-limit 3.5s", 1), "gotest"), 1)
    for runs in (1, 2):
        assert not re.search(
            "raftkit (why|logs|timeline|debug)", said(f"gotest --test-limit 2s -n {runs}", 1)
        )


@pytest.mark.slow
def test_timeline_blames_its_option_only_if_that_was_given(project):
    said("test my.yaml --test-limit 2s --seed 1 -j 1", 1)
    page = Path(".raftkit/runs/last/TestLong-1/report.html")
    page.unlink()
    page.symlink_to("no folder/page.html")  # not even root can write there
    assert "add -o FILE" in said("timeline", 4)
    assert "add -o FILE" not in said(f"timeline -o {page}", 4)


@pytest.mark.parametrize("border", ["none", "repository", "shared folder"])
def test_runs_above_are_seen_only_within_the_project(project, monkeypatch, border):
    (project / ".raftkit/runs" / RUN).mkdir(parents=True)
    if border == "repository":
        (project / "below/.git").mkdir()
    if border == "shared folder":
        project.chmod(0o777)
    monkeypatch.chdir("below")
    assert [run.id for run in all_runs()] == [RUN] * (border == "none")


def test_an_id_opens_exactly_one_failure(project, monkeypatch):
    for case in ("TestLong-7", "TestLong-8"):
        (project / ".raftkit/runs" / RUN / case).mkdir(parents=True)
        assert find_run(failure_id(RUN, case)).case == case
    with pytest.raises(NoSuchRun, match="may have been removed"):
        find_run("k7x2m")
    monkeypatch.setattr("raftkit.sessions.saved.lookup.failure_id", lambda run, case: "k7x2m")
    with pytest.raises(NoSuchRun, match="several failures"):
        find_run("k7x2m")


@pytest.mark.parametrize(
    ("of_result", "of_record", "names"),
    [
        ({}, {}, "why timeline logs debug shrink"),
        ({}, {"argument": None}, ""),
        ({}, {"repeat": "raftkit test T --isolate"}, "why timeline logs shrink"),
        ({}, {"repeat": "raftkit gotest T", "trace": "", "files": (("output", "o.txt"),)}, "why logs debug"),
        ({}, {"implementation": sys.executable}, "why timeline logs shrink"),
        ({"clock": Clock.REAL}, {}, "why timeline logs"),
        ({"failure": Failure(kind=TOTAL_LIMIT, summary="")}, {"trace": ""}, "why"),
    ],
)
def test_only_commands_that_can_work_are_advised(of_result, of_record, names):
    result = Result(id="T", part="2A", title="", seed=1, verdict=Verdict.FAILED, **of_result)
    record = ReportedResult(result=result, repeat="raftkit test T", trace="trace.jsonl", argument="k7x2m")
    assert advised_commands(replace(record, **of_record)) == {
        name: f"raftkit {name} k7x2m" for name in names.split()
    }


def test_a_command_within_advice_names_its_failure_or_is_left_out():
    advice = "find the loop; `raftkit logs` shows the replies"
    assert with_argument(advice, "k7x2m") == "find the loop; `raftkit logs k7x2m` shows the replies"
    assert with_argument(advice, None) == "find the loop"
