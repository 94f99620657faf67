"""One real run of each command that takes a Go lab, or a failure of one. ``test_each_command.py`` has those for Python.

``gotest``, ``debug``, ``grade``, ``new`` and ``doctor`` have their Go tests in their own folders.
"""

import shlex
import shutil

import pytest
from packages import LAB, ROOT, needs_go
from raftkit_command import run_raftkit

pytestmark = [needs_go, pytest.mark.slow]

TEST = "weather.yaml::TestCalm"
FAILURE = "failed/TestCalm-1"
COMMANDS = [
    (f"test {TEST} --impl forgets --seed 1 -j 1", 1, "persistence.go"),
    (f"stress {TEST} --impl {{go}} --seeds 1..2 -j 1", 0, "PASS  2 runs"),
    ("chaos --impl {go} --seeds 1 --servers 2 --workload plain --nemesis lossy -j 1", 0, "PASS  1 run"),
    (f"bisect forgets {{go}} {TEST} --seeds 1 -j 1", 0, "fixed"),
    ("perf TestFailoverPerf --impl {go} --seeds 1 -j 1", 0, "failover (ms)"),
    (f"why {FAILURE}", 0, "persistence.go"),
    (f"replay {FAILURE}", 0, "REPEATED"),
    (f"shrink {FAILURE} --for 1s -j 1 -o small.yaml", 0, "written   small.yaml"),
    (f"diff {FAILURE} {FAILURE}", 0, "same"),
    (f"logs {FAILURE}", 0, "FAILED"),
    (f"timeline {FAILURE} -o page.html", 0, "page.html"),
    (f"export {FAILURE} --chrome-trace", 0, "traceEvents"),
]
"""The arguments, the exit code, and some of the output."""


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A folder with a lab that forgets its log at a restart, and with a failure of it."""
    folder = tmp_path_factory.mktemp("go_user")
    shutil.copy(ROOT / "tests/end_to_end/stored/v2/lab/weather.yaml", folder)
    source = shutil.copytree(LAB, folder / "forgets") / "src/raft/persistence.go"
    source.write_text(source.read_text().replace("\trf.log = log\n", "\t_ = log\n"))
    done = run_raftkit(
        "stress", TEST, "--impl", "forgets", "--seeds", "1", "-j", "1", "-o", "failed", cwd=folder
    )
    assert done.returncode == 1, done.stdout + done.stderr
    return folder


@pytest.mark.parametrize(("command", "code", "words"), COMMANDS, ids=[row[0].split()[0] for row in COMMANDS])
def test_a_command_runs_on_a_go_lab(folder, command, code, words):
    done = run_raftkit(*(word.format(go=LAB) for word in shlex.split(command)), cwd=folder)
    output = done.stdout + done.stderr
    assert (done.returncode, words in output) == (code, True), output
