"""A hunt checks some of the runs that pass, and reports what it finds without failing a run."""

import json
import shlex
import shutil
from contextlib import closing
from dataclasses import replace
from types import SimpleNamespace

import pytest
from packages import LAB, needs_go
from raftkit_command import run_raftkit

from raftkit.model import INVARIANT_VIOLATION, Failure, Result, Verdict
from raftkit.model.evidence import Evidence
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_summary import ReportedFinding
from raftkit.report.checks.finding_text import finding_reason
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.single_run import GoTestRun
from raftkit.runner.gotest.verdict import Ending
from raftkit.sessions.batch.plan.spec import load_spec
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_page import LivePage
from raftkit.sessions.batch.views.reporters import PageReporter
from raftkit.sessions.gotest.extra_run_worker import finding_beside_steps
from raftkit.sessions.saved.text import failure_in

HUNT = ("TestUnreliableAgree2C", "--seed", "1", "-n", "10")
FIRST_CHECKED = 4
"""The seed of its first checked run, which has slow places."""


def in_go(test):
    return needs_go(pytest.mark.slow(test))


@pytest.mark.parametrize(
    ("kind", "summary", "reason"),
    [
        ("TestLimitExceeded", "the test took longer than 120 s", "an extra run got stuck"),
        (INVARIANT_VIOLATION, "server 1 forgot its vote", "S1 forgot its vote"),
        ("TestFailed", "term 3 has two leaders", "an extra run failed: term 3 has two leaders"),
    ],
)
def test_a_stuck_run_with_slow_places_is_not_called_late(kind, summary, reason):
    failure = Failure(kind=kind, summary=summary)
    result = Result(id="TestA", part="2A", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    finding = ReportedFinding(
        ReportedResult(result=result, repeat=""), "", Harshness.INJECTED_PAUSES, count=1
    )
    assert finding_reason(finding) == reason


STEP = Failure(
    kind=INVARIANT_VIOLATION, summary="", variant="entry_deleted", evidence=Evidence(rule_broken_ns=1)
)


@pytest.mark.parametrize(
    ("failure", "steps", "is_finding"),
    [
        (Failure(kind="TestFailed", summary=""), (), True),
        (Failure(kind="TestFailed", summary=""), (STEP,), False),
        (Failure(kind="VotedTwice", summary="", evidence=Evidence(rule_broken_ns=2)), (STEP,), True),
        (STEP, (STEP,), False),
        (Failure(kind="TestFailed", summary="apply error"), (STEP,), True),
        (Failure(kind="TestFailed", summary="apply error"), (replace(STEP, witness="a clone"),), False),
    ],
)
def test_the_harm_of_a_violation_is_no_second_finding(failure, steps, is_finding):
    run = GoTestRun(
        ended=SimpleNamespace(lab_ns=3),
        output=None,
        ending=Ending(Verdict.FAILED, failure),
        histories={},
        program=None,
        check=RuleCheck(violations=steps),
    )
    assert bool(finding_beside_steps(run)) is is_finding


def changed_lab(folder, name, old, new):
    file = shutil.copytree(LAB, folder / "lab") / "src/raft" / name
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))
    return folder / "lab"


def gotest(folder, *arguments, jobs=1):
    done = run_raftkit(
        "gotest", *arguments, "-j", str(jobs), "--json", "report.json", cwd=folder, timeout=600
    )
    assert (folder / "report.json").is_file(), done.stdout + done.stderr
    return done, json.loads((folder / "report.json").read_text())


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """Its leader commits with two of five servers. While all are connected, no tester sees that."""
    return changed_lab(
        tmp_path_factory.mktemp("hunt"), "replication.go", "rf.isMajority(count)", "count >= 2"
    )


@pytest.fixture(scope="module")
def hunt(lab):
    return gotest(lab, *HUNT, "-o", "hunt")


@pytest.mark.nightly
@in_go
def test_a_finding_has_its_line_and_fails_the_command_but_no_run(hunt):
    done, report = hunt
    (finding,) = report["findings"]
    assert (
        done.returncode,
        report["counts"]["passed"],
    ) == (1, 10)
    assert (finding["failure"]["kind"], finding["seed"]) == ("CommittedWithoutMajority", FIRST_CHECKED)
    last_screen = " ".join(" ".join(done.stdout.splitlines()[-23:]).split())
    line, runs = finding["failure"]["code"]["line"], finding["among"]
    assert (
        f"(replication.go:{line}). This happened in {finding['count']} of {runs} extra runs that raftkit added."
        in last_screen
    )


@pytest.mark.nightly
@in_go
def test_a_finding_opens_like_a_failure_and_a_fix_ends_it(lab, hunt):
    def said(*words):
        return run_raftkit(*words, cwd=lab, timeout=600).stdout

    assert "CommittedWithoutMajority" in said("why", "hunt")
    assert "report.html" in said("timeline", "hunt")
    assert "\nREPEATED" in said("replay", "hunt")
    assert f"passes with seed {FIRST_CHECKED}" in said("replay", "hunt", "--impl", str(LAB))
    done, report = gotest(lab, *shlex.split(hunt[1]["findings"][0]["repeat"])[2:])
    assert (done.returncode, report["tests"][0]["failure"]["kind"]) == (1, "CommittedWithoutMajority")


@in_go
def test_runs_shows_a_finding(lab, hunt):
    (finding,) = hunt[1]["findings"]
    listed = run_raftkit("runs", cwd=lab).stdout.splitlines()
    (row,) = (line for line in listed if line.startswith("hunt "))
    assert "FAIL" in row
    assert row.endswith(f"(replication.go:{finding['failure']['code']['line']})")
    shown = run_raftkit("runs", "show", "hunt", cwd=lab).stdout
    assert (
        f"seed {FIRST_CHECKED} with injected pauses  in {finding['count']} of {finding['among']} extra runs that raftkit added"
        in shown
    )
    assert finding["repeat"] in shown


@in_go
def test_the_page_shows_a_finding(lab, hunt, monkeypatch, tmp_path):
    (finding,) = hunt[1]["findings"]
    folder, states = shutil.copytree(lab / "hunt", tmp_path / "hunt"), []
    monkeypatch.setattr(LivePage, "show", lambda _, state: states.append(state))
    progress = RunProgress(folder, load_spec(folder), 1)
    progress.resume()
    for run in progress.findings.first_runs:
        progress.findings.note_repeat(run, failure_in(folder / run.entry.folder))
    with closing(PageReporter()) as reporter:
        reporter.finish(progress)
    (state,) = states
    (shown,) = state.findings
    assert (state.failed, state.problems, state.checked) == (0, [], hunt[1]["checked"]["runs"])
    assert (shown.title, shown.count) == (f"safety violation: {finding['summary']}", finding["count"])
    assert shown.folder == folder / finding["folder"]


@pytest.mark.nightly
@in_go
def test_neither_jobs_nor_a_break_change_the_findings(lab, hunt):
    stopped, first = gotest(lab, *HUNT, "-x", "-o", "parts", "--junit", "junit.xml")
    assert (stopped.returncode, first["counts"]["failed"], first["not_run"] > 0) == (1, 0, True)
    assert "<failure" in (lab / "junit.xml").read_text()
    done, report = gotest(lab, "--resume", "parts", jobs=3)
    assert (done.returncode, report["checked"], report["findings"]) == (
        1,
        hunt[1]["checked"],
        hunt[1]["findings"],
    )


@in_go
def test_the_labs_checks_alone_give_the_same_runs(lab, hunt):
    done, report = gotest(lab, *HUNT, "--oracles", "lab")
    assert (done.returncode, report["checked"]["runs"], report["findings"]) == (0, 0, [])
    assert [each["lab_seconds"] for each in report["tests"]] == [
        each["lab_seconds"] for each in hunt[1]["tests"]
    ]


@pytest.mark.nightly
@in_go
def test_a_clean_hunt_says_how_many_runs_were_checked(tmp_path):
    done, report = gotest(tmp_path, *HUNT, "--impl", str(LAB))
    checked = report["checked"]
    assert (report["findings"], checked["in_part"]) == ([], 0)
    assert checked["runs"] > checked["with_slow_places"] >= 5
    rules = checked["rules"]
    assert (
        f"no findings; checked {rules} of {rules} state invariants in {checked['with_fields']} of the runs"
        in done.stdout
    )
    shown = run_raftkit("runs", "show", cwd=tmp_path).stdout
    assert f"and the messages of {checked['runs'] - checked['with_fields']} more" in shown


@in_go
def test_a_single_checked_run_says_so_too(tmp_path):
    done, report = gotest(tmp_path, HUNT[0], "--oracles", "all", "--impl", str(LAB))
    assert (report["checked"]["with_fields"], "state invariants in 1 of the runs" in done.stdout) == (1, True)


def test_rules_cannot_be_checked_in_real_time(tmp_path):
    done = run_raftkit("gotest", "--oracles", "all", "--real", cwd=tmp_path)
    assert (done.returncode, "--oracles" in done.stderr) == (4, True)


PATIENT = """package raft

import ("testing"; "time")

func TestPatient2B(t *testing.T) {
	cfg := makeConfig(t, "all apply what they have committed", 3)
	defer cfg.cleanup()
	time.Sleep(2 * time.Second)
	for i := 0; i < 9; i++ {
		cfg.server(i).Start(i)
		time.Sleep(50 * time.Millisecond)
	}
	time.Sleep(30 * time.Second)
	for i, rf := range cfg.servers {
		if len(cfg.services[i].commands) <= rf.commitIndex {
			t.Fatal("one is behind")
		}
	}
}
"""


@pytest.mark.nightly
@in_go
def test_a_lost_wake_up_is_not_excused_although_the_pauses_go_on(tmp_path):
    waits = "for rf.installed == nil && rf.lastApplied >= rf.commitIndex &&"
    folder = changed_lab(tmp_path, "raft.go", waits, "if rf.installed == nil &&")
    (folder / "src/raft/patient_test.go").write_text(PATIENT)
    done, report = gotest(folder, "TestPatient2B", "--harsh", "--seed", "1", "-n", "4")
    assert done.returncode == 1
    assert any(each["verdict"] == "failed" and each.get("slow_seconds") for each in report["tests"])


@in_go
def test_a_checked_run_has_the_labs_own_folders(tmp_path):
    lab = changed_lab(tmp_path, "replication.go", "rf.isMajority(count)", "count >= 2")
    (lab / "src/raft/logs").mkdir()
    opens_log = 'if _, err := os.Create("logs/raft.log"); err != nil { panic(err) }'
    (lab / "src/raft/debug.go").write_text(f'package raft\nimport "os"\nfunc init() {{ {opens_log} }}\n')
    done, report = gotest(lab, "TestUnreliableAgree2C", "--seed", "1", "--oracles", "all")
    assert (done.returncode, report["tests"][0]["failure"]["kind"]) == (1, "CommittedWithoutMajority")
