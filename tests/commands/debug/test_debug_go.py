"""``raftkit debug`` with a real Delve, on the lab of 2022 with one wrong line."""

import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path

import psutil
import pytest
from raftkit_command import run_raftkit
from waiting import children, wait_until_ended

from raftkit.errors import RaftkitError
from raftkit.model import seconds
from raftkit.worlds.go import find_toolchain
from raftkit.worlds.go.delve import find_delve

try:
    find_delve(find_toolchain())
except RaftkitError as error:
    pytest.skip(str(error), allow_module_level=True)

pytestmark = pytest.mark.slow

LAB = Path(__file__).parents[3] / "impls/go/2022"
RIGHT, WRONG = "rf.log.term(index) == entry.Term", "entry.Term > 0"
SKIP = "continue // Figure 2"


def changed_lab(folder: Path, file: str, changes: dict[str, str]) -> Path:
    shutil.copytree(LAB, folder, dirs_exist_ok=True)
    text = (folder / "src" / file).read_text()
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new, 1)
    (folder / "src" / file).write_text(text)
    return folder


def fail(lab: Path, *command: str) -> Path:
    """Return the folder of a new failure."""
    done = run_raftkit(*command, "--impl", ".", "--seed", "1", "-j", "1", cwd=lab, timeout=600)
    assert done.returncode == 1, done.stdout + done.stderr
    assert "raftkit debug" in done.stdout
    return next((lab / ".raftkit/runs/last").resolve().glob("*/result.json")).parent


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Path:
    prints = {
        "package raft": 'package raft; import "fmt"',
        SKIP: f'fmt.Printf("SKIP index=%d \\x1b[2J\\n", index); {SKIP}',
    }
    return changed_lab(tmp_path_factory.mktemp("my lab"), "raft/replication.go", {RIGHT: WRONG, **prints})


@pytest.fixture(scope="module")
def own_failure(lab: Path) -> Path:
    return fail(lab, "gotest", "TestRejoin2B")


@pytest.fixture(scope="module", params=["gotest", "test"])
def failure(request: pytest.FixtureRequest, lab: Path, own_failure: Path) -> Path:
    return own_failure if request.param == "gotest" else fail(lab, "test", "TestRejoin2B")


def session(failure: Path, typed: str, *options: str, command: str = "debug", code: int = 0) -> list[str]:
    """Return the first screen, and the answer to each command; the last item is what follows the session."""
    done = run_raftkit(command, failure, *options, input=typed.replace("; ", "\n") + "\n", timeout=600)
    assert done.returncode == code, done.stdout + done.stderr
    return [each.strip() for each in (done.stdout + done.stderr).split("(dlv) ")]


def reported_code(failure: Path) -> dict:
    return json.loads((failure / "result.json").read_text())["failure"]["code"]


@pytest.mark.sweep(by=[lambda: "any case"])
def test_it_stops_at_the_reported_line_server_and_time(failure):
    code = reported_code(failure)
    server, at_ns = code["moment"]["server"], code["moment"]["at_ns"]
    first, me, now, time, variables, printed, last = session(
        failure, "p rf.me; p runtime.faketime - raftkit.Start; time; locals; continue"
    )
    assert re.search(rf"=> +{code['line']}:.*{WRONG}", first)
    assert len(first.splitlines()) < 22
    assert "note:" not in first
    assert (int(me), int(now), time) == (server, at_ns, f"t={seconds(at_ns)} on S{server}")
    assert re.findall(r"^(\w+) =", variables, re.MULTILINE) == ["entry", "offset", "index"]
    assert "SKIP index=2 [2J" in printed
    assert "\nREPEATED" in last


def test_servers_and_threads_show_the_cluster(failure):
    typed = "servers; servers me; servers node.me; servers nothing; threads"
    _, table, field, with_receiver, unknown, threads, _ = session(failure, typed)
    rows = {name: cells for name, *cells in map(str.split, table.splitlines())}
    assert (rows["raft.Raft"], rows["me"]) == (["S0", "S1", "S2"], ["0", "1", "2"])
    assert "leader" in map(str.lower, rows["role"])
    assert field.split() == with_receiver.split() == ["S0:", "0", "S1:", "1", "S2:", "2"]
    assert "No server has a field" in unknown
    assert threads.count("in ticker") == 1
    assert re.search(r"\* goroutine \d+  replication.go:\d+ in AppendEntries", threads)


@pytest.mark.nightly
def test_until_goes_back_also_after_the_end(failure):
    _, _, before, _, late, _, again, wrong, *_ = session(
        failure, "until 1s S2; time; until 1.5s; until 99s; until 1000ms 2; time; until soon"
    )
    assert re.fullmatch(r"t=1\.0\d+s on S2", before)
    assert again == before
    assert "has ended before that" in late
    assert "Give a time" in wrong


def test_step_stays_in_the_users_code(own_failure):
    answers = session(own_failure, "next; next; step; step; step", "--break-on", "ticker server=0")
    assert all(re.search(r"^> .*raft\.\(\*Raft\)", each, re.MULTILINE) for each in answers[:3])
    assert not any("raftkit" in each for each in answers[1:])


def test_until_without_a_time_leads_back_to_the_users_code(own_failure):
    _, outside, back, _ = session(own_failure, "stepout; until")
    assert "> reflect." in outside
    assert "/src/raft/" in back
    assert "restarted" not in back


@pytest.mark.nightly
def test_a_changed_variable_is_noticed(failure):
    *_, stop, last = session(
        failure, "set rf.currentTerm = 99; continue", "--break-at", "1s", "--server", "2", code=1
    )
    assert "has left the recorded one" in stop
    assert "NOT REPEATED" in last


@pytest.mark.nightly
def test_replay_breaks_on_a_handler_and_on_a_printed_line(failure):
    options = ("--break-on", "append_entries server=1 term=1", "--break-on", "append_entries server=2 term=1")
    assert session(failure, "p rf.me > 0 && args.Term == 1", *options, command="replay", code=2)[1] == "true"
    assert session(failure, "p index", "--break-on", "SKIP index=2", command="replay", code=2)[1] == "2"


@pytest.mark.parametrize(
    ("option", "said"), [("--break-on=Nothing", "matches --break-on"), ("--server=7", "runs on S7")]
)
def test_a_stop_that_never_comes_is_refused(own_failure, option, said):
    assert said in session(own_failure, "", option, code=4)[0]


@pytest.mark.nightly
def test_other_code_is_announced(own_failure):
    first, _ = session(own_failure, "exit", "--impl", str(LAB), code=1)
    assert "another implementation" in first
    assert "differs from the recorded one" in first
    assert "This is the statement that the report marks" not in first


@pytest.mark.nightly
def test_of_servers_in_processes_of_their_own_one_is_debugged(lab):
    failure = fail(lab, "test", "TestRejoin2B", "--apart")
    first, me, _, last = session(failure, "p rf.me; continue")
    assert "a separate process" in first
    assert int(me) == reported_code(failure)["moment"]["server"]
    assert "\nREPEATED" in last


@pytest.mark.nightly
def test_a_lab_that_prints_much_and_leaves_files_repeats_at_each_start(tmp_path):
    """A file of an earlier start would change the random numbers, or end the run. Its panic is the reported line."""
    begins = "func (rf *Raft) ticker() {"
    habits = """os.CreateTemp("", "page"); os.Stdout.WriteString(strings.Repeat("a line\\r\\n", 50000))
        if text, _ := os.ReadFile("../raft/logs/name"); string(text) != "mine" { os.Exit(1) }
        if os.Mkdir("logs/"+string(rune('a'+rf.me)), 0o700) != nil { os.Exit(1) }"""
    changes = {
        "package raft": 'package raft; import ("os"; "strings")',
        begins: begins + habits,
        "return rf.log.last(),": "return rf.nextIndex[9],",
    }
    lab = changed_lab(tmp_path, "raft/raft.go", changes)
    (logs := next(tmp_path.rglob("raft/raft.go")).with_name("logs")).mkdir()
    (logs / "name").write_text("mine")
    failure = fail(lab, "gotest", "TestBasicAgree2B")
    first, _, again, panic, last = session(failure, "restart; continue; continue")
    assert all(re.search(r"=>.*nextIndex\[9\]", each) for each in (first, again))
    assert "index out of range" in panic or "boundsError" in panic
    assert "\nREPEATED" in last


@pytest.mark.nightly
@pytest.mark.skipif(not shutil.which("cc"), reason="Go's race detector needs a C compiler")
def test_a_race_is_debugged_at_its_time_without_the_detector(tmp_path):
    unlocked = {"rf.mu.Lock()\n\tdefer rf.mu.Unlock()\n\treturn rf.currentTerm": "return rf.currentTerm"}
    failure = fail(changed_lab(tmp_path, "raft/raft.go", unlocked), "test", "TestReElection2A", "--race")
    first, now, _ = session(failure, "p runtime.faketime - raftkit.Start")
    assert "race detector is off" in first
    assert 0 < int(now) <= json.loads((failure / "result.json").read_text())["failure"]["where"]["at_ns"]


def start(failure: Path, *options: str, until: str) -> tuple[subprocess.Popen[str], str]:
    command = [sys.executable, "-m", "raftkit", "debug", str(failure), *options]
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    return process, next(line for line in process.stdout if until in line)


@pytest.mark.nightly
@pytest.mark.parametrize("number", [signal.SIGHUP, *[signal.SIGKILL] * (sys.platform == "linux")])
def test_no_process_is_left(own_failure, number):
    process, _ = start(own_failure, until="=>")
    with process:
        started = children(process.pid, recursive=True)
        assert {"dlv", "tests"} <= {psutil.Process(pid).name() for pid in started}
        os.kill(process.pid, number)
        wait_until_ended(started)


@pytest.mark.nightly
def test_a_client_finds_the_breakpoint_in_place(own_failure):
    """This is Delve's JSON-RPC, which GoLand speaks."""
    process, line = start(own_failure, "--listen", "--port", "0", until="is waiting")
    port = int(re.search(r"127\.0\.0\.1:(\d+)", line)[1])
    assert "another port" in session(own_failure, "", "--listen", "--port", str(port), code=4)[0]
    with process, socket.create_connection(("127.0.0.1", port)) as client, client.makefile() as answers:
        client.sendall(b'{"method": "RPCServer.Command", "params": [{"name": "continue"}], "id": 1}')
        thread = json.loads(answers.readline())["result"]["State"]["currentThread"]
        assert thread["line"] == reported_code(own_failure)["line"]
        client.shutdown(socket.SHUT_RDWR)
        assert process.wait() == 0
