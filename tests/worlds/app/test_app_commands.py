"""The examples pass, planted bugs fail at their lines, and raftkit's other commands work on an app."""

import json
import os
import re
import shutil
import subprocess
import sys

import pytest
from app_runs import EXAMPLES, changed_example
from raftkit_command import run_raftkit

from raftkit.commands.new_app_adapter._procfile import read_procfile
from raftkit.report.checks.unchecked import covered_lines
from raftkit.support.manual import read_page
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow
COVERED = covered_lines("")
NO_MAJORITY = {"[-self.majority]": "[-1]"}


def report_of(folder, *arguments, seed=1):
    done = run_raftkit(
        "test", *arguments, "-j1", f"--seed={seed}", "--json", folder / "report.json", cwd=folder
    )
    return done, json.loads((folder / "report.json").read_text())["tests"]


@pytest.mark.nightly
@pytest.mark.parametrize("example", ["with_grpc", "with_fastapi"])
@pytest.mark.sandbox
def test_an_example_passes_and_says_what_that_covers(tmp_path, example):
    names = "TestReElection2A", "TestRPCBytes2B", "TestRejoin2B", "TestPersist12C", "TestLateMessagesStorm"
    done, tests = report_of(tmp_path, *names, "2D", "--fail-on-warnings", "--impl", EXAMPLES / example)
    assert [(test["verdict"], test.get("not_judged")) for test in tests] == [("passed", None)] * len(names)
    assert all(line in done.stdout for line in (*COVERED, "commit index = Node.commit_index"))
    assert "not applicable: snapshots" in done.stdout.splitlines()[-1]
    _, [isolated] = report_of(tmp_path, "TestPersist12C", "--isolate", "--impl", EXAMPLES / example)
    assert isolated["trace_digest"] == tests[3]["trace_digest"]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("example", "changes", "test", "line"),
    [
        ("with_grpc", NO_MAJORITY, "TestBasicAgree2B", "index = sorted("),
        ("with_fastapi", {" or self.term_at(previous) != request.prev_log_term": ""}, "TestRejoin2B", "accepted entries after a mismatch"),
        ("with_fastapi", {"async def request_vote": "def request_vote", "= (request.last_log_term, request.last_log_index) >= (self.term_at(last), last)": "= request.last_log_index >= last"}, "TestRejoin2B", "is_up_to_date ="),
    ],
)  # fmt: skip
def test_a_planted_bug_is_named(tmp_path, example, changes, test, line):
    # A handler without `async` runs in a thread. With seed 1, its save collides with that of the event loop.
    seed = 2 if "async def request_vote" in changes else 1
    done, _ = report_of(changed_example(tmp_path, example, changes), test, seed=seed)
    named = [each for each in done.stdout.splitlines() if each.lstrip().startswith((">", "1 defect"))]
    assert done.returncode == 1
    # The mark is on the wrong write or reply. The line that has led to it is shown above.
    marked = {"index = sorted(": "self.commit_index =", "is_up_to_date =": '"vote_granted": granted'}
    assert any(marked.get(line, line) in each for each in named), done.stdout
    assert line in done.stdout
    assert COVERED[0] not in done.stdout


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("example", "method"), [("with_grpc", "RequestVote"), ("with_fastapi", "request_vote")]
)
def test_a_failure_is_replayed_drawn_and_debugged(tmp_path, example, method):
    report_of(changed_example(tmp_path, example, NO_MAJORITY), "TestBasicAgree2B")
    assert run_raftkit("timeline", "-o", "page.html", cwd=tmp_path).returncode == 0
    assert "advance_commit()" in run_raftkit("debug", cwd=tmp_path, input="q\n").stdout
    stopped = run_raftkit(
        "replay", "--break-on", method, cwd=tmp_path, input="p request.term + 41\nq\n"
    ).stdout
    assert f"){method}()" in stopped
    assert ") 42" in stopped
    changed_example(tmp_path, example, {})
    replayed = run_raftkit("replay", cwd=tmp_path).stdout
    assert "PASSES NOW" in replayed
    assert "node.py" in replayed


@pytest.mark.nightly
@pytest.mark.parametrize("command", [("stress", "TestBasicAgree2B", "--race"), ("chaos",)])
def test_a_batch_passes_and_refuses_a_mistake(tmp_path, command):
    done = run_raftkit(
        *command, "-n2", "-j1", cwd=changed_example(tmp_path, "with_grpc", {}, "cluster_size = 3")
    )
    assert done.returncode == 0, done.stdout
    assert COVERED[0] in done.stdout
    changed_example(tmp_path, "with_grpc", {"current_term": "epoch"})
    assert run_raftkit(*command, "-n2", "-j1", cwd=tmp_path).returncode == 4


@pytest.mark.nightly
def test_the_page_shows_a_procfile_that_is_read_and_what_the_commands_print(new_adapter, tmp_path):
    _, page = read_page("engineer#connect-an-app")
    procfile, made, session = re.findall(r"^```\w+\n(.*?)^```", page, re.DOTALL | re.MULTILINE)
    (tmp_path / "Procfile").write_text(procfile)
    assert read_procfile(tmp_path / "Procfile").client is not None

    (changed_example(tmp_path / "tcp", "with_tcp", {}) / "raftkit_adapter.py").unlink()
    assert new_adapter(tmp_path / "tcp").endswith(made)

    command, *shown = session.splitlines()
    changed_example(tmp_path / "impls/apps/with_grpc", "with_grpc", {})
    done = run_raftkit(*command.split()[2:], "-j1", cwd=tmp_path)
    assert set(shown) - set(done.stdout.splitlines()) == {"..."}


def test_an_app_is_not_told_to_write_an_applier(tmp_path):
    changes = {"self.commit_index = index": "pass"}
    done, _ = report_of(changed_example(tmp_path, "with_grpc", changes), "TestBasicAgree2B")
    assert done.returncode == 1
    assert "to the service" not in done.stdout


@pytest.mark.nightly
def test_a_candidate_that_waits_for_all_replies_is_told_so(tmp_path):
    changes = {
        "        for peer in self.peers:\n            self.tasks.create_task(self.ask_for_vote(peer, request))\n": (
            "        self.tasks.create_task(self.ask_all(request))\n\n"
            "    async def ask_all(self, request):\n"
            "        async def ask(peer):\n"
            "            await self.ask_for_vote(peer, request)\n"
            "        await asyncio.gather(*(ask(peer) for peer in self.peers))\n"
            "        if self.term == request.term and self.role is Role.CANDIDATE:\n"
            "            self.count_vote(self.address)\n"
        ),
        "self.count_vote(peer)": "self.votes.add(peer)",
    }
    done, _ = report_of(changed_example(tmp_path, "with_fastapi", changes), "TestReElection2A", seed=3)
    assert "It got no reply from" in " ".join(done.stdout.split())
    assert "hid an exception" not in done.stdout


@pytest.mark.sandbox
def test_a_class_of_apps_is_graded(tmp_path):
    for name, changes in {"sound": {}, "wrong": NO_MAJORITY, "unplugged": {"current_term": "epoch"}}.items():
        changed_example(tmp_path / "class" / name, "with_grpc", changes)
    (tmp_path / "rubric.yaml").write_text("seeds: 1\nparts: {TestFollowerFailure2B: 10}\n")
    done = run_raftkit("grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "-j1", cwd=tmp_path)
    rows = (line.split(",") for line in (tmp_path / "grades/grades.csv").read_text().splitlines()[1:])
    assert {name: points for name, points, *_ in rows} == {"sound": "10", "unplugged": "", "wrong": "0"}
    assert "same implementation" not in done.stdout  # only their adapters are equal


@pytest.mark.nightly
def test_a_package_that_is_too_old_is_refused(tmp_path):
    (info := tmp_path / "site/grpcio-1.30.0.dist-info").mkdir(parents=True)
    (info / "METADATA").write_text("Name: grpcio\nVersion: 1.30.0\n")
    command = [sys.executable, "-m", "raftkit", "test", "2A", "-j1", "--impl", EXAMPLES / "with_grpc"]
    env = os.environ | {"PYTHONPATH": str(info.parent)}
    done = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True)
    assert done.returncode == 4
    assert "install 'grpcio>=1.62'" in done.stdout + done.stderr


def test_a_plain_raft_may_import_the_packages(tmp_path):
    shutil.copytree(impls_dir() / "reference", tmp_path, dirs_exist_ok=True)
    with (tmp_path / "raft.py").open("a") as file:
        file.write("import pydantic, fastapi, httpx, sys\nassert 'raftkit.worlds.app' not in sys.modules\n")
    done, [test] = report_of(tmp_path, "TestBasicAgree2B")
    assert test["verdict"] == "passed"
    assert COVERED[0] not in done.stdout
