"""Many runs of a key/value lab's own tests: groups of failures, their folders, and the commands that take these."""

import json
import shutil
import subprocess
from pathlib import Path
from typing import Any

import pytest
from packages import gotest, needs_go, results
from raftkit_command import run_raftkit

pytestmark = [pytest.mark.slow, needs_go]

OLD_LAB, NEW_LAB = (Path(__file__).with_name(name) for name in ("kv_lab", "process_lab"))
UNRELIABLE = ("kvraft", "-k", "Unreliable", "--seed", "1", "-j", "2")


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """One copy for all tests, so that Go's cache serves them."""
    return Path(shutil.copytree(OLD_LAB, tmp_path_factory.mktemp("course") / "lab"))


def report(folder: Path, *arguments: str) -> tuple[subprocess.CompletedProcess[str], dict[str, Any]]:
    done = gotest(folder, *arguments, "--json", "report.json")
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return done, json.loads((folder / "report.json").read_text())


def test_in_the_root_a_part_is_rafts_and_in_a_lab_its_own(lab: Path) -> None:
    in_root = gotest(lab, "3A")
    assert "Test (2A): TestInitialElection2A ..." in in_root.stdout
    assert "the other labs are kvraft: raftkit gotest kvraft" in in_root.stdout
    in_lab = gotest(lab / "src/kvraft", "3A")
    assert in_lab.returncode == 0, in_lab.stdout
    assert "Test (3A): unreliable net, many clients ..." in in_lab.stdout
    assert "other labs" not in in_lab.stdout


def test_in_the_root_a_part_is_of_a_service_that_uses_its_raft(tmp_path: Path) -> None:
    source = shutil.copytree(OLD_LAB / "src", tmp_path / "src")
    (source / "kvraft/submit.go").write_text(
        "package kvraft\n\nfunc submit(rf interface{ Start(int) }) { rf.Start(1) }\n"
    )
    assert "Test (3A): unreliable net, many clients ..." in gotest(source, "3A").stdout


@pytest.mark.nightly
def test_failures_at_one_place_are_a_group_whose_folders_every_command_takes(
    lab: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("KV_BUG", "twice")
    done, found = report(lab, *UNRELIABLE, "-n", "8")
    (group,) = found["groups"]
    assert (done.returncode, group["kind"], group["place"]) == (1, "TestFailed", "config.go:27")
    assert 3 < group["count"] == found["failed"] < len(found["tests"]) == 16
    folders = sorted(path for path in Path(found["folder"]).iterdir() if path.is_dir())
    assert [folder.name for folder in folders] == sorted(group["folders"])
    assert len(folders) == 3
    folder = str(folders[0])
    assert {file.name for file in folders[0].iterdir()} == {
        "history.html",
        "output.txt",
        "repeat.sh",
        "result.json",
    }

    def said(*arguments: str) -> tuple[int, str]:
        done = run_raftkit(*arguments, cwd=lab, timeout=300)
        return done.returncode, done.stdout + done.stderr

    assert "info: wrote history visualization to history.html\n" in said("logs", folder)[1]
    assert f"{folders[0].name}/history.html" in said("why", folder)[1]
    assert "is not linearizable" in said("runs")[1]
    for command in (("timeline",), ("shrink",), ("diff", folder), ("replay", "--when-decided")):
        code, text = said(*command, folder)
        assert (code, "the lab's own test" in text) == (4, True), text
    code, text = said("replay", folder)
    assert (code, "REPEATED  the same output" in text) == (0, True), text
    monkeypatch.delenv("KV_BUG")
    code, text = said("replay", folder, "--impl", ".")
    assert (code, "PASSES NOW" in text, "line 3 of the output differs" in text) == (1, True, True), text


def test_a_panic_is_grouped_by_its_line(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KV_BUG", "panic")
    (group,) = report(lab, *UNRELIABLE, "-n", "4")[1]["groups"]
    assert (group["kind"], group["place"]) == ("Panic", "kvraft/server.go:26")


@pytest.mark.parametrize(("limit", "verdict"), [("600ms", "timed_out"), ("1.9s", "passed")])
def test_a_limit_is_not_rounded_to_seconds(lab: Path, limit: str, verdict: str) -> None:
    """The test takes a little more than a second. For Go, a limit of 0s is none."""
    assert results(lab, "kvraft", "Basic3A", "--test-limit", limit)["TestBasic3A"]["verdict"] == verdict


def test_a_hang_names_the_goroutines_in_the_students_code(lab: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KV_BUG", "lock")
    done, found = report(lab, *UNRELIABLE, "-x")
    assert (done.returncode, found["groups"][0]["place"]) == (1, "kvraft/test_test.go:15")
    hung = [test["failure"] for test in found["tests"] if test["verdict"] == "timed_out"]
    assert "the test waits at kvraft/test_test.go:15" in hung[0]["observed"]
    assert "Clerk.Append at kvraft/server.go:40" in hung[0]["observed"]
    assert "for a lock in KVServer.Append at kvraft/server.go:20" in hung[0]["observed"]
    assert "[in an RPC]\n    kvraft/server.go:40  Clerk.Append\n" in hung[0]["details"]


def test_an_unfinished_search_is_a_remark(lab: Path) -> None:
    done = gotest(lab, "kvraft", "LongSearch", "Basic3A", "-n", "2")
    assert done.returncode == 0, done.stdout
    assert "did not finish, so that history was not checked (in 2 of 4 runs)" in " ".join(done.stdout.split())
    assert done.stdout.splitlines()[-1].startswith("PASS  4 runs, 1 check skipped  ")
    strict = results(lab, "kvraft", "LongSearch", "Basic3A", "--fail-on-warnings")
    assert strict["TestLongSearch"]["failure"]["kind"] == "UnfinishedSearch"
    assert strict["TestBasic3A"]["verdict"] == "passed"


def test_the_total_limit_counts_the_tests_of_each_seed_in_order(lab: Path) -> None:
    done, found = report(lab, "kvraft", "3A", "3B", "-n", "2", "--total-limit", "1.5s")
    assert [test["verdict"] for test in found["tests"]] == ["passed", "timed_out", "not_run"] * 2
    assert "to continue" not in done.stdout


def test_tests_run_where_no_results_can_be_kept(tmp_path: Path, lab: Path) -> None:
    (tmp_path / ".raftkit").touch()
    done = gotest(tmp_path, "kvraft", "Basic3A", "--impl", str(lab), "-n", "2", "--keep", "all")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "warning: the results are not kept" in done.stdout
    assert "results are in" not in done.stdout


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("bug", "verdict", "phrases"),
    [
        ("", "passed", ["'title': 'one client (reliable network)'", "'part': 'kvsrv'"]),
        ("lost", "failed", ['wrong value "" (kvsrv_test.go:21)', "visualization to history.html"]),
        # The goroutine of the server that was killed is left out.
        (
            "lock",
            "timed_out",
            ["1 goroutine [sleep]", "for a lock in KVServer.Handle at kvsrv1/server.go:28"],
        ),
    ],
)
def test_a_lab_whose_servers_are_processes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, bug: str, verdict: str, phrases: list[str]
) -> None:
    monkeypatch.setenv("KV_BUG", bug)
    test = results(tmp_path, "kvsrv", "--impl", str(NEW_LAB))["TestReliablePut"]
    assert test["verdict"] == verdict
    assert [phrase for phrase in phrases if phrase not in str(test)] == []
    assert "no cases" not in str(test)
