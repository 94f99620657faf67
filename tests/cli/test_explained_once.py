"""``raftkit test`` shows a failure before it explains it, and looks for the line of each defect once."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.commands.test import instrumented_reruns
from raftkit.commands.test.instrumented_reruns import FailedTest, rerun_failures
from raftkit.model import Code, Failure, Result, Verdict
from raftkit.runner.explaining.rerun_limits import LONG_RERUN_SECONDS, RERUN_SECONDS
from raftkit.support.paths import impls_dir

TESTS = ("TestInitialElection2A", "TestReElection2A", "TestManyElections2A", "TestFailNoAgree2B")
RED = ("test", *TESTS, "--impl", str(impls_dir() / "mutants" / "votes_twice.py"), "--seed", "1")


def with_line(report: str) -> list[str]:
    tests = json.loads(Path(report).read_text())["tests"]
    return [test["id"] for test in tests if test.get("failure", {}).get("code")]


def without_names_and_times(screen: str) -> str:
    return re.sub(r"(why|timeline|debug) \w{5}|\s+[\d.]+(?=.*(FAIL|PASS|CPU))", "", screen)


@pytest.mark.nightly
def test_one_failure_is_watched_with_any_number_of_jobs_and_why_watches_another(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    screens = []
    for jobs in ("1", "2"):
        screens.append(without_names_and_times(run_raftkit(*RED, "-j", jobs).stdout))
        assert with_line(".raftkit/runs/last/run.json") == ["TestReElection2A"]
    assert screens[0] == screens[1]
    assert re.findall(r"FAILED --.* (\w+)", screens[0]) == list(TESTS[1:])
    (defect,) = json.loads(Path(".raftkit/runs/last/run.json").read_text())["defects"]
    assert [[each["id"] for each in defect[name]] for name in ("tests", "likely")] == [
        [TESTS[1]],
        list(TESTS[2:]),
    ]
    assert [path.parent.name for path in Path(".raftkit/runs/last").glob("*/report.html")] == [
        f"{TESTS[1]}-1"
    ]
    assert "in request_vote" in run_raftkit("why", "TestManyElections2A").stdout


@pytest.mark.nightly
def test_a_report_for_a_program_has_the_line_of_every_failure(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    run_raftkit(*RED, "-j", "1", "--json", "r.json")
    assert with_line("r.json") == list(TESTS[1:])


SLOW_EXPLANATION = """
def explain():
    deadline = time.monotonic() + 30
    while not os.path.exists("seen") and time.monotonic() < deadline:
        time.sleep(0.05)
    open("explained", "w").close()
"""


@pytest.mark.nightly
@pytest.mark.parametrize("jobs", ["1", "2"])
def test_the_line_of_a_failure_does_not_wait_for_its_explanation(lab, jobs):
    raft = (
        lab("return dict(verdict=Verdict.FAILED, failure=Failure(kind='NoLeader', summary='no'))") / "raft.py"
    )
    raft.write_text(raft.read_text() + SLOW_EXPLANATION)
    command = [sys.executable, "-m", "raftkit", "test", "2A.yaml", "--impl", "raft.py", "-j", jobs]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        next(line for line in process.stdout if "FAILED" in line)
        was_explained = Path("explained").exists()
        Path("seen").touch()
        process.communicate()
    assert (was_explained, process.returncode) == (False, 1)


@pytest.fixture
def watched(monkeypatch):
    """Watches failures, given as kinds and seconds, with a child that finds a line in all but the kind ``Hidden``."""
    asked = []

    class Child:
        def __init__(self, should_stop):
            pass

        def rerun_instrumented(self, request, result, seconds):
            asked.append((result.seed, seconds))
            code = None if result.failure.kind == "Hidden" else Code(file="raft.py", line=1, function="f")
            return failed(result.seed, result.failure.kind, result.cpu_seconds, code)

        def close(self):
            pass

    def failed(seed, kind, seconds, code=None):
        kind, _, variant = kind.partition("/")
        failure = Failure(kind=kind, summary="x", variant=variant, code=code)
        return Result(
            id="T",
            part="2C",
            title="",
            verdict=Verdict.FAILED,
            seed=seed,
            cpu_seconds=seconds,
            failure=failure,
        )

    def watch(*failures):
        runs = [
            FailedTest(seed, None, failed(seed, *each), was_instrumented=False)
            for seed, each in enumerate(failures)
        ]
        rerun_failures(runs, 1, lambda run: None)
        return asked, [run.like and run.like.position for run in runs]

    monkeypatch.setattr(instrumented_reruns, "RunnerClient", Child)
    monkeypatch.setattr(instrumented_reruns, "can_be_instrumented", lambda request, result: True)
    monkeypatch.setattr(instrumented_reruns.LocalPool, "fork_children", lambda pool: None)
    return watch


def test_a_short_failure_is_watched_in_the_place_of_a_long_one(watched):
    assert watched(("Known", 5), ("Known", 0.1), ("Known", 0.1)) == ([(1, RERUN_SECONDS)], [1, None, 1])


def test_only_the_first_long_failure_of_a_new_kind_gets_more_time(watched):
    asked, _ = watched(("Known", 0.1), ("New", 60), ("Known", 5), ("New", 5), ("Other", 5))
    assert asked == [(0, RERUN_SECONDS), (3, LONG_RERUN_SECONDS)]


def test_a_long_failure_with_a_symptom_of_its_own_gets_more_time(watched):
    asked, _ = watched(("Known/gap", 5), ("Known/again", 0.1))
    assert asked == [(1, RERUN_SECONDS), (0, LONG_RERUN_SECONDS)]


def test_a_flood_does_not_get_more_time(watched):
    assert watched(("RpcFlood", 5)) == ([], [None])


def test_a_failure_without_a_line_leaves_the_try_to_the_next(watched):
    asked, _ = watched(("Hidden", 0.1), ("Hidden", 0.1))
    assert [seed for seed, _ in asked] == [0, 1]
