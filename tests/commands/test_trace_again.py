"""``logs``, ``timeline`` and ``export`` open a test that has passed, by repeating its seed."""

import json
import os
import pty
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from packages import needs_go
from raftkit_command import run_raftkit

from raftkit.support.paths import impls_dir
from raftkit.trace.prose import digest_of_lines

pytestmark = pytest.mark.slow

TEST = "TestBasicAgree2B"
LAST = Path(".raftkit/runs/last")


@pytest.fixture(autouse=True)
def _in_a_lab(tmp_path, monkeypatch):
    (tmp_path / "lab").mkdir()
    monkeypatch.chdir(tmp_path / "lab")
    shutil.copy(impls_dir() / "reference/raft.py", ".")


def passes(*arguments):
    done = run_raftkit(*arguments)
    assert done.returncode == 0, done.stdout + done.stderr
    return done


def test_a_pass_opens_with_the_trace_that_it_had():
    passes("test", TEST, "--seed", "7", "--preempt")
    (recorded,) = json.loads((LAST / "run.json").read_text())["tests"]

    shown = passes("logs", TEST)
    assert ("RequestVote" in shown.stdout, shown.stderr) == (True, "")
    assert digest_of_lines((LAST / f"{TEST}-7.jsonl").read_bytes()) == recorded["trace_digest"]
    assert Path(passes("timeline", f"last/{TEST}-7").stdout.strip()).is_file()
    assert json.loads(passes("export", TEST, "--chrome-trace").stdout)["traceEvents"]
    assert [run_raftkit("logs", name).returncode for name in (f"{TEST}-8", "TestRejoin2B", "last")] == [
        4,
        4,
        4,
    ]


@pytest.mark.nightly
def test_changed_code_is_named_and_a_moved_folder_runs_nothing(tmp_path, monkeypatch):
    passes("test", TEST, "--seed", "7")
    with open("raft.py", "a") as source:
        source.write("print('new code')\n")
    shown = passes("logs", TEST)
    assert "new code" in shown.stdout
    assert shown.stderr == "note: raft.py has changed since that run, so this is a new run of seed 7\n"

    monkeypatch.chdir(shutil.copytree(tmp_path / "lab", tmp_path / "sent", symlinks=True))
    refused = run_raftkit("logs", TEST)
    assert (refused.returncode, refused.stdout, "was moved" in refused.stderr) == (4, "", True)


@pytest.mark.nightly
def test_a_pager_does_not_hide_that_the_code_has_changed(monkeypatch):
    passes("test", TEST, "--seed", "7")
    with open("raft.py", "a") as source:
        source.write("print('new code')\n")
    monkeypatch.setenv("RAFTKIT_PAGER", "head -n 1 > paged.txt")
    ours, terminal = pty.openpty()
    try:
        subprocess.run([sys.executable, "-m", "raftkit", "logs", TEST], stdout=terminal, check=True)
    finally:
        os.close(ours)
        os.close(terminal)
    assert Path("paged.txt").read_text().startswith("note: raft.py has changed")


def test_a_damaged_record_of_the_passes_is_named():
    passes("test", TEST, "--seed", "7")
    (LAST / "untraced.json").write_text("")
    refused = run_raftkit("logs", TEST)
    assert (refused.returncode, "untraced.json is damaged" in " ".join(refused.stderr.split())) == (4, True)


@pytest.mark.nightly
def test_a_changed_suite_is_noticed():
    suite = "part: X\ntests:\n  TestWait: {title: wait, servers: 3, steps: [sleep: 1s, check_one_leader]}\n"
    Path("own.yaml").write_text(suite)
    passes("test", "own.yaml", "--seed", "7")
    Path("own.yaml").write_text(suite.replace("1s", "3s"))
    assert "gave a different run this time" in passes("logs", "TestWait").stderr


@pytest.mark.nightly
def test_a_batch_opens_the_seed_that_is_named_or_else_its_lowest():
    passes("stress", TEST, "--seeds", "4..5", "-o", "out", "-j", "1")
    assert "seed 5" in passes("logs", f"out/{TEST}-5").stdout
    assert "seed 4" in passes("logs", TEST).stdout


def test_a_drawn_scenario_is_drawn_again():
    passes("chaos", "--seeds", "2", "-j", "1")
    (test,) = json.loads((LAST / "stress.json").read_text())["tests"]
    shown = passes("logs", test["name"])
    assert ("RequestVote" in shown.stdout, shown.stderr) == (True, "")


@needs_go
def test_a_pass_of_the_courses_own_test_opens():
    passes("gotest", TEST, "--impl", impls_dir() / "go/2022", "--seed", "3")
    shown = passes("logs", TEST)
    assert ("RequestVote" in shown.stdout, shown.stderr) == (True, "")


def test_a_line_of_plain_structlog_keeps_level_topic_and_fields():
    with open("raft.py", "a") as source:
        source.write(
            "import structlog\n"
            "own = structlog.get_logger().bind(term=4)\n"
            "own.warning('own line', topic='vote')\n"
            "own.debug('own line', topic='mine')\n"
            "try: 1 / 0\n"
            "except ZeroDivisionError: own.exception('own line')\n"
        )
    passes("test", TEST, "--seed", "7", "--trace", "traces")
    events = map(json.loads, Path(f"traces/{TEST}-7.jsonl").read_text().splitlines())
    lines = [(each["topic"], each["fields"]) for each in events if each.get("text") == "own line"][:3]
    lines = [
        (topic, {key: fields[key] for key in ("level", "term", "topic", "error") if key in fields})
        for topic, fields in lines
    ]
    assert lines == [
        ("VOTE", {"level": "warning", "term": 4}),
        ("MINE", {"level": "debug", "term": 4}),
        ("ERRO", {"level": "error", "term": 4, "error": "ZeroDivisionError: division by zero"}),
    ]
